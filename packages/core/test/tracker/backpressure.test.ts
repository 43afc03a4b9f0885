import { account } from '@cluster/account-service/harness'
import { type AbortOptions, type CidText, pinOf } from '@cluster/interface'
import { pause } from '@cluster/runtime'
import { cidOf, collect } from '@cluster/testkit'
import { expect, it, vi } from 'vitest'
import { Peers } from '../history/peers.ts'
import { start, world } from '../holdings/support.ts'
import type { Peer } from '../support/world.ts'

const CLIENTS = 64
const WRITES = 1_200
/** The limit of 500, and the writes that were in flight when it was reached. */
const BACKLOG_MAX = 500 + 2 * CLIENTS
const cids = Array.from({ length: WRITES }, (_, i) => cidOf(`pin ${i}`))

/** The pins of leases stay fast, since an upload waits for those anyway. */
function slowDown({ ipfs, state }: Peer, ms: number): void {
  const [pin, unpin] = [ipfs.pin.bind(ipfs), ipfs.unpin.bind(ipfs)]
  const wait = (options?: AbortOptions) => pause(world.clock, ms, options?.signal)
  ipfs.pin = (wanted, options) =>
    (state.pins.has(wanted.cid) ? wait(options) : Promise.resolve()).then(() => pin(wanted, options))
  ipfs.unpin = (cid, options) =>
    (cids.includes(cid) ? wait(options) : Promise.resolve()).then(() => unpin(cid, options))
}

/** Returns the longest queue that the clients have left. */
async function load(queued: () => Promise<number>, write: (i: number) => Promise<unknown>): Promise<number> {
  const next = cids.keys()
  let longest = 0
  const client = async () => {
    for (const i of next) {
      await write(i)
      if (i % 50 === 49) longest = Math.max(longest, await queued())
    }
  }
  await Promise.all(Array.from({ length: CLIENTS }, client))
  return longest
}

async function pinAll(some: readonly CidText[]): Promise<void> {
  await world.run(Promise.all(some.map((cid) => world.first.cluster.pin(pinOf(cid)))))
  await world.run(world.first.cluster.repoGc({ local: true }))
  expect(world.first.ipfs.pinned.size).toBe(some.length)
}

it('uploads keep the pace of a peer that pins slower than the contacted one', async () => {
  await start(2)
  await world.clock.advance(2_000)
  const slow = world.peer(1)
  slowDown(slow, 100)
  const add = (i: number) => collect(world.first.cluster.add(`upload ${i}`))
  expect(await world.run(load(async () => slow.tracker.pinQueueSize(), add))).toBeLessThan(BACKLOG_MAX)
  await world.clock.advance(10_000)
  expect([...slow.state.pins.keys()].filter((cid) => slow.ipfs.pinned.has(cid))).toHaveLength(WRITES)
})

it('removals keep the pace of the unpins', async () => {
  await start(1)
  await pinAll(cids)
  const { cluster, tracker } = world.first
  slowDown(world.first, 40)
  const queued = async () => (await tracker.work()).unpinning
  expect(await world.run(load(queued, (i) => cluster.unpin(cids[i] ?? '')))).toBeLessThan(BACKLOG_MAX)
})

it('so do the removals of an account', async () => {
  const peers = await Peers.start(1)
  const [{ cluster }, ipfs] = [peers.at(0), peers.ipfs(0)]
  const bob = await peers.run(account(cluster, 'bob'))
  const requests = await peers.run(Promise.all(cids.map((cid) => bob.requests.create({ cid }))))
  await peers.run(cluster.repoGc())
  const unpin = ipfs.unpin.bind(ipfs)
  ipfs.unpin = (...args) => pause(peers.clock, 40).then(() => unpin(...args))
  const queued = async () => ipfs.pinned.size - peers.at(0).session.pinset.count
  const remove = (i: number) => bob.requests.remove(requests[i]?.id ?? '')
  expect(await peers.run(load(queued, remove))).toBeLessThan(BACKLOG_MAX)
})

it('an upload succeeds although the tracker is stuck with a backlog', async () => {
  await start(1)
  const resume = await world.first.tracker.pause({ untilIdle: false })
  await world.run(Promise.all(cids.map((cid) => world.first.cluster.pin(pinOf(cid)))))
  expect(await world.run(collect(world.first.cluster.add('upload')), 6_000)).toHaveLength(1)
  resume()
})

it('`ipfs gc` waits for the queued unpins, however long they take, but not for later ones', async () => {
  await start(1)
  const [early, late] = [cids.slice(0, 100), cids.slice(100, 200)]
  await pinAll([...early, ...late])
  const { cluster, ipfs } = world.first
  slowDown(world.first, 1_000)
  let left: readonly CidText[] = []
  vi.spyOn(ipfs, 'repoGc').mockImplementation(async function* () {
    left = [...ipfs.pinned.keys()]
    yield* []
  })
  for (const cid of early) await cluster.unpin(cid)
  const collecting = cluster.repoGc()
  await world.clock.advance(2_000)
  for (const cid of late) await cluster.unpin(cid)
  expect(await world.run(collecting)).toMatchObject([{ error: '' }])
  expect(left.toSorted()).toEqual(late.toSorted())
})

it('`ipfs gc` waits for the other unpins if one hangs', async () => {
  await start(1)
  const removed = cids.slice(0, 60)
  await pinAll(removed)
  const { cluster, ipfs } = world.first
  slowDown(world.first, 1_000)
  vi.spyOn(ipfs, 'unpin').mockImplementationOnce((_, options) => pause(world.clock, 1e9, options?.signal))
  for (const cid of removed) await cluster.unpin(cid)
  expect(await world.run(cluster.repoGc())).toMatchObject([{ error: '' }])
  expect([...ipfs.pinned.keys()]).toEqual(removed.slice(0, 1))
})
