import { fork } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, fdatasyncSync, mkdtempSync, openSync, rmSync, writeSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { FAKE_PEER_ID } from '@cluster/testkit'
import { slowness } from '../src/machine.ts'
import { cidOf } from '../src/pins.ts'
import { type BenchCluster, type BenchPeer, checkWritten, startBoth, untilIdle } from './clusters.ts'
import { goPrograms } from './go-peers.ts'
import { READS, warmUp } from './held-pins.ts'
import { type Load, type LoadOptions, list, load } from './http-load.ts'
import { cpuMs, memoryMb } from './process-stats.ts'
import { checkImported } from './read-pins.ts'
import { writeState } from './state-file.ts'

/**
 * Benchmarks the REST API of three peers: reading, pinning, and listing a large pinset. Results are compared with
 * baselines measured in the same run. If GO_CLUSTER_SERVICE points to Go's `ipfs-cluster-service`, the benchmark
 * alternates between our cluster and a Go cluster. Needs a build.
 * `node --conditions=@cluster/source tests/e2e/bench/api.ts [--seconds N] [--pins N,N] [--only reads,pins,lists]`.
 */
const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '2' },
    pins: { type: 'string', default: '100000,1000000' },
    only: { type: 'string', default: 'reads,pins,lists' },
  },
  strict: false,
})
const SECONDS = Number(values.seconds)
const CONNECTIONS = [1, 16, 64, 256]

const per = (value: number): string => `${value < 100 ? value.toFixed(1) : value.toFixed(0)}/s`
const ms = (value: number): string => `${value.toFixed(value < 10 ? 2 : 0)} ms`
const verdict = (ok: boolean): string => (ok ? 'ok' : 'MISSED')

/** Measures the rate of fsynced appends, an upper bound for sequential commits. */
function syncsPerSecond(): number {
  const folder = mkdtempSync(join(tmpdir(), 'bench-'))
  const file = openSync(join(folder, 'log'), 'w')
  const block = Buffer.alloc(512)
  const count = 500
  const from = performance.now()
  for (let i = 0; i < count; i++) {
    writeSync(file, block)
    fdatasyncSync(file)
  }
  const took = performance.now() - from
  closeSync(file)
  rmSync(folder, { recursive: true })
  return (count / took) * 1000
}

interface Bare extends Disposable {
  readonly url: string
}

/** Starts a bare fastify handler as a baseline. Like the peers, it shares the machine with the load generator. */
async function startBare(): Promise<Bare> {
  const server = fork(join(import.meta.dirname, '../../../packages/rest-api/bench/server.ts'), ['bare', '1'], {
    execArgv: ['--conditions=@cluster/source'],
    stdio: ['ignore', 'pipe', 'inherit', 'ipc'],
  })
  if (server.stdout === null) throw new Error('the bare handler has no output')
  const [port] = await once(server.stdout, 'data')
  const url = `http://127.0.0.1:${String(port).trim()}`
  await load({ url, connections: 16, seconds: 1, path: () => '/id' })
  return { url, [Symbol.dispose]: () => void server.kill() }
}

interface Measured {
  readonly load: Load
  /** CPU microseconds per request on each peer, starting with the peer that received the requests. */
  readonly cpuMicros: readonly number[]
}

async function measured(cluster: BenchCluster, peer: BenchPeer, options: Omit<LoadOptions, 'url'>): Promise<Measured> {
  const peers = [peer, ...cluster.peers.filter((each) => each !== peer)]
  const before = peers.map(cpuMs)
  const result = await load({ url: peer.restUrl, ...options })
  const cpuMicros = peers.map((each, i) => ((cpuMs(each) - (before[i] ?? 0)) / result.count) * 1000)
  return { load: result, cpuMicros }
}

