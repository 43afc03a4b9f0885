import { execFile } from 'node:child_process'
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs, promisify } from 'node:util'
import { eventually, kuboMissing } from '@cluster/testkit'
import { CTL, SERVICE } from '../src/command.ts'
import { untilIdle } from './clusters.ts'
import { printHead, printRow, programsIn, rotated, spread } from './comparison.ts'
import { type ContentCluster, confirmInKubo, type Side, startContentCluster, untilPinned } from './content-clusters.ts'
import { type Content, type Row, type Run, rowsOf, warmUp, writeContent } from './content-rows.ts'
import { goPrograms } from './go-peers.ts'
import {
  bytesRead,
  cpuMs,
  cpuMsOfEndedChildren,
  fullCollections,
  type Measured,
  memoryMb,
  timed,
} from './process-stats.ts'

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
const GO_PROGRAMS = goPrograms()
const { values } = parseArgs({
  options: {
    rounds: { type: 'string', default: '3' },
    mebibytes: { type: 'string', default: '256' },
    files: { type: 'string', default: '2000' },
    uploads: { type: 'string', default: '500' },
    only: { type: 'string' },
    sides: { type: 'string' },
    beside: { type: 'string' },
    profiles: { type: 'string' },
  },
  // `pnpm bench` passes the same arguments to several benchmarks.
  strict: false,
})
const count = (option: keyof typeof values): number => {
  const value = Number(values[option])
  if (Number.isInteger(value) && value > 0) return value
  throw new RangeError(`--${option} must be a positive integer, not ${values[option]}`)
}
const ROUNDS = count('rounds')
const SIZES = { mebibytes: count('mebibytes'), files: count('files'), uploads: count('uploads') }
const PROFILES = typeof values.profiles === 'string' ? resolve(values.profiles) : undefined
const isReported = (name: string): boolean => typeof values.only !== 'string' || values.only.split(',').includes(name)
const ALL_ROWS = rowsOf(SIZES)
const REPORTED = ALL_ROWS.filter(({ name }) => isReported(name))
/** Memory is measured after the chosen rows, or after all of them if it is the only choice. */
const ROWS =
  REPORTED.length === 0 && isReported('memory')
    ? ALL_ROWS
    : ALL_ROWS.filter((row) => REPORTED.some((each) => each === row || each.needs?.includes(row.name)))

async function chooseSides(): Promise<Side[]> {
  const variants = (prefix: string, title: string, programs: Side['programs']): Side[] => [
    { name: `${prefix}kubo`, title: `${title} with Kubo`, kind: 'kubo', programs },
    { name: `${prefix}embedded`, title: `${title}, embedded`, kind: 'embedded', programs },
  ]
  const all: Side[] = [
    ...(GO_PROGRAMS ? [{ name: 'go', title: 'Go with Kubo', kind: 'go' as const, programs: GO_PROGRAMS }] : []),
    ...variants('', 'ours', { service: SERVICE, ctl: CTL }),
    ...(typeof values.beside === 'string' ? variants('earlier-', 'earlier', programsIn(values.beside)) : []),
  ]
  const available = all.map(({ name }) => name)
  const names = typeof values.sides === 'string' ? values.sides.split(',') : available
  const unknown = names.find((name) => !available.includes(name))
  if (unknown !== undefined) {
    const fix = `choose from ${available.join(', ')}; GO_CLUSTER_SERVICE and --beside add more`
    throw new RangeError(`--sides: there is no side ${JSON.stringify(unknown)}: ${fix}`)
  }
  const chosen = all.filter(({ name }) => names.includes(name))
  const missing = chosen.some(({ kind }) => kind !== 'embedded') ? await kuboMissing() : undefined
  if (missing === undefined) return chosen
  console.error(`measuring only embedded nodes: ${missing}`)
  return chosen.filter(({ kind }) => kind === 'embedded')
}

