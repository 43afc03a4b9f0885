import { account } from '@cluster/account-service/harness'
import type { AddOptions, Operations } from '@cluster/interface'
import { addOptions } from '@cluster/testkit'
import { until } from '@cluster/testkit/harness'
import { expect, it, vi } from 'vitest'
import { PinService } from '../../src/claims/index.ts'
import { virtualPeer } from '../support/virtual-peer.ts'

const KIB = 1_024

/** Uploads files whose sizes are given in KiB. Returns the names that were reported, and how many KiB were read. */
async function upload(api: Operations, files: Record<string, number>, more: Partial<AddOptions> = {}) {
  const result = { names: [] as string[], read: 0, error: undefined as unknown }
  async function* content(path: string, blocks: number) {
    for (let i = 0; i < blocks; i++, result.read++) yield Buffer.alloc(KIB, `${path} ${i} `)
  }
  async function* sources() {
    for (const [path, blocks] of Object.entries(files))
      yield { type: 'file', path, content: content(path, blocks) } as const
  }
  try {
    for await (const { name, cid } of api.add(sources(), addOptions({ chunker: `size-${KIB}`, ...more })))
      if (cid !== undefined) result.names.push(name)
  } catch (err) {
    result.error = err
  }
  return result
}

const exceeds = (quota: string) => ({ code: 'QUOTA_EXCEEDED', data: { quota } })

it.each<[string, Record<string, number>, Partial<AddOptions>, string[]]>([
  ['a file', { a: 1 }, {}, []],
  ['a file with progress', { a: 1 }, { progress: true }, []],
  ['the last of several files', { a: 1, b: 1 }, {}, ['a']],
  ['a directory', { 'd/a': 1 }, {}, ['d/a']],
  ['a wrapped file', { a: 1 }, { wrap: true }, ['a']],
])('the root of %s is not reported if its pin fails', async (_, files, options, names) => {
  const { cluster } = await virtualPeer()
  const error = new Error('no quorum')
  using _pin = vi.spyOn(PinService.prototype, 'pin').mockRejectedValue(error)
  expect(await upload(cluster, files, options)).toMatchObject({ names, error })
})

it('an account at its byte quota can repeat an upload, but cannot add or send more', async () => {
  const { cluster } = await virtualPeer()
  const alice = await account(cluster, 'alice')
  await upload(alice, { 'd/a': 15 })
  await upload(alice, { b: 15 })
  const { bytes } = (await alice.requests.account()).usage
  await cluster.accounts.setQuota('alice', { bytes })
  expect(await upload(alice, { 'd/a': 15 })).toMatchObject({ names: ['d/a', 'd'], error: undefined })
  expect(await upload(alice, { 'd/new': 1 })).toMatchObject({ names: [], error: exceeds('bytes') })
  const large = await upload(alice, { large: 1_000 })
  expect(large.error).toMatchObject(exceeds('bytes'))
  expect(large.read).toBeLessThan(20)
  expect((await alice.requests.account()).usage).toMatchObject({ pins: 2, bytes })
})

it('an account at its pin quota is refused before any output, as soon as the upload cannot be a repeat', async () => {
  const { cluster } = await virtualPeer()
  const alice = await account(cluster, 'alice', { pins: 1 })
  await upload(alice, { a: 5 })
  await until(async () => (await alice.requests.account()).usage.pinned === 1)
  expect(await upload(alice, { a: 5 })).toMatchObject({ names: ['a'], error: undefined })
  expect(await upload(alice, { 'd/a': 1 })).toMatchObject({ names: [], error: exceeds('pins') })
  expect((await upload(alice, { large: 1_000 })).read).toBeLessThan(10)
})
