import { ALL, account, cidsOf } from '@cluster/account-service/harness'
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

it.each(['pins', 'bytes'])('an upload is not read if the quota for %s allows nothing', async (quota) => {
  const alice = await account((await virtualPeer()).cluster, 'alice', { [quota]: 0 })
  expect(await upload(alice, { a: 5 })).toMatchObject({ read: 0, error: exceeds(quota) })
})

it('an account sees one peer, so a deploy script can list the peers and add with local', async () => {
  const alice = await account((await virtualPeer()).cluster, 'alice')
  expect(await Array.fromAsync(alice.peers())).toEqual([await alice.id()])
  await upload(alice, { a: 1 }, { local: true })
  expect(await cidsOf(alice)).toHaveLength(1)
})

it.each([[ALL], [['add'] as const]])(
  'content that is added again is the newest of its name, with scopes %j',
  async (scopes) => {
    const { cluster } = await virtualPeer()
    const alice = await account(cluster, 'alice')
    const add = async (file: string) => {
      expect((await upload(cluster.viewOf('alice', scopes), { [file]: 1 }, { name: 'notes' })).error).toBeUndefined()
      return (await alice.requests.list({ name: 'notes' })).requests.map(({ cid, createdAt }) => ({ cid, createdAt }))
    }
    await add('a')
    const [b, a] = await add('b')
    const renewed = await add('a')
    expect(renewed).toMatchObject([{ cid: a?.cid }, b])
    expect(await add('a')).toEqual(renewed)
  },
)
