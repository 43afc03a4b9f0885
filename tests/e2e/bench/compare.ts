import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { eventually } from '@cluster/testkit'
import { CTL, runCommand } from '../src/command.ts'
import { cidOf } from '../src/pins.ts'
import { type BulkRates, bulkRates } from './bulk.ts'
import { type BenchCluster, checkWritten, startBoth, startOurs, untilCaughtUp, untilIdle } from './clusters.ts'
import { printHead, printRow, programsIn, rotated, spread } from './comparison.ts'
import { goPrograms } from './go-peers.ts'
import { READS, warmUp } from './held-pins.ts'
import { type Load, load } from './http-load.ts'
import { cpuMs, memoryMb, timed } from './process-stats.ts'

/**
 * Prints the table of docs/reference/performance.md#compared-with-go. Includes Go if GO_CLUSTER_SERVICE points to its
 * `ipfs-cluster-service`, with `ipfs-cluster-ctl` in the same directory. The implementations take turns. Needs a build.
 * `--beside FOLDER` adds the programs of another built checkout, to compare two releases.
 * `pnpm bench [--rounds N] [--seconds N] [--clients 1,64] [--only idle,ctl,pins,first,bulk,reads,failover]`.
 */
const GO_PROGRAMS = goPrograms()
const ROWS = ['idle', 'ctl', 'pins', 'first', 'bulk', 'reads', 'failover']
const { values } = parseArgs({
  options: {
    rounds: { type: 'string', default: '5' },
    seconds: { type: 'string', default: '2' },
    clients: { type: 'string', default: '1,16,64,256' },
    beside: { type: 'string' },
    only: { type: 'string', default: ROWS.join() },
  },
  strict: false,
})
const ROUNDS = Number(values.rounds)
const SECONDS = Number(values.seconds)
const CLIENTS = String(values.clients).split(',').map(Number)
const wanted = new Set(String(values.only).split(','))
const EARLIER = typeof values.beside === 'string' ? programsIn(values.beside) : undefined
const IDLE_SECONDS = 10 * SECONDS

type Name = BenchCluster['name']
/** Each round's measurements, by implementation. */
type Rounds = readonly Partial<Record<Name, number>>[]

function row(title: string, rounds: Rounds): void {
  const of = (name: Name) => spread(rounds.flatMap((round) => round[name] ?? []))
  // Compute ratios per round, since the speed of a shared machine varies from minute to minute.
  const ratios = rounds.flatMap(({ ours, earlier }) => (ours && earlier ? [ours / earlier] : []))
  printRow([title, of('go'), of('ours'), ...(EARLIER ? [of('earlier'), spread(ratios)] : [])])
}

async function inRounds(run: (round: number) => Promise<Partial<Record<Name, number>>>): Promise<Rounds> {
  const rounds: Partial<Record<Name, number>>[] = []
  for (let round = 0; round < ROUNDS; round++) rounds.push(await run(round))
  return rounds
}

async function ofEach(clusters: readonly BenchCluster[], measure: (cluster: BenchCluster) => Promise<number>) {
  const samples: Partial<Record<Name, number>> = {}
  for (const cluster of clusters) samples[cluster.name] = await measure(cluster)
  return samples
}

const startClusters = async (): Promise<readonly BenchCluster[]> => [
  ...(await startBoth()),
  ...(EARLIER ? [await startOurs({}, EARLIER)] : []),
]

async function idle(clusters: readonly BenchCluster[]): Promise<void> {
  const busy = ({ peers }: BenchCluster) => peers.reduce((sum, peer) => sum + cpuMs(peer), 0)
  const shares = await inRounds(async () => {
    const before = clusters.map(busy)
    await sleep(IDLE_SECONDS * 1_000)
    return ofEach(clusters, async (cluster) => {
      const since = busy(cluster) - (before[clusters.indexOf(cluster)] ?? 0)
      return since / (IDLE_SECONDS * 10)
    })
  })
  row('three idle peers, % of a core', shares)
  const memory = async ({ peers }: BenchCluster) =>
    peers.reduce((sum, peer) => sum + memoryMb(peer).all, 0) / peers.length
  row('memory of an idle peer, MB', [await ofEach(clusters, memory)])
}

async function ctl(clusters: readonly BenchCluster[]): Promise<void> {
  const rounds = await inRounds((round) =>
    ofEach(rotated(clusters, round), async ({ name, peers }) => {
      const program = { ours: CTL, go: GO_PROGRAMS?.ctl, earlier: EARLIER?.ctl }[name] ?? ''
      const host = `/ip4/127.0.0.1/tcp/${new URL(peers[0]?.restUrl ?? '').port}`
      const { ms, value } = await timed(() => runCommand(program, ['--host', host, 'id']))
      if (value.code !== 0) throw new Error(`${program} id: ${value.stderr}`)
      return ms
    }),
  )
  row('`ctl id`, ms', rounds)
}

const TWO_REPLICAS = '?replication-min=2&replication-max=2'

