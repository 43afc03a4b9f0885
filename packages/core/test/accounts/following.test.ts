import { AccountRequests, ALL, account } from '@cluster/account-service/harness'
import { ADMIN_ACCOUNT, followedPath, type ResolvedName, type ResolveNameOptions } from '@cluster/interface'
import { blocks, directory, leaf } from '@cluster/replica/harness'
import { cidOf, FakeIpfs } from '@cluster/testkit'
import { run, until } from '@cluster/testkit/harness'
import { assert, expect, it, vi } from 'vitest'
import { virtualPeer } from '../support/virtual-peer.ts'

const PATH = '/ipns/docs.example'
const name = 'docs'
const cid = (n: number) => cidOf(`version ${n}`)
const record = (n: number, sequence = n): ResolvedName => ({
  cid: cid(n),
  records: [{ key: 'k51', sequence: BigInt(sequence) }],
})

class NamingIpfs extends FakeIpfs {
  answer = async (): Promise<ResolvedName> => record(1)
  /** Lookups of another path, which tell that a round has passed. */
  rounds = 0
  maySearch: ResolveNameOptions['maySearch']

  async resolveName(path: string, options?: ResolveNameOptions): Promise<ResolvedName> {
    this.maySearch = options?.maySearch
    if (path === PATH) return this.answer()
    this.rounds++
    return record(0)
  }
}

async function setUp(keep = 2) {
  const ipfs = new NamingIpfs()
  const { cluster } = await virtualPeer({ ipfs, settings: { cluster: { ipnsFollowIntervalMs: 5 } } })
  const { requests } = cluster.viewOf(ADMIN_ACCOUNT, ALL)
  const versions = async () => (await requests.list({ name })).requests
  const cids = async () => (await versions()).map((version) => version.cid)
  const pinned = () => until(async () => expect((await versions())[0]?.status).toBe('pinned'))
  const rounds = async () => {
    const goal = ipfs.rounds + 4
    await until(async () => expect(ipfs.rounds).toBeGreaterThan(goal))
  }
  const publish = (n: number, sequence?: number) => {
    ipfs.answer = async () => record(n, sequence)
    return rounds()
  }
  const failures = async () =>
    (await cluster.conditions()).present.flatMap((each) => (each.name === 'ClusterFollowFailing' ? each.summary : []))
  await requests.follow?.('/ipns/other.example', { name: 'other' })
  const options = { name, metadata: { team: 'a' }, replicationFactorMin: 1, replicationFactorMax: 2 }
  await requests.follow?.(PATH, options, { keep })
  await pinned()
  return { cluster, ipfs, requests, options, versions, cids, pinned, rounds, publish, failures }
}

it('makes each change a version with the same options, and releases those beyond keep', async () => {
  const { publish, pinned, versions, options } = await setUp()
  for (const [i, n] of [2, 3, 2].entries()) await publish(n, 2 + i).then(pinned)
  expect(await versions()).toMatchObject([2, 3].map((n) => ({ ...options, cid: cid(n), keep: 2, status: 'pinned' })))
  expect((await versions()).map(followedPath)).toEqual([PATH, undefined])
})

it('ignores an older record, even if the newer one had the same CID', async () => {
  const { publish, cids, failures, requests } = await setUp()
  await publish(1, 9)
  await publish(2, 8)
  await expect(requests.follow?.(PATH, { name })).rejects.toThrow('9 was seen before')
  expect(await cids()).toEqual([cid(1)])
  expect(await failures()).toEqual([expect.stringContaining('sequence number 8')])
  await requests.set({ name, cid: cid(2) })
  expect(await failures()).toEqual([])
})

it('lets the node search for a sub-path, except below a pin that may be an upload', async () => {
  const { ipfs } = await setUp()
  expect([await ipfs.maySearch?.(cidOf('unknown')), await ipfs.maySearch?.(cid(1))]).toEqual([true, false])
})

it('reports failing lookups until one succeeds', async () => {
  const { ipfs, rounds, publish, cids, failures } = await setUp()
  ipfs.answer = () => Promise.reject(new Error('no record'))
  await rounds()
  expect([await cids(), await failures()]).toEqual([[cid(1)], [`"docs" cannot follow ${PATH}: no record`]])
  await publish(1)
  expect(await failures()).toEqual([])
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

it('keeps a version that undo has brought back when only the sequence number changes', async () => {
  const { cluster, publish, pinned, cids, failures } = await setUp(1)
  await publish(2).then(pinned)
  await until(async () => expect(await cluster.operations()).toHaveLength(1))
  await Array.fromAsync(cluster.undo((await cluster.operations())[0]?.operation ?? ''))
  expect(await cids()).toEqual([2, 1].map(cid))
  await publish(2, 9)
  await publish(3, 8)
  expect([await cids(), await failures()]).toEqual([[2, 1].map(cid), [expect.stringContaining('9 was seen before')]])
})

it('keeps the version of a site if the name leads to a secret', async () => {
  const { cluster, ipfs, cids, rounds, failures } = await setUp()
  ipfs.blocks.set(cid(1), Buffer.from('version 1'))
  await cluster.sites.set({ name })
  const secret = `${directory(['.env', leaf('key')])}`
  for (const [each, data] of blocks) ipfs.blocks.set(each, data)
  ipfs.answer = async () => ({ ...record(2), cid: secret })
  await rounds()
  expect([await cids(), await failures()]).toEqual([[cid(1)], [expect.stringContaining('".env"')]])
})