/** The values of one side in one round, by the title of their line in the table. */
type Results = Map<string, number>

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
  const { ms, value: cids } = await timed(async () => {
    const cids = await row.start(run)
    await untilPinned(cluster, cids)
    return cids
  })
  const clientMs = clientCpuMs() - before.client
  await confirmInKubo(cluster, cids)
  for (const cid of cids) run.pinned.add(cid)
  await settle(cluster)
  const results: Results = new Map([
    [`${row.title}, s`, ms / 1_000],
    [`${row.name}: ${CLIENT_CPU}`, clientMs / 1_000],
  ])
  for (const [i, [title, read]] of COSTS.entries()) {
    const total = read(run, row)
    if (total !== undefined) results.set(`${row.name}: ${title}`, total - (before.costs[i] ?? 0))
  }
  await cutProfiles(run, isReported(row.name) ? `${side.name}-${row.name}-round${round}` : undefined)
  return results
}

async function runSide(side: Side, content: Content, round: number): Promise<{ results: Results; cids: string }> {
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
  const run: Run = { side, cluster, content, pinned: new Set() }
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
  return { results, cids: [...run.pinned].sort().join() }
}

const MEMORY = {
  peer: 'memory of the first peer afterwards, MB',
  peak: 'memory: the highest peak of a peer, MB',
  kubo: 'memory: the first Kubo, MB',
}

/** All sides add the same content, each to a new cluster that runs alone. */
async function runRound(sides: readonly Side[], round: number): Promise<Map<string, Results>> {
  const folder = await mkdtemp(join(tmpdir(), 'bench-content-'))
  try {
    const content = await writeContent(folder, round, SIZES)
    const bySide = new Map<string, Results>()
    const pinsets = new Set<string>()
    for (const side of rotated(sides, round)) {
      const { results, cids } = await runSide(side, content, round)
      if (pinsets.add(cids).size > 1) throw new Error(`${side.title} gave the same content other CIDs`)
      bySide.set(side.name, results)
    }
    return bySide
  } finally {
    await rm(folder, { recursive: true })
  }
}

function report(sides: readonly Side[], rounds: readonly Map<string, Results>[]): void {
  const print = (title: string, sample: (round: Map<string, Results>, side: string) => number | undefined) => {
    const cells = sides.map(({ name }) => spread(rounds.flatMap((round) => sample(round, name) ?? [])))
    if (cells.some((cell) => cell !== '')) printRow([title, ...cells])
  }
  const printValues = (title: string) => print(title, (round, side) => round.get(side)?.get(title))
  printHead(
    ROUNDS,
    sides.map(({ title }) => title),
  )
  for (const { name, title } of REPORTED) {
    printValues(`${title}, s`)
    // Compute ratios per round, since the speed of a shared machine varies from minute to minute.
    const printRatio = (to: string, baseOf: (side: string) => string) =>
      print(`${name}: ratio to ${to}`, (round, side) => {
        const [own, base] = [side, baseOf(side)].map((each) => round.get(each)?.get(`${title}, s`))
        return side !== 'go' && own && base ? own / base : undefined
      })
    printRatio('Go', () => 'go')
    printRatio('the earlier build', (side) => `earlier-${side}`)
    for (const cost of [CLIENT_CPU, ...COSTS.map(([cost]) => cost)]) printValues(`${name}: ${cost}`)
  }
  if (isReported('memory')) for (const title of Object.values(MEMORY)) printValues(title)
}

if (ROWS.length === 0) {
  console.error(`skipping real content: --only names none of ${ALL_ROWS.map(({ name }) => name).join(', ')}, memory`)
} else {
  if (PROFILES !== undefined) await mkdir(PROFILES, { recursive: true })
  const sides = await chooseSides()
  const rounds: Map<string, Results>[] = []
  for (let round = 0; round < ROUNDS; round++) rounds.push(await runRound(sides, round))
  report(sides, rounds)
}
