import type { AddOptions, Operations } from '@cluster/interface'
import { addOptions } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { ALL, account, cidsOf } from './support/accounts.ts'
import { startService } from './support/service.ts'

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

it.each(['pins', 'bytes'])('an upload is not read if the quota for %s allows nothing', async (quota) => {
  const alice = await account((await startService()).cluster, 'alice', { [quota]: 0 })
  expect(await upload(alice, { a: 5 })).toMatchObject({ read: 0, error: exceeds(quota) })
})

it('an account sees one peer, so a deploy script can list the peers and add with local', async () => {
  const alice = await account((await startService()).cluster, 'alice')
  expect(await Array.fromAsync(alice.peers())).toEqual([await alice.id()])
  await upload(alice, { a: 1 }, { local: true })
  expect(await cidsOf(alice)).toHaveLength(1)
})

it.each([[ALL], [['add'] as const]])(
  'content that is added again is the newest of its name, with scopes %j',
  async (scopes) => {
    const { cluster } = await startService()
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
