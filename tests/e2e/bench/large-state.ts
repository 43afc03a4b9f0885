import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf, pin } from '../src/pins.ts'
import { freePorts } from '../src/ports.ts'
import { untilIdle } from './clusters.ts'
import { startFakeKubos } from './fake-kubos.ts'
import { cpuMs, memoryMb, seconds, timed } from './process-stats.ts'
import { writeState } from './state-file.ts'

/**
 * Benchmarks one peer with a large, fully pinned pinset: import, export, restart, memory, disk usage, listing, and
 * traffic with a second peer.
 * `node --conditions=@cluster/source tests/e2e/bench/large-state.ts [--pins N]`. Needs a build.
 */

const { values } = parseArgs({ options: { pins: { type: 'string', default: '1000000' } }, strict: false })
const PINS = Number(values.pins)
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
  const { ms, value } = await timed(() => peer.service(['state', ...args]))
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

using fakes = await startFakeKubos(2, PINS)
await using cluster = await TestCluster.create()
const peer = await cluster.addPeer({ ipfs: { kubo: fakes.apis[0] ?? '' } })
const [metricsPort] = await freePorts(1)
await peer.configure({
  'observations.metrics': { enable_stats: true, prometheus_endpoint: `/ip4/127.0.0.1/tcp/${metricsPort}` },
})
const file = join(cluster.folder, 'state.jsonl')
await writeState(file, PINS)
console.log(`import of ${PINS} pins: ${await command(peer, 'import', '-f', file)} (Go: 19-28 s for a million)`)
console.log(`export: ${await command(peer, 'export', '-f', join(cluster.folder, 'export.jsonl'))} (Go: 11-14 s)`)
for (const start of ['first start', 'restart']) {
  const { ms } = await timed(async () => {
    peer.start()
    await peer.ready(120_000)
  })
  if (start === 'restart') console.log(`GET /allocations during the startup scan: ${await list(peer, '/allocations')}`)
  const rest = await timed(() => untilIdle(cluster))
  const { all, own } = memoryMb(peer)
  console.log(
    `${start}: ready after ${seconds(ms)}, idle ${seconds(rest.ms)} later with ${all} MB, ${own} MB without mapped files (Go: 4.3-5.2 s, 650-1060 MB)`,
  )
  if (start === 'first start') await peer.stop()
}
console.log(`GET /allocations: ${await list(peer, '/allocations')}`)
console.log(`GET /pins: ${await list(peer, '/pins')}`)
console.log(`GET /pins?filter=error: ${await list(peer, '/pins?filter=error')}`)
await sleep(IDLE_SECONDS * 1_000)
const { all, own, peak } = memoryMb(peer)
console.log(
  `${IDLE_SECONDS} s after the lists: ${all} MB (goal: 400), ${own} MB without mapped files; ${peak} MB peak so far`,
)
const beforeScrapes = cpuMs(peer)
for (let n = 0; n < SCRAPES; n++) await (await fetch(`http://127.0.0.1:${metricsPort}/metrics`)).text()
console.log(`GET /metrics: ${((cpuMs(peer) - beforeScrapes) / SCRAPES).toFixed(1)} ms of CPU`)
console.log(`data directory: ${await diskMb(peer.setup.folder)} MB`)

const joiner = await cluster.addPeer({ ipfs: { kubo: fakes.apis[1] ?? '' } })
const { ms: joinMs } = await timed(async () => {
  joiner.start({ args: ['--bootstrap', peer.address] })
  await joiner.ready(120_000)
})
console.log(`join: ready after ${seconds(joinMs)}, ${((await traffic(joiner)) / 1e6).toFixed(1)} MB of traffic`)
await untilIdle(cluster)
const beforeRest = await traffic(joiner)
await sleep(REST_SECONDS * 1_000)
const atRestBytes = (await traffic(joiner)) - beforeRest
console.log(`idle: ${(atRestBytes / REST_SECONDS).toFixed(0)} bytes/s between two peers`)
const beforeWrites = await traffic(joiner)
for (let n = 0; n < WRITES; n++) await pin(peer, cidOf(`written ${n}`))
console.log(`per pin: ${(((await traffic(joiner)) - beforeWrites) / WRITES).toFixed(0)} bytes between two peers`)
