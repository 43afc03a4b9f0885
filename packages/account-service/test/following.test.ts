import { followedPath, type ResolvedName } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import { run } from '@cluster/testkit/harness'
import { assert, expect, it, vi } from 'vitest'
import { AccountRequests } from '../src/view/requests.ts'
import { account } from './support/accounts.ts'
import { cid, follow, NamingIpfs, name, PATH, record } from './support/following.ts'
import { startService } from './support/service.ts'

async function setUp(keep = 2) {
  const ipfs = new NamingIpfs()
  const { cluster } = await startService({ ipfs, settings: { cluster: { ipnsFollowIntervalMs: 5 } } })
  return { cluster, ipfs, ...(await follow(cluster, ipfs, keep)) }
}

it('makes each change a version with the same options, and releases those beyond keep', async () => {
  const { publish, pinned, versions, options } = await setUp()
  for (const [i, n] of [2, 3, 2].entries()) await publish(n, 2 + i).then(pinned)
  expect(await versions()).toMatchObject([2, 3].map((n) => ({ ...options, cid: cid(n), keep: 2, status: 'pinned' })))
  expect((await versions()).map(followedPath)).toEqual([PATH, undefined])
})

it('lets the node search for a sub-path, except below a pin that may be an upload', async () => {
  const { ipfs } = await setUp()
  expect([await ipfs.maySearch?.(cidOf('unknown')), await ipfs.maySearch?.(cid(1))]).toEqual([true, false])
})

it('keeps the pinned version, and at most two that cannot be fetched', async () => {
  const { ipfs, publish, cids } = await setUp(1)
  for (const n of [2, 3, 4, 5, 4]) {
    ipfs.stuck.add(cid(n))
    await publish(n)
  }
  expect(await cids()).toEqual([5, 2, 1].map(cid))
})

it.each([
  ['removed', []],
  ['set', [cid(1)]],
])('drops a lookup that ends while the name is being %s', async (what, expected) => {
  const { ipfs, requests, versions, cids, rounds } = await setUp()
  const id = (await versions())[0]?.id ?? ''
  const [asked, answer] = [Promise.withResolvers<void>(), Promise.withResolvers<ResolvedName>()]
  ipfs.answer = () => {
    asked.resolve()
    return answer.promise
  }
  await run(asked.promise)
  assert(requests instanceof AccountRequests)
  const { store } = requests.deps
  const commitAll = store.commitAll.bind(store)
  vi.spyOn(store, 'commitAll').mockImplementationOnce((...args) => {
    answer.resolve(record(2))
    return commitAll(...args)
  })
  await (what === 'set' ? requests.set({ name, cid: cid(1) }) : requests.remove(id))
  await rounds()
  expect(await cids()).toEqual(expected)
})

it('stops for good when the name is set, even with copied metadata, and that version is removed', async () => {
  const { requests, versions, publish, cids } = await setUp()
  const version = await requests.set({ name, cid: cid(7), metadata: (await versions())[0]?.metadata ?? {} })
  expect(version.metadata).toEqual({ team: 'a' })
  await requests.remove(version.id)
  await publish(2)
  expect(await cids()).toEqual([cid(1)])
})

it('takes the mark from a version that is added while the name is being set', async () => {
  const { requests, versions } = await setUp(3)
  assert(requests instanceof AccountRequests)
  const lookedUp = await requests.planVersion(
    { name, cid: cid(2), metadata: (await versions())[0]?.metadata ?? {} },
    {},
  )
  const set = await requests.planVersion({ name, cid: cid(7) }, {})
  await Promise.all([requests.deps.store.commit(lookedUp, {}), requests.commit(set, {})])
  expect((await versions()).map(followedPath)).toEqual([undefined, undefined, undefined])
})

it('refuses an immutable path, and an account', async () => {
  const { cluster, requests } = await setUp()
  await expect(requests.follow?.(`/ipfs/${cid(1)}`, { name })).rejects.toThrow('only /ipns/KEY')
  await expect((await account(cluster, 'alice')).requests.follow?.(PATH, { name })).rejects.toThrow(
    'only administrators',
  )
})
