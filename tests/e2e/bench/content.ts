import { execFile } from 'node:child_process'
import { mkdir, rename, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { promisify } from 'node:util'
import { eventually } from '@cluster/testkit'
import { untilIdle } from './clusters.ts'
import {
  type ContentCluster,
  confirmInKubo,
  readBack,
  type Side,
  startContentCluster,
  untilPinned,
} from './content-clusters.ts'
import { type Content, type Row, type Run, rowsOf, warmUp, writeContent } from './content-rows.ts'
import { count, isChosen, option, rowsToRun } from './options.ts'
import {
  bytesRead,
  cpuMs,
  cpuMsOfEndedChildren,
  fullCollections,
  type Measured,
  memoryMb,
  timed,
} from './process-stats.ts'
import { chooseSides, type Results, type Round, runRound, startTable } from './sides.ts'

/**
 * Adds content to three peers with real IPFS nodes, and measures the time until every node has the pin. Prints the
 * table of docs/reference/performance.md#real-content. Needs a build, and the Go compiler for Kubo. Includes Go's cluster if
 * GO_CLUSTER_SERVICE points to its `ipfs-cluster-service`, with `ipfs-cluster-ctl` in the same directory.
 *
 * `pnpm bench content [--rounds N] [--mebibytes N] [--files N] [--uploads N]`
 * - `--only large,local,files,again,uploads,join,memory` chooses the rows.
 * - `--sides go,kubo,embedded,earlier-kubo,earlier-embedded` chooses the columns.
 * - `--beside FOLDER` adds the programs of another built checkout, as `earlier-kubo` and `earlier-embedded`.
 * - `--profiles FOLDER` writes a CPU profile for each row and peer of ours. Profiling slows the peers down.
 */
const ROUNDS = count('rounds', 3)
const SIZES = { mebibytes: count('mebibytes', 256), files: count('files', 2_000), uploads: count('uploads', 500) }
const profiles = option('profiles')
const PROFILES = profiles === undefined ? undefined : resolve(profiles)
const ALL_ROWS = rowsOf(SIZES)
const REPORTED = ALL_ROWS.filter(({ name }) => isChosen(name))
/** Memory is measured after the chosen rows, or after all of them if it is the only choice. */
const ROWS = REPORTED.length === 0 && isChosen('memory') ? ALL_ROWS : rowsToRun(ALL_ROWS)

/** Waits for background work, and flushes the page cache, so that the next row pays for neither. */
async function settle(cluster: ContentCluster): Promise<void> {
  // The profiler keeps an idle peer at about a tenth of a core.
  await untilIdle({ peers: [...cluster.peers, ...cluster.kubos] }, 30, PROFILES === undefined ? 5 : 20)
  await promisify(execFile)('sync', ['--file-system', tmpdir()])
}

/** Ends the current profile of each peer, and keeps it under `name`. */
async function cutProfiles({ side, cluster }: Run, name: string | undefined): Promise<void> {
  if (PROFILES === undefined || side.kind === 'go') return
  for (const [n, { pid }] of cluster.peers.entries()) {
    if (pid === undefined) throw new Error(`${side.title}: peer ${n} has exited`)
    const file = join(PROFILES, `${pid}.cpuprofile`)
    process.kill(pid, 'SIGUSR2')
    const take = () => (name === undefined ? rm(file) : rename(file, join(PROFILES, `${name}-peer${n}.cpuprofile`)))
    await eventually(take, { timeoutMs: 60_000 })
  }
}

const sumOf = (all: readonly Measured[], read: (each: Measured) => number): number | undefined =>
  all.length === 0 ? undefined : all.reduce((sum, each) => sum + read(each), 0)

/** Counters, of which a row reports the growth. */
const COSTS: readonly (readonly [title: string, read: (run: Run, row: Row) => number | undefined])[] = [
  ['CPU of the peers, s', ({ cluster }) => sumOf(cluster.peers, (peer) => cpuMs(peer) / 1_000)],
  ['CPU of Kubo, s', ({ cluster }) => sumOf(cluster.kubos, (kubo) => cpuMs(kubo) / 1_000)],
  [
    'full garbage collections of the peers',
    ({ side, cluster, content }) =>
      sumOf(side.kind === 'go' ? [] : cluster.peers, (peer) => fullCollections(content.folder, peer)),
  ],
  [
    'bytes read per byte, by the peers',
    ({ cluster }, { bytes }) => sumOf(cluster.peers, (peer) => bytesRead(peer) / bytes),
  ],
  ['bytes read per byte, by Kubo', ({ cluster }, { bytes }) => sumOf(cluster.kubos, (kubo) => bytesRead(kubo) / bytes)],
]

/** The client is ctl and this process, which sends the small uploads and polls for the pins. */
const CLIENT_CPU = 'CPU of the client, s'
const clientCpuMs = (): number => cpuMsOfEndedChildren() + cpuMs(process)

/** The costs include the background work that follows the last pin. */
async function measure(row: Row, run: Run, round: number): Promise<Results> {
  const { side, cluster } = run
  await cutProfiles(run, undefined)
  const before = { costs: COSTS.map(([, read]) => read(run, row)), client: clientCpuMs() }
  const { ms, value: added } = await timed(async () => {
    const added = await row.start(run)
    await untilPinned(cluster, [...added.keys()])
    return added
  })
  const clientMs = clientCpuMs() - before.client
  await confirmInKubo(cluster, [...added.keys()])
  for (const [cid, original] of added) run.pinned.set(cid, original)
  await settle(cluster)
  const results: Results = new Map([
    [`${row.title}, s`, ms / 1_000],
    [`${row.name}: ${CLIENT_CPU}`, clientMs / 1_000],
  ])
  for (const [i, [title, read]] of COSTS.entries()) {
    const total = read(run, row)
    if (total !== undefined) results.set(`${row.name}: ${title}`, total - (before.costs[i] ?? 0))
  }
  await cutProfiles(run, isChosen(row.name) ? `${side.name}-${row.name}-round${round}` : undefined)
  return results
}

async function runSide(side: Side, content: Content, round: number) {
  const counter = `--require=${JSON.stringify(join(import.meta.dirname, 'count-gc.cjs'))}`
  const profiler = PROFILES === undefined ? '' : `--import=${import.meta.resolve('./profiler.ts')}`
  const env = {
    NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} ${counter} ${profiler}`,
    BENCH_COUNTERS: content.folder,
    BENCH_PROFILES: PROFILES ?? '',
  }
  await using cluster = await startContentCluster(side, env)
  await warmUp(cluster)
  await settle(cluster)
  const run: Run = { side, cluster, content, pinned: new Map() }
  const results: Results = new Map()
  for (const row of ROWS) {
    const measured = await measure(row, run, round)
    console.error(`round ${round}, ${side.title}: ${row.name} took ${measured.get(`${row.title}, s`)?.toFixed(2)} s`)
    for (const [title, value] of measured) results.set(title, value)
  }
  const [[peer], [kubo]] = [cluster.peers, cluster.kubos]
  if (peer) results.set(MEMORY.peer, memoryMb(peer).all)
  results.set(MEMORY.peak, Math.max(...cluster.peers.map((each) => memoryMb(each).peak)))
  if (kubo) results.set(MEMORY.kubo, memoryMb(kubo).all)
  const hosts = cluster.peers.map((each, n) => [each, ...cluster.kubos.slice(n, n + 1)].map(memoryMb))
  const together = (key: 'all' | 'peak') => hosts.map((host) => host.reduce((sum, each) => sum + each[key], 0))
  results.set(MEMORY.together, together('all')[0] ?? 0)
  results.set(MEMORY.peaks, Math.max(...together('peak')))
  // Last, since reading fills caches and takes memory.
  await readBack(cluster, run.pinned)
  return { results, pinned: new Set(run.pinned.keys()) }
}

const MEMORY = {
  peer: 'memory of the first peer afterwards, MB',
  peak: 'memory: the highest peak of a peer, MB',
  kubo: 'memory: the first Kubo, MB',
  together: 'memory of the first peer and its IPFS node afterwards, MB',
  peaks: 'memory: the highest sum of the peaks of a peer and its IPFS node, MB',
}

function report(sides: readonly Side[], rounds: readonly Round[]): void {
  const { printTimes, printValues } = startTable(sides, rounds)
  for (const row of REPORTED) {
    printTimes(row)
    for (const cost of [CLIENT_CPU, ...COSTS.map(([cost]) => cost)]) printValues(`${row.name}: ${cost}`)
  }
  if (isChosen('memory')) for (const title of Object.values(MEMORY)) printValues(title)
}

if (ROWS.length > 0) {
  if (PROFILES !== undefined) await mkdir(PROFILES, { recursive: true })
  const sides = await chooseSides()
  const write = (folder: string, round: number) => writeContent(folder, round, SIZES)
  const rounds: Round[] = []
  for (let round = 0; round < ROUNDS; round++) rounds.push(await runRound(sides, round, { write, run: runSide }))
  report(sides, rounds)
}
