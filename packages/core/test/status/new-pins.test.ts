import { healthVerdictOf, withReplicaCount } from '@cluster/health'
import { ClusterError, type Pin, PinType, pinOf } from '@cluster/interface'
import { pause } from '@cluster/runtime'
import { cidOf, collect } from '@cluster/testkit'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { YOUNG_MS } from '../../src/status/new-pins.ts'
import { PEERS, World } from '../support/world.ts'

const a = cidOf('a')
const UNAVAILABLE = 'ClusterPinsUnavailable'
const SCARCE = 'ClusterPinsScarce'
let world: World
afterEach(() => world.stop())

const on = (...peers: string[]): Pin =>
  pinOf(a, { replicationFactorMin: peers.length, replicationFactorMax: peers.length, userAllocations: peers })

/** What `ipfs-cluster-ctl health` says. */
async function verdict(index = 0) {
  const { cluster } = world.peer(index)
  const overview = await world.run(cluster.overview())
  const now = world.clock.now()
  return healthVerdictOf(withReplicaCount(overview, await world.run(cluster.replicaHealth()), now), now)
}
const issues = async (index = 0) =>
  (await verdict(index)).issues.map(({ name }) => name).filter((name) => name.startsWith('ClusterPins'))
const warnings = () =>
  [...world.peers.values()].flatMap(({ logger }) =>
    logger.lines.filter(({ text }) => text.includes('under-replicated')),
  )

/** Lets the peers that are fetching `a` receive a block every other second. */
async function download(ms: number): Promise<void> {
  for (const until = world.clock.monotonic() + ms; world.clock.monotonic() < until; await world.clock.advance(2_000))
    for (const { ipfs } of world.peers.values())
      ipfs.progress.get(a)?.({ blocks: world.clock.monotonic() + 1, bytes: undefined })
}

/** IPFS accepts the request for a pin, and says nothing until it is aborted. */
const silence = (index: number) =>
  vi.spyOn(world.peer(index).ipfs, 'pin').mockImplementation((_, options) => pause(world.clock, 1e9, options?.signal))

it.each([
  [-1, false],
  [-1, true],
  [2, false],
  [2, true],
])('five uploads a second with factor %i and local=%s leave 50 of 50 verdicts healthy', async (factor, local) => {
  world = await World.start(3, { replicationFactorMin: factor, replicationFactorMax: factor })
  for (const [index, { ipfs, state }] of [...world.peers.values()].entries()) {
    const pin = ipfs.pin.bind(ipfs)
    ipfs.pin = async (wanted, options) => {
      // An upload also pins its leases.
      if (!state.pins.has(wanted.cid)) return pin(wanted, options)
      if (options?.isOffline && !ipfs.blocks.has(wanted.cid)) throw new ClusterError('CONTENT_NOT_HERE', wanted)
      await pause(world.clock, 300 * (index + 1), options?.signal)
      return pin(wanted, options)
    }
  }
  await world.clock.advance(2_000)
  for (let n = 0; n < 50; n++) {
    await world.run(collect(world.first.cluster.add(`upload ${n}`, { local })))
    await world.clock.advance(200)
    // A local upload has waited for other peers, so its pin may be complete.
    const detail = local ? expect.any(String) : expect.stringContaining('being pinned')
    expect(await verdict(n % 3)).toMatchObject({ status: 'healthy', detail })
    const { cluster } = world.peer((n + 1) % 3)
    expect([(await world.run(cluster.conditions())).present, cluster.alerts()]).toEqual([[], []])
  }
  expect(warnings()).toEqual([])
})

describe('a new pin', () => {
  it('is counted as in progress, and listed as under-replicated', async () => {
    world = await World.start(2)
    const { cluster } = world.first
    for (const index of [0, 1]) silence(index)
    await cluster.pin(pinOf(a))
    await world.clock.advance(3_000)
    expect(cluster.peerStatus().replicas).toMatchObject({ underReplicated: 0, unavailable: 0, inProgress: 1 })
    expect(await world.run(cluster.replicaHealth())).toMatchObject({ underReplicated: 1, unavailable: 1 })
    for (const options of [{ isUnderReplicated: true }, { isUnavailable: true }])
      expect((await Array.fromAsync(cluster.pins(PinType.all, options))).flat()).toMatchObject([{ cid: a }])
    const shortage = { replicas: { confirmed: 0, required: 2 } }
    expect(await cluster.status(a)).toMatchObject({ ...shortage, replication: { status: 'pinning' } })
    expect((await Array.fromAsync(cluster.statusAll(0))).flat()).toMatchObject([shortage])
  })

  it.each([-86_400_000, 0, 86_400_000])('may wait while it is young, if its clock is off by %i ms', async (offMs) => {
    world = await World.start(1)
    silence(0)
    world.setAheadMs = offMs
    await world.first.cluster.pin(pinOf(a))
    world.setAheadMs = 0
    await world.clock.advance(YOUNG_MS - 5_000)
    await world.first.cluster.pin(pinOf(a, { name: 'an edit does not make it younger' }))
    expect(await issues()).toEqual([])
    await world.clock.advance(5_000)
    expect(await issues()).toEqual([SCARCE])
  })

  it('is a fault whenever it stalls, and none while it is fetched, however long that takes', async () => {
    world = await World.start(1)
    world.first.ipfs.stuck.add(a)
    await world.first.cluster.pin(pinOf(a))
    for (const ms of [2_000, YOUNG_MS, 2_000]) {
      await download(ms)
      expect(await issues()).toEqual([])
      await world.clock.advance(15_000)
      expect(await issues()).toEqual([UNAVAILABLE])
    }
    expect(warnings().map(({ level }) => level)).toEqual(['warn', 'info', 'warn', 'info', 'warn'])
  })

  it('is a fault at once if it fails', async () => {
    world = await World.start(1)
    world.first.ipfs.failingPins.set(a, new Error('refused'))
    await world.first.cluster.pin(pinOf(a))
    await world.clock.advance(2_000)
    expect(await issues()).toContain('ClusterPinsFail')
  })

  it('is under-replicated if it needs a peer that is down, but not unavailable while another fetches it', async () => {
    world = await World.start(3)
    for (const index of [1, 2]) world.peer(index).ipfs.stuck.add(a)
    await world.first.cluster.pin(on(PEERS[1], PEERS[2]))
    world.crash(2)
    await download(20_000)
    expect(await issues()).toEqual([SCARCE])
  })

  it('is not degraded while it gets its maximum', async () => {
    world = await World.start(2)
    silence(1)
    await world.first.cluster.pin({ ...on(PEERS[0], PEERS[1]), replicationFactorMin: 1 })
    await world.clock.advance(30_000)
    expect(await world.run(world.first.cluster.replicaHealth())).toMatchObject({ faults: { degraded: 0 } })
    await world.clock.advance(YOUNG_MS)
    expect(await world.run(world.first.cluster.replicaHealth())).toMatchObject({ faults: { degraded: 1 } })
  })
})

it.each([
  ['after it was replicated', 30_000],
  ['at once', 0],
])('a young pin that is lost %s stays a fault while other peers try to fetch it', async (_, ms) => {
  world = await World.start(3, { repinGraceMs: 30_000 })
  for (const index of [0, 1]) world.peer(index).ipfs.stuck.add(a)
  await world.first.cluster.pin(on(PEERS[2]))
  await world.clock.advance(ms)
  world.crash(2)
  await world.clock.advance(120_000)
  expect(world.first.state.pins.get(a)?.allocations).toHaveLength(2)
  await download(4_000)
  expect(await issues()).toEqual([UNAVAILABLE])
})