const summary = ({ load: { perSecond, p50Ms, p99Ms }, cpuMicros }: Measured): string =>
  `${per(perSecond)}, p50 ${ms(p50Ms)}, p99 ${ms(p99Ms)}, CPU us per peer ${cpuMicros.map((us) => us.toFixed(0)).join('/')}`

/** Prints our result, and Go's if it was measured. `goal`, if set, is the target throughput as a multiple of Go's. */
function report(title: string, [ours, go]: readonly Measured[], limit: string, goal: number | undefined): void {
  if (ours === undefined) return
  console.log(`${title}: ${summary(ours)}; ${limit}`)
  if (go === undefined) return
  const times = ours.load.perSecond / go.load.perSecond
  const p99 = ours.load.p99Ms / go.load.p99Ms
  const judged = goal === undefined ? 'no goal' : `goal ${goal}, p99 lower: ${verdict(times >= goal && p99 < 1)}`
  console.log(
    `    Go: ${summary(go)}. Ours ${times.toFixed(1)} times the throughput, p99 ${p99.toFixed(2)} times (${judged})`,
  )
}

async function sequentially(clusters: readonly BenchCluster[], run: (cluster: BenchCluster) => Promise<Measured>) {
  const results: Measured[] = []
  for (const cluster of clusters) {
    results.push(await run(cluster))
    await untilIdle(cluster)
  }
  return results
}

const ROUNDS = 5

/**
 * Measures the clusters in turn in short rounds, so that background noise affects them equally. Returns each cluster's
 * median. Only suitable for loads that leave no background work behind.
 */
async function interleaved(clusters: readonly BenchCluster[], run: (cluster: BenchCluster) => Promise<Measured>) {
  const results = clusters.map((cluster) => ({ cluster, rounds: [] as Measured[] }))
  for (let round = 0; round < ROUNDS; round++)
    for (const { cluster, rounds } of results) rounds.push(await run(cluster))
  return results.flatMap(({ rounds }) =>
    rounds.sort((a, b) => a.load.perSecond - b.load.perSecond).slice(ROUNDS >> 1, (ROUNDS >> 1) + 1),
  )
}

async function reads(clusters: readonly BenchCluster[]): Promise<void> {
  using bare = await startBare()
  for (const [name, path] of Object.entries(READS)) {
    for (const connections of CONNECTIONS) {
      const { perSecond: limit } = await load({ url: bare.url, connections, seconds: SECONDS, path: () => '/id' })
      const results = await interleaved(clusters, async (cluster) =>
        measured(cluster, await cluster.leader(), { connections, seconds: SECONDS / 3, path }),
      )
      const share = (results[0]?.load.perSecond ?? 0) / limit
      const title = `${name}, ${connections} connections`
      report(title, results, `${share.toFixed(2)} of a bare fastify handler (${per(limit)})`, 2)
    }
  }
}

const PIN_GOALS: Readonly<Record<number, number>> = { 1: 2, 64: 10, 256: 10 }

async function pins(clusters: readonly BenchCluster[]): Promise<void> {
  for (const to of ['leader', 'follower'] as const) {
    for (const connections of CONNECTIONS) {
      const syncs = syncsPerSecond()
      const results = await sequentially(clusters, async (cluster) => {
        const leader = await cluster.leader()
        const peer = to === 'leader' ? leader : (cluster.peers.find((each) => each !== leader) ?? leader)
        const path = (n: number) => cluster.written.note(`/pins/${cidOf(`${to} ${connections} ${n}`)}`)
        return measured(cluster, peer, { method: 'POST', connections, seconds: SECONDS, path })
      })
      const share = (results[0]?.load.perSecond ?? 0) / syncs
      const limit = `${share.toFixed(2)} of fdatasync after 512 bytes (${per(syncs)})`
      report(`POST /pins/CID to the ${to}, ${connections} connections`, results, limit, PIN_GOALS[connections])
    }
  }
}

const LISTERS = 4
const ID_LIMIT_MS = 50

interface Listed {
  readonly perSecond: number
  readonly text: string
}