async function pins(clusters: readonly BenchCluster[], counts: readonly number[], query = ''): Promise<void> {
  for (const connections of counts) {
    const results: ReadonlyMap<Name, Load>[] = []
    for (let round = 0; round < ROUNDS; round++) {
      const loads = new Map<Name, Load>()
      for (const cluster of rotated(clusters, round)) {
        const { restUrl: url } = await cluster.leader()
        const path = (n: number) =>
          cluster.written.note(`/pins/${cidOf(`${connections}${query} ${round} ${n}`)}${query}`)
        loads.set(cluster.name, await load({ url, method: 'POST', connections, seconds: SECONDS, path }))
        await untilCaughtUp(cluster)
      }
      results.push(loads)
    }
    const of = (key: keyof Load): Rounds =>
      results.map((loads) => Object.fromEntries([...loads].map(([name, result]) => [name, result[key]])))
    const clients = connections === 1 ? '1 client' : `${connections} clients`
    row(`write throughput, ${clients}${query && ', two replicas'}, pins/s`, of('perSecond'))
    if (query || (connections !== 1 && connections !== 64)) continue
    row(`write latency, ${clients}, p50, ms`, of('p50Ms'))
    row(`write latency, ${clients}, p99, ms`, of('p99Ms'))
  }
}

const FIRST_PINS = 300

/** The other rows follow a warm-up, but a peer runs its first pins before V8 has optimized their code. */
async function firstPins(): Promise<void> {
  const rounds = await inRounds(async (round) => {
    await using running = new AsyncDisposableStack()
    const clusters = (await startClusters()).map((cluster) => running.use(cluster))
    const rates = await ofEach(rotated(clusters, round), async (cluster) => {
      for (const each of clusters) await untilIdle(each)
      const { restUrl: url } = await cluster.leader()
      const path = (n: number) => cluster.written.note(`/pins/${cidOf(`first ${n}`)}`)
      return (await load({ url, method: 'POST', connections: 1, count: FIRST_PINS, path })).perSecond
    })
    await checkWritten(clusters)
    return rates
  })
  row(`the first ${FIRST_PINS} pins after a start, 1 client, pins/s`, rounds)
}

async function bulk(): Promise<void> {
  await using running = new AsyncDisposableStack()
  const clusters = (await startClusters()).map((cluster) => running.use(cluster))
  for (const cluster of clusters) await untilIdle(cluster)
  const before = new Map(clusters.map((cluster) => [cluster, cluster.changesOfLeader()]))
  const results = Array.from({ length: ROUNDS }, () => new Map<Name, BulkRates>())
  for (const [round, rates] of results.entries())
    for (const cluster of rotated(clusters, round)) rates.set(cluster.name, await bulkRates(cluster, round, SECONDS))
  const of = (key: keyof BulkRates): Rounds =>
    results.map((rates) => Object.fromEntries([...rates].map(([name, result]) => [name, result[key]])))
  row('pins in bulk (Go: best rate of single requests), pins/s', of('acknowledged'))
  row('the same until every IPFS node has them, pins/s', of('pinned'))
  const changes = await ofEach(clusters, async (cluster) => cluster.changesOfLeader() - (before.get(cluster) ?? 0))
  await checkWritten(clusters)
  row('changes of leader that the peers logged meanwhile', [changes])
}

/** Kills the leader, and returns the milliseconds until a follower acknowledges a pin. */
async function failoverMs(cluster: BenchCluster): Promise<number> {
  await untilIdle(cluster)
  const leader = await cluster.leader()
  const follower = cluster.peers.find((peer) => peer !== leader)
  if (leader.pid === undefined || follower === undefined) throw new Error(`${cluster.name} is not running`)
  const url = cluster.written.note(`${follower.restUrl}/pins/${cidOf('failover')}`)
  process.kill(leader.pid, 'SIGKILL')
  const pin = async () => {
    const response = await fetch(url, { method: 'POST' })
    if (!response.ok) throw new Error(await response.text())
  }
  const { ms } = await timed(() => eventually(pin, { timeoutMs: 120_000 }))
  await cluster.written.check(cluster.peers.filter((peer) => peer !== leader))
  return ms
}

async function failover(): Promise<void> {
  const rounds = await inRounds(async (round) => {
    await using running = new AsyncDisposableStack()
    const clusters = (await startClusters()).map((cluster) => running.use(cluster))
    return await ofEach(rotated(clusters, round), failoverMs)
  })
  row('failover after `kill -9` of the leader, ms', rounds)
}

async function reads(clusters: readonly BenchCluster[]): Promise<void> {
  for (const title of ['GET /allocations/CID', 'GET /pins/CID'] as const) {
    const rounds = await inRounds((round) =>
      ofEach(rotated(clusters, round), async (cluster) => {
        const { restUrl: url } = await cluster.leader()
        const { perSecond } = await load({ url, connections: 32, seconds: SECONDS, path: READS[title] })
        await untilIdle(cluster)
        return perSecond
      }),
    )
    row(`\`${title}\`, 32 clients, /s`, rounds)
  }
}

if (ROWS.some((name) => wanted.has(name)))
  printHead(ROUNDS, ['Go', 'ours', ...(EARLIER ? ['earlier', 'ours / earlier'] : [])])
if (['idle', 'ctl', 'pins', 'reads'].some((name) => wanted.has(name))) {
  const clusters = await startClusters()
  try {
    for (const cluster of clusters) await untilIdle(cluster)
    if (wanted.has('idle')) await idle(clusters)
    if (wanted.has('ctl')) await ctl(clusters)
    if (wanted.has('pins') || wanted.has('reads')) for (const cluster of clusters) await warmUp(cluster)
    if (wanted.has('reads')) await reads(clusters)
    if (wanted.has('pins')) await pins(clusters, CLIENTS)
    if (wanted.has('pins')) await pins(clusters, [64], TWO_REPLICAS)
    await checkWritten(clusters)
  } finally {
    for (const cluster of clusters) await cluster[Symbol.asyncDispose]()
  }
}
if (wanted.has('first')) await firstPins()
if (wanted.has('bulk')) await bulk()
if (wanted.has('failover')) await failover()
