import { ClusterError, type PeerId, pinOf } from '@cluster/interface'
import { dagOf, noise } from '@cluster/replica/harness'
import { file } from '@cluster/testkit'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { collectUnattended } from '../../src/content/index.ts'
import { NEVER_EXPIRES } from '../../src/membership/peers/index.ts'
import { PEERS, World } from '../support/world.ts'

const [, B, C] = PEERS
const { cid } = await dagOf(file('file', noise('content', 3_000)))
let world: World
afterEach(() => world.stop())

const on = (...peers: PeerId[]) =>
  pinOf(cid, { replicationFactorMin: peers.length, replicationFactorMax: peers.length, userAllocations: peers })
const isSafeToWipe = async () => (await world.run(world.first.cluster.peerCheck(C))).wipe.isSafe
const gcError = async (isForced = false) =>
  (await world.run(world.peer(2).cluster.repoGc({ local: true, isForced })))[0]?.error

/** C loses the pin and its root block, which no peer can fetch. */
async function loseRoot(...holders: PeerId[]): Promise<void> {
  world = await World.start(3)
  await world.run(world.first.cluster.pin(on(...holders)))
  await world.clock.advance(2_000)
  for (const { ipfs } of world.peers.values()) ipfs.stuck.add(cid)
  world.peer(2).ipfs.pinned.clear()
}

function timeOutSearches(): void {
  vi.spyOn(world.peer(2).ipfs, 'pin').mockImplementation(async (_, options) => {
    if (options?.isOffline) throw new ClusterError('CONTENT_NOT_HERE', { cid })
    throw new ClusterError('IPFS_NO_PROGRESS', { cid, afterMs: 1 })
  })
}

describe.each<[string, () => Promise<unknown>]>([
  ['only a status request has noticed it', () => world.peer(2).tracker.status(cid)],
  ['IPFS is searching for it', () => world.peer(2).tracker.recover(cid)],
  [
    'the search has failed',
    () => {
      timeOutSearches()
      return world.peer(2).tracker.recover(cid)
    },
  ],
  [
    'its repair has failed',
    () => {
      timeOutSearches()
      world.peer(2).ipfs.lost.add(cid)
      return world.peer(2).tracker.repair(cid)
    },
  ],
])('a replica has lost its pin and its root, and %s', (_, notice) => {
  async function start(...holders: PeerId[]): Promise<void> {
    await loseRoot(...holders)
    await world.run(notice())
    await world.clock.advance(7_000)
  }

  it('holds up a drain and a wipe until the pin is removed', async () => {
    await start(C)
    const onDrained = vi.fn()
    const draining = Array.fromAsync(world.first.cluster.peerDrain(C)).then(onDrained)
    await world.clock.advance(20_000)
    expect(onDrained).not.toHaveBeenCalled()
    expect(await isSafeToWipe()).toBe(false)
    await world.run(world.first.cluster.unpin(cid))
    await world.run(draining)
    expect(await isSafeToWipe()).toBe(true)
  })

  it('holds up garbage collection, unless that is forced', async () => {
    await start(C)
    expect(await gcError()).toContain(`block ${cid} of ${cid} is missing`)
    await expect(world.run(collectUnattended(world.peer(2).deps, {}))).rejects.toThrow('is missing')
    expect(world.peer(2).ipfs.journal).not.toContain('gc')
    expect(await gcError(true)).toBe('')
  })

  it('allows garbage collection if another peer has a replica', async () => {
    await start(B, C)
    expect(await gcError()).toBe('')
  })
})

describe.each([
  ['after', false],
  ['before', true],
])('the only replica is lost %s it is allocated elsewhere', (_, isLostFirst) => {
  beforeEach(async () => {
    world = await World.start(3)
    const { ipfs } = world.peer(2)
    // Kubo reports that nobody owns a lost pin. The other case covers a connector that knows no owners.
    if (!isLostFirst) Object.assign(ipfs, { ownerOf: async () => (ipfs.pinned.has(cid) ? 'cluster' : undefined) })
    await world.run(world.first.cluster.pin(on(C)))
    await world.clock.advance(2_000)
    for (const peer of world.peers.values()) peer.ipfs.stuck.add(cid)
    if (isLostFirst) {
      ipfs.pinned.clear()
      await world.run(world.peer(2).tracker.recover(cid))
      await world.clock.advance(2_000)
    }
    await world.run(world.first.deps.consensus.logPin({ ...on(B), allocations: [B] }))
    await world.clock.advance(2_000)
    ipfs.pinned.clear()
    await world.clock.advance(60_000)
  })

  it('holds up a wipe and garbage collection until the pin is removed', async () => {
    expect([await isSafeToWipe(), await gcError()]).toEqual([false, expect.stringContaining('is missing')])
    await world.run(world.first.cluster.unpin(cid))
    await world.clock.advance(2_000)
    expect([await isSafeToWipe(), await gcError()]).toEqual([true, ''])
  })
})

it('a pin that was never complete holds up neither a wipe nor garbage collection', async () => {
  world = await World.start(3)
  timeOutSearches()
  await world.run(world.first.cluster.pin(on(C)))
  await world.clock.advance(7_000)
  expect([await isSafeToWipe(), await gcError()]).toEqual([true, ''])
})

it('a dead peer is not removed if the only other replica is on a draining peer that cannot read it', async () => {
  world = await World.start(3)
  await world.run(world.first.cluster.pin(on(B, C)))
  await world.clock.advance(2_000)
  world.first.ipfs.stuck.add(cid)
  await world.run(world.first.deps.adminStates.set('drain', B, NEVER_EXPIRES))
  world.crash(2)
  await world.clock.advance(35_000)
  world.peer(1).ipfs.corrupt.add(cid)
  const removal = Array.fromAsync(world.first.cluster.peerRemoval(C, { allowsOneCopy: true }))
  await expect(world.run(removal)).rejects.toMatchObject({ code: 'LAST_REPLICA' })
})