async function listed(cluster: BenchCluster, count: number): Promise<Listed> {
  const leader = await cluster.leader()
  const url = `${leader.restUrl}/allocations`
  // The first listing runs before V8 has optimized the code.
  const cold = await list(url)
  const before = memoryMb(leader)
  let highest = before.all
  const watch = setInterval(() => {
    highest = Math.max(highest, memoryMb(leader).all)
  }, 50)
  const { seconds, lines, firstByteMs } = await list(url)
  clearInterval(watch)
  if (lines !== count) throw new Error(`${cluster.name}: ${lines} of ${count} pins listed`)
  const perSecond = lines / seconds
  const text = `${per(perSecond)} (cold: ${per(cold.lines / cold.seconds)}), first byte ${ms(firstByteMs)}, RSS ${before.all} MB before, ${highest} MB peak`
  return { perSecond, text }
}

/** Measures `GET /id` latency on one connection while other clients repeatedly list all pins. */
async function underListing(cluster: BenchCluster): Promise<void> {
  const { restUrl: url } = await cluster.leader()
  const changes = cluster.changesOfLeader()
  let done = false
  const again = async () => {
    while (!done) await list(`${url}/allocations`)
  }
  const lists = Promise.all(Array.from({ length: LISTERS }, again))
  const slow = await slowness()
  const { p50Ms, p99Ms, count } = await load({ url, connections: 1, seconds: 4 * SECONDS, path: () => '/id' })
  done = true
  await lists
  const elections = cluster.changesOfLeader() - changes
  const judged = verdict(p99Ms < ID_LIMIT_MS * slow && elections === 0)
  console.log(
    `  ${cluster.name}: GET /id while ${LISTERS} clients list: p50 ${ms(p50Ms)}, p99 ${ms(p99Ms)} (${count} requests; goal ${ID_LIMIT_MS} ms, ` +
      `scaled for this machine, currently ${slow.toFixed(1)} times slower than the reference: ${ms(ID_LIMIT_MS * slow)}), ` +
      `leader changes: ${elections} (goal 0): ${judged}`,
  )
}

async function lists(count: number): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'bench-'))
  const file = join(folder, 'state.jsonl')
  await writeState(file, count, FAKE_PEER_ID)
  const clusters = await startBoth({ state: file })
  try {
    for (const cluster of clusters) await untilIdle(cluster)
    const results: Listed[] = []
    console.log(`GET /allocations of ${count} pins`)
    for (const cluster of clusters) {
      const result = await listed(cluster, count)
      results.push(result)
      console.log(`  ${cluster.name}: ${result.text}`)
    }
    const [ours, go] = results
    if (ours !== undefined && go !== undefined) {
      const times = ours.perSecond / go.perSecond
      console.log(`  ours ${times.toFixed(1)} times the throughput (goal 3): ${verdict(times >= 3)}`)
    }
    for (const cluster of clusters) {
      await underListing(cluster)
      await untilIdle(cluster)
    }
    for (const { peers } of clusters) await checkImported(peers, count)
  } finally {
    for (const cluster of clusters) await cluster[Symbol.asyncDispose]()
    rmSync(folder, { recursive: true })
  }
}

const wanted = new Set(String(values.only).split(','))
if (goPrograms() === undefined) console.log('GO_CLUSTER_SERVICE is not set: skipping the comparison with Go')
if (wanted.has('reads') || wanted.has('pins')) {
  const clusters = await startBoth()
  try {
    for (const cluster of clusters) await warmUp(cluster)
    if (wanted.has('reads')) await reads(clusters)
    if (wanted.has('pins')) await pins(clusters)
    await checkWritten(clusters)
  } finally {
    for (const cluster of clusters) await cluster[Symbol.asyncDispose]()
  }
}
if (wanted.has('lists')) for (const count of String(values.pins).split(',')) await lists(Number(count))
