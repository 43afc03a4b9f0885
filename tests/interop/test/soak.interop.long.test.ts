import { setTimeout as pause } from 'node:timers/promises'
import { cidOf } from '@cluster/e2e/pins.ts'
import { FakeKubo } from '@cluster/testkit'
import { expect, it } from 'vitest'
import type { GoPeer } from '../src/go-peer.ts'
import { needsGo } from '../src/go-program.ts'
import { MEASURABLE, type Memory, MemoryMeter } from '../src/live-memory.ts'
import { equalPinsets, goLeader, MixedCluster, roleOf } from '../src/mixed.ts'
import { pin, type RestPeer, unpin } from '../src/rest.ts'

needsGo()

/** Use `INTEROP_SOAK_S=600 pnpm exec vitest run --project interop tests/interop/test/soak.interop.long.test.ts` for ten minutes. */
const SECONDS = Number(process.env.INTEROP_SOAK_S ?? 40)
const SAMPLE_MS = 1_000
/** The pinset stays at this size, so any growth in memory is a leak. */
const PINS = 200
/** After this many pins, every size-limited data structure in a peer is full. */
const WARM_PINS = 3 * PINS
/**
 * Allowed growth in the number of a Go peer's open streams. The margin covers calls in flight, but leaking one stream
 * per heartbeat would exceed it within 5 s.
 */
const STREAMS_MORE = 30

/**
 * How much live memory may grow between the end of the warm-up and the end of the load, regardless of how long the load
 * runs. After the warm-up, the retained raft log and the pinset have reached their final size. Only the change history
 * still grows, up to 32,768 entries of about 260 bytes each.
 */
const LIVE_MORE_MB = 4
const CHANGES_MAX = 32_768
const CHANGE_MB = 300 / 1024 ** 2
const SETTINGS = {
  'consensus.raft.snapshot_threshold': 200,
  'consensus.raft.trailing_logs': 100,
  'consensus.raft.snapshot_interval': '1s',
}

/**
 * A workload that sends pin requests to all peers in turn, and unpins everything except the latest `PINS` pins. It
 * stops on the first failure.
 */
class Load {
  #next = 0

  async run(servers: readonly RestPeer[], signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const n = this.#next++
      const server = servers[n % servers.length]
      if (!server) break
      await pin(server, cidOf(`soak ${n}`), { name: `${n}`, 'meta-round': `${n}` })
      if (n >= PINS) await unpin(server, cidOf(`soak ${n - PINS}`))
      await pause(5)
    }
  }

  get pins(): number {
    return this.#next
  }
}

const medianOf = (values: readonly number[]): number => [...values].sort((a, b) => a - b)[values.length >> 1] ?? 0

/** Samples the highest open stream count among the Go peers, once a second during the load. */
async function streamsDuring(seconds: number, go: readonly GoPeer[], loading: Promise<unknown>): Promise<number[]> {
  const samples: number[] = []
  const end = performance.now() + seconds * 1_000
  while (performance.now() < end) {
    await Promise.race([pause(SAMPLE_MS), loading])
    const streams = await Promise.all(go.map(async (peer) => (await peer.raft()).streams))
    samples.push(Math.max(...streams))
  }
  return samples
}

/** Measures memory on one peer at a time, because measuring pauses a peer and the cluster must keep its quorum. */
async function memoryOf(meters: readonly MemoryMeter[]): Promise<Memory[]> {
  const all: Memory[] = []
  for (const meter of meters) all.push(await meter.measure())
  return all
}

/** Runs the load for this long and returns the open stream count for each second. */
async function loaded(seconds: number, all: readonly RestPeer[], go: readonly GoPeer[], load: Load): Promise<number[]> {
  const stop = new AbortController()
  const loading = load.run(all, stop.signal)
  const streams = await streamsDuring(seconds, go, loading)
  stop.abort()
  await loading
  return streams
}

/**
 * Runs a load, of which the first third is a warm-up. During the rest, there must be no election and no growth in open
 * streams or memory. Writes are paused while memory is measured.
 */
async function soak(
  cluster: MixedCluster,
  go: readonly GoPeer[],
  load: Load,
  lead: () => Promise<void>,
): Promise<void> {
  const [first] = go
  if (!first) throw new Error('a Go peer is required')
  const { ours } = cluster
  const all = [...go, ...ours]
  const names = new Map(all.map(({ id, name }) => [id, name]))
  const meters = await Promise.all(ours.map((peer) => MemoryMeter.of(peer)))
  const seconds = SECONDS / 2
  await lead()
  await loaded(seconds / 3, all, go, load)
  while (load.pins < WARM_PINS) await loaded(1, all, go, load)
  const warm = await memoryOf(meters)
  await lead()
  const before = await first.raft()
  const pinsBefore = load.pins
  const streams = await loaded((seconds * 2) / 3, all, go, load)
  const after = await first.raft()
  const end = await memoryOf(meters)
  for (const meter of meters) meter[Symbol.dispose]()
  const half = streams.length >> 1
  const open = [streams.slice(0, half), streams.slice(half)].map(medianOf)
  const told = end.map(({ live, resident }, i) => {
    const was = warm[i]
    return `in use ${was?.live.toFixed(1)} -> ${live.toFixed(1)}, resident ${was?.resident.toFixed(0)} -> ${resident.toFixed(0)} MB`
  })
  process.stdout.write(
    `${names.get(before.leader)} leads: ${load.pins - pinsBefore} pins; streams ${open.join(' -> ')}; ${told.join('; ')}\n`,
  )
  expect(after.term, cluster.raftLogs()).toBe(before.term)
  expect(after.leaderships).toBe(before.leaderships)
  expect(open[1]).toBeLessThan((open[0] ?? 0) + STREAMS_MORE)
  const changes = Math.min(2 * (load.pins - pinsBefore), CHANGES_MAX)
  const more = LIVE_MORE_MB + changes * CHANGE_MB
  for (const [i, { live }] of end.entries()) expect(live).toBeLessThan((warm[i]?.live ?? 0) + more)
  await cluster.within(10_000, () => equalPinsets(all))
}

it(
  `${SECONDS} s of load on two peers of each kind, each kind leading for half: no stream leaks, flat memory, no elections`,
  async () => {
    // Use a fake IPFS daemon. Without one, every unpin would stay queued and use memory.
    await using ipfs = await FakeKubo.start({ everythingExists: true })
    await using cluster = await MixedCluster.create()
    const settings = { ...SETTINGS, 'ipfs_connector.ipfshttp.node_multiaddress': ipfs.api }
    const go = await cluster.bootstrapGoPeers(2)
    const [first] = go
    if (!first) throw new Error('two peers')
    // The debug log of raft shows which peer asked for votes, and why.
    const env = { ...MEASURABLE, IPFS_CLUSTER_LOG_LEVEL: 'info,raft:debug' }
    const one = await cluster.joinOurs(first, settings, env)
    await cluster.joinOurs(first, settings, env)
    const load = new Load()
    await soak(cluster, go, load, () => cluster.within(5_000, async () => void (await goLeader(go))))
    await soak(cluster, go, load, async () => {
      if ((await roleOf(one)) === 'leader') return
      await (await goLeader(go)).transferTo(one.id)
      await cluster.within(2_000, async () => expect(await roleOf(one)).toBe('leader'))
    })
    for (const peer of go) expect(await peer.rejected()).toBe(0)
  },
  SECONDS * 2_000 + 300_000,
)
