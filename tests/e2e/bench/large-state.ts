import { existsSync } from 'node:fs'
import { readdir, stat } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { TestCluster } from '../src/cluster.ts'
import { runCommand } from '../src/command.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf, pin } from '../src/pins.ts'
import { freePorts } from '../src/ports.ts'
import { untilIdle } from './clusters.ts'
import { startFakeKubos } from './fake-kubos.ts'
import { load } from './http-load.ts'
import { cpuMs, type Measured, memoryMb, seconds, timed } from './process-stats.ts'
import { checkExported, checkImported, WrittenPins } from './read-pins.ts'
import { writeState } from './state-file.ts'

/**
 * Benchmarks one peer with a large, fully pinned pinset: import, start, memory, lookups and disk usage. Optionally
 * also export, listing, and traffic with a second peer. Needs a build.
 * `pnpm bench large [--pins N,N] [--only export,lists,join] [--crdt] [--keep FOLDER]`. `--keep` keeps each peer's directory for
 * later runs, which then skip the import and the first start. It rules out `join`, which would change the peerset.
 */

const { values } = parseArgs({
  options: {
    pins: { type: 'string', default: '1000000' },
    only: { type: 'string', default: 'export,lists,join' },
    crdt: { type: 'boolean' },
    keep: { type: 'string' },
  },
  strict: false,
})
const wanted = new Set(String(values.only).split(','))
const KEEP = typeof values.keep === 'string' ? values.keep : undefined
const MODE = values.crdt ? ({ consensus: 'crdt' } as const) : {}
/** Limit for each step. With ten million pins, the first start is followed by half an hour of work. */
const STEP_SECONDS = 3_600
/** A peer is idle once it uses less than `QUIET_CPU_MS` per second for this long. */
const QUIET_SECONDS = 15
const QUIET_CPU_MS = 30
const STARTS = 3
const LOOKUPS = 5_000
/** Duration of the idle traffic measurement. */
const REST_SECONDS = 20
const WRITES = 1_000
const SCRAPES = 50
/**
 * How long to wait before measuring idle memory. V8 collects garbage after a process has been idle for about 20
 * seconds.
 */
const IDLE_SECONDS = 30

async function command(peer: Peer, ...args: string[]): Promise<string> {
  const { ms, value } = await timed(() =>
    runCommand(peer.programs.service, ['state', ...args], { env: peer.env, timeoutMs: STEP_SECONDS * 1_000 }),
  )
  if (value.code !== 0) throw new Error(`state ${args.join(' ')}: ${value.stderr}`)
  return seconds(ms)
}

/**
 * Reads a streamed listing to the end. Reports the time to first byte, total time, line count and the peer's peak
 * memory.
 */
async function list(peer: Peer, path: string): Promise<string> {
  const from = performance.now()
  const response = await fetch(`${peer.restUrl}${path}`)
  let first = 0
  let lines = 0
  let { all, own } = memoryMb(peer)
  for await (const chunk of response.body ?? []) {
    first ||= performance.now() - from
    for (let at = chunk.indexOf(10); at >= 0; at = chunk.indexOf(10, at + 1)) lines++
    const now = memoryMb(peer)
    all = Math.max(all, now.all)
    own = Math.max(own, now.own)
  }
  const time = seconds(performance.now() - from)
  return `first byte after ${first.toFixed(0)} ms, ${lines} lines after ${time}, peak ${all} MB, ${own} MB without mapped files`
}

async function diskMb(folder: string): Promise<string> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true })
  const files = entries.filter((entry) => entry.isFile()).map((entry) => stat(join(entry.parentPath, entry.name)))
  // Count allocated blocks, since files may be sparse.
  const bytes = (await Promise.all(files)).reduce((sum, { blocks }) => sum + blocks * 512, 0)
  return (bytes / 1e6).toFixed(1)
}

/** Total bytes that a peer has exchanged with other peers. */
async function traffic(peer: Peer): Promise<number> {
  const byProtocol: Record<string, { total_in: number; total_out: number }> = JSON.parse(
    await (await fetch(`${peer.restUrl}/health/bandwidth`)).text(),
  )
  return Object.values(byProtocol).reduce((sum, { total_in, total_out }) => sum + total_in + total_out, 0)
}

function memoryOf(peer: Peer): string {
  const { all, own, peak } = memoryMb(peer)
  return `${all} MB, ${own} MB without mapped files, ${peak} MB at the peak`
}

async function start(peer: Peer, args: readonly string[] = []): Promise<string> {
  const logged = peer.log.length
  const { ms } = await timed(async () => {
    // A kept directory has the ports of an earlier run.
    peer.start({ args, env: peer.initEnv })
    await peer.ready(STEP_SECONDS * 1_000)
    // This line follows the start of the background tasks, such as publishing metrics.
    while (peer.running && !peer.log.includes('IPFS Cluster is READY', logged)) await sleep(10)
  })
  return `ready after ${seconds(ms)} (${seconds(cpuMs(peer))} of CPU)`
}

async function stop(peer: Peer): Promise<void> {
  peer.signal('SIGTERM')
  await peer.exited(STEP_SECONDS * 1_000)
}

/** Waits until the scans that follow a start have ended. A peer may pause for seconds meanwhile, while IPFS works. */
async function settle(peer: Peer, ipfs: Measured): Promise<string> {
  const busy = () => cpuMs(peer) + cpuMs(ipfs)
  const { ms } = await timed(async () => {
    for (let second = 0; second < STEP_SECONDS; second += QUIET_SECONDS) {
      const before = busy()
      await sleep(QUIET_SECONDS * 1_000)
      if (busy() - before < QUIET_SECONDS * QUIET_CPU_MS) return
    }
    throw new Error(`the peer is still busy after ${STEP_SECONDS} s\n${peer.tail()}`)
  })
  return `idle ${seconds(ms)} later (${seconds(cpuMs(peer))} of CPU), with ${memoryOf(peer)}`
}

