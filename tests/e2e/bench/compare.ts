import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { arch, cpus, tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { eventually, Kubo, kuboMissing } from '@cluster/testkit'
import { TestCluster } from '../src/cluster.ts'
import { CTL, runCommand } from '../src/command.ts'
import { cidOf } from '../src/pins.ts'
import { type BulkRates, bulkRates } from './bulk.ts'
import { type BenchCluster, startBoth, startOurs, untilIdle } from './clusters.ts'
import { createGoPeers, GO_SERVICE } from './go-peers.ts'
import { READS, warmUp } from './held-pins.ts'
import { type Load, load } from './http-load.ts'
import { cpuMs, memoryMb, timed } from './process-stats.ts'

/**
 * Prints the table of measurements in docs/performance.md. Includes Go if GO_CLUSTER_SERVICE points to its
 * `ipfs-cluster-service`, with `ipfs-cluster-ctl` in the same directory. The implementations alternate. Needs a build.
 * `--beside FOLDER` adds the programs of another built checkout, to compare two releases.
 * `pnpm bench [--rounds N] [--seconds N] [--clients 1,64] [--only idle,ctl,pins,bulk,reads,failover,adds]`.
 */
const { values } = parseArgs({
  options: {
    rounds: { type: 'string', default: '5' },
    seconds: { type: 'string', default: '2' },
    clients: { type: 'string', default: '1,16,64,256' },
    beside: { type: 'string' },
    only: { type: 'string', default: 'idle,ctl,pins,bulk,reads,failover,adds' },
  },
  strict: false,
})
const ROUNDS = Number(values.rounds)
const SECONDS = Number(values.seconds)
const CLIENTS = String(values.clients).split(',').map(Number)
const wanted = new Set(String(values.only).split(','))
const GO_CTL = GO_SERVICE && join(dirname(GO_SERVICE), 'ipfs-cluster-ctl')
const EARLIER =
  typeof values.beside === 'string'
    ? { service: programIn(values.beside, 'service'), ctl: programIn(values.beside, 'ctl') }
    : undefined
const IDLE_SECONDS = 10 * SECONDS

function programIn(checkout: string, name: string): string {
  const file = resolve(checkout, `apps/${name}/bin/ipfs-cluster-${name}`)
  // The first release has no launcher scripts.
  return existsSync(file) ? file : `${file}.cjs`
}

type Name = BenchCluster['name'] | 'ipfs'
/** Each round's measurements, by implementation. */
type Rounds = readonly Partial<Record<Name, number>>[]

const text = (value: number): string => value.toLocaleString('en', { maximumFractionDigits: value < 10 ? 2 : 0 })

/** Formats the median and the range. */
function spread(samples: readonly number[]): string {
  const all = samples.toSorted((a, b) => a - b)
  const [min, median, max] = [all[0], all[all.length >> 1], all.at(-1)]
  if (min === undefined || median === undefined || max === undefined) return ''
  return `${text(median)} (${text(min)} to ${text(max)})`
}

const cells = (texts: readonly string[]): void => console.log(`| ${texts.join(' | ')} |`)

function row(title: string, rounds: Rounds): void {
  const of = (name: Name) => spread(rounds.flatMap((round) => round[name] ?? []))
  // Compute ratios per round, since the speed of a shared machine varies from minute to minute.
  const ratios = rounds.flatMap(({ ours, earlier }) => (ours && earlier ? [ours / earlier] : []))
  cells([title, of('go'), of('ours'), of('ipfs'), ...(EARLIER ? [of('earlier'), spread(ratios)] : [])])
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
  const rounds = await inRounds(() =>
    ofEach(clusters, async ({ name, peers }) => {
      const program = { ours: CTL, go: GO_CTL, earlier: EARLIER?.ctl }[name] ?? ''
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
      for (const cluster of clusters) {
        const { restUrl: url } = await cluster.leader()
        const path = (n: number) => `/pins/${cidOf(`${connections}${query} ${round} ${n}`)}${query}`
        loads.set(cluster.name, await load({ url, method: 'POST', connections, seconds: SECONDS, path }))
        await untilIdle(cluster)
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

async function bulk(): Promise<void> {
  await using running = new AsyncDisposableStack()
  const clusters = (await startClusters()).map((cluster) => running.use(cluster))
  for (const cluster of clusters) await untilIdle(cluster)
  const before = new Map(clusters.map((cluster) => [cluster, cluster.changesOfLeader()]))
  const results = Array.from({ length: ROUNDS }, () => new Map<Name, BulkRates>())
  for (const [round, rates] of results.entries())
    for (const cluster of clusters) rates.set(cluster.name, await bulkRates(cluster, round, SECONDS))
  const of = (key: keyof BulkRates): Rounds =>
    results.map((rates) => Object.fromEntries([...rates].map(([name, result]) => [name, result[key]])))
  row('pins in bulk (Go: best rate of single requests), pins/s', of('acknowledged'))
  row('the same until every IPFS node has them, pins/s', of('pinned'))
  const changes = await ofEach(clusters, async (cluster) => cluster.changesOfLeader() - (before.get(cluster) ?? 0))
  row('changes of leader that the peers logged meanwhile', [changes])
}

/** Kills the leader, and returns the milliseconds until a follower acknowledges a pin. */
async function failoverMs(cluster: BenchCluster): Promise<number> {
  await untilIdle(cluster)
  const leader = await cluster.leader()
  const follower = cluster.peers.find((peer) => peer !== leader)
  if (leader.pid === undefined || follower === undefined) throw new Error(`${cluster.name} is not running`)
  process.kill(leader.pid, 'SIGKILL')
  const pin = async () => {
    const response = await fetch(`${follower.restUrl}/pins/${cidOf('failover')}`, { method: 'POST' })
    if (!response.ok) throw new Error(await response.text())
  }
  return (await timed(() => eventually(pin, { timeoutMs: 120_000 }))).ms
}

async function failover(): Promise<void> {
  const rounds = await inRounds(async () => {
    await using running = new AsyncDisposableStack()
    return await ofEach(
      (await startClusters()).map((cluster) => running.use(cluster)),
      failoverMs,
    )
  })
  row('failover after `kill -9` of the leader, ms', rounds)
}

async function reads(clusters: readonly BenchCluster[]): Promise<void> {
  for (const title of ['GET /allocations/CID', 'GET /pins/CID'] as const) {
    const rounds = await inRounds(() =>
      ofEach(clusters, async (cluster) => {
        const { restUrl: url } = await cluster.leader()
        return (await load({ url, connections: 32, seconds: SECONDS, path: READS[title] })).perSecond
      }),
    )
    row(`\`${title}\`, 32 clients, /s`, rounds)
  }
}

/**
 * Compares adding through one peer of each implementation against plain `ipfs add`. The peers share one Kubo daemon.
 * Each run adds fresh content.
 */
async function adds(): Promise<void> {
  const missing = await kuboMissing()
  if (missing !== undefined) return console.error(`skipping adds: ${missing}`)
  await using kubo = await Kubo.start()
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer({ ipfs: { kubo: kubo.api } })
  await cluster.startFixed()
  const earlier = EARLIER && (await cluster.addPeer({ ipfs: { kubo: kubo.api }, programs: EARLIER }))
  if (earlier) await cluster.startFixed([earlier])
  const [go] = GO_SERVICE === undefined ? [] : await createGoPeers(GO_SERVICE, [kubo.api])
  await using _ = go
  await go?.start([go])
  const folder = await mkdtemp(join(tmpdir(), 'bench-'))
  const add = async (make: (path: string) => Promise<void>, run: (path: string) => Promise<unknown>) => {
    const path = join(folder, 'content')
    await make(path)
    const { ms } = await timed(() => run(path))
    await rm(path, { recursive: true })
    return ms / 1_000
  }
  const byGo = async (path: string) => {
    const { code, stderr } = await runCommand(GO_CTL ?? '', [
      '--host',
      `/ip4/127.0.0.1/tcp/${new URL(go?.restUrl ?? '').port}`,
      'add',
      '-r',
      '-Q',
      path,
    ])
    if (code !== 0) throw new Error(`add by Go: ${stderr}`)
  }
  const compare = async (size: number, make: (path: string) => Promise<void>) => {
    const round = async () => ({
      ipfs: size / (await add(make, (path) => kubo.ipfs('add', '-r', '-Q', path))),
      ours: size / (await add(make, (path) => peer.ctlOk('add', '-r', '-Q', path))),
      ...(earlier && { earlier: size / (await add(make, (path) => earlier.ctlOk('add', '-r', '-Q', path))) }),
      ...(go && { go: size / (await add(make, byGo)) }),
    })
    // Discard one warm-up round, in which V8 optimizes the add path.
    await round()
    return inRounds(round)
  }
  try {
    const files = async (path: string) => {
      await mkdir(path)
      for (let n = 0; n < 2_000; n++) await writeFile(join(path, String(n)), randomBytes(1_000))
    }
    row('`ctl add` of 2,000 files of 1 kB, files/s', await compare(2_000, files))
    const large = (path: string) => writeFile(path, randomBytes(100_000_000))
    row('`ctl add` of 100 MB, MB/s', await compare(100, large))
  } finally {
    await rm(folder, { recursive: true })
  }
}

console.log(`${cpus().length} CPUs (${cpus()[0]?.model}, ${arch()}), Node ${process.versions.node}, ${ROUNDS} rounds\n`)
const head = ['median (min to max)', 'Go', 'ours', '`ipfs add`', ...(EARLIER ? ['earlier', 'ours / earlier'] : [])]
cells(head)
cells(head.map(() => '---'))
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
  } finally {
    for (const cluster of clusters) await cluster[Symbol.asyncDispose]()
  }
}
if (wanted.has('bulk')) await bulk()
if (wanted.has('failover')) await failover()
if (wanted.has('adds')) await adds()