async function fill(peer: Peer, fakes: Measured, file: string, pins: number): Promise<void> {
  await peer.init()
  await writeState(file, pins)
  console.log(`import: ${await command(peer, 'import', '-f', file)} (Go: 19-28 s for a million)`)
  console.log(`first start: ${await start(peer)}, ${await settle(peer, fakes)}`)
  await stop(peer)
}

/** Looks up pins one at a time. They are spread over the pinset, and none is looked up twice. */
async function lookUp(peer: Peer, pins: number): Promise<string> {
  const round = (offset: number) => {
    const paths = Array.from({ length: LOOKUPS }, (_, n) => `/allocations/${cidOf(`pin ${(offset + n) % pins}`)}`)
    return load({ url: peer.restUrl, connections: 1, count: LOOKUPS, path: (n) => paths[n] ?? '' })
  }
  // V8 optimizes the code during the first round.
  await round(0)
  const before = cpuMs(peer)
  const { p50Ms, p99Ms } = await round(LOOKUPS)
  const cpu = (cpuMs(peer) - before) / LOOKUPS
  return `p50 ${p50Ms.toFixed(3)} ms, p99 ${p99Ms.toFixed(2)} ms, ${cpu.toFixed(3)} ms of CPU`
}

async function lists(peer: Peer, metricsPort: number | undefined): Promise<void> {
  for (const path of ['/allocations', '/pins', '/pins?filter=error'])
    console.log(`GET ${path}: ${await list(peer, path)}`)
  await sleep(IDLE_SECONDS * 1_000)
  console.log(`${IDLE_SECONDS} s after the lists: ${memoryOf(peer)}`)
  const before = cpuMs(peer)
  for (let n = 0; n < SCRAPES; n++) await (await fetch(`http://127.0.0.1:${metricsPort}/metrics`)).text()
  console.log(`GET /metrics: ${((cpuMs(peer) - before) / SCRAPES).toFixed(1)} ms of CPU`)
}

async function joinTo(peer: Peer, joiner: Peer): Promise<void> {
  const ready = await start(joiner, ['--bootstrap', peer.address])
  console.log(`join: ${ready}, ${((await traffic(joiner)) / 1e6).toFixed(1)} MB of traffic`)
  await untilIdle({ peers: [peer, joiner] }, STEP_SECONDS)
  console.log(`the new peer, idle: ${memoryOf(joiner)}`)
  const beforeRest = await traffic(joiner)
  await sleep(REST_SECONDS * 1_000)
  const atRestBytes = (await traffic(joiner)) - beforeRest
  console.log(`idle: ${(atRestBytes / REST_SECONDS).toFixed(0)} bytes/s between two peers`)
  const written = new WrittenPins()
  const cids = Array.from({ length: WRITES }, (_, n) => cidOf(`written ${n}`))
  for (const cid of cids) written.note(`/pins/${cid}`)
  const beforeWrites = await traffic(joiner)
  for (const cid of cids) await pin(peer, cid)
  console.log(`per pin: ${(((await traffic(joiner)) - beforeWrites) / WRITES).toFixed(0)} bytes between two peers`)
  await written.check([peer, joiner])
}

async function measure(pins: number): Promise<void> {
  console.log(`\n${pins} pins`)
  const joins = wanted.has('join') && KEEP === undefined
  using fakes = await startFakeKubos(joins ? 2 : 1, pins)
  await using cluster = await TestCluster.create()
  const [metricsPort] = await freePorts(1)
  const folder = resolve(KEEP ?? cluster.folder, String(pins))
  const [peer] = await cluster.newPeers(1, { ...MODE, folder, ipfs: { kubo: fakes.apis[0] ?? '' } })
  if (peer === undefined) throw new Error('no peer was created')
  const file = join(cluster.folder, 'state.jsonl')
  if (!existsSync(folder)) await fill(peer, fakes, file, pins)
  await peer.configure({
    'observations.metrics': { enable_stats: true, prometheus_endpoint: `/ip4/127.0.0.1/tcp/${metricsPort}` },
  })
  if (wanted.has('export')) {
    console.log(`export: ${await command(peer, 'export', '-f', file)} (Go: 11-14 s for a million)`)
    await checkExported(file, pins)
  }
  for (let round = 1; round <= STARTS; round++) {
    console.log(`restart: ${await start(peer)} (Go: 4.3-5.2 s for a million)`)
    if (round < STARTS) await stop(peer)
  }
  if (wanted.has('lists')) console.log(`GET /allocations during the startup scan: ${await list(peer, '/allocations')}`)
  console.log(`${await settle(peer, fakes)} (Go: 650-1060 MB for a million)`)
  console.log(`GET /allocations/CID: ${await lookUp(peer, pins)}; afterwards ${memoryOf(peer)}`)
  if (wanted.has('lists')) await lists(peer, metricsPort)
  console.log(`data directory: ${await diskMb(folder)} MB`)
  if (joins) await joinTo(peer, await cluster.addPeer({ ...MODE, ipfs: { kubo: fakes.apis[1] ?? '' } }))
  await checkImported(cluster.peers, pins)
  await stop(peer)
}

for (const pins of String(values.pins).split(',')) await measure(Number(pins))
