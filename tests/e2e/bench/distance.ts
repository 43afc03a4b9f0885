import { execFile } from 'node:child_process'
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { labObstacle, missingProgram } from '../lab/namespace.ts'
import { noise } from '../src/noise.ts'
import { untilIdle } from './clusters.ts'
import { type Added, confirmInKubo, readBack, type Side, untilPinned } from './content-clusters.ts'
import { add, ctl, MIB, SMALL_BYTES, uploadAll } from './content-rows.ts'
import { bytesSent, type DistantCluster, plainTcpMs, startDistantCluster } from './distant-cluster.ts'
import { count, isChosen, rowsToRun } from './options.ts'
import { cpuMs, timed } from './process-stats.ts'
import type { Original } from './read-content.ts'
import { chooseSides, type Results, type Round, runRound, startTable } from './sides.ts'

/**
 * Uploads, reads and a join between peers that stand far apart: docs/internals/benchmarks.md#distance. Needs a build,
 * root on Linux, and the Go compiler.
 *
 * `pnpm bench distance [--rounds N] [--mebibytes N] [--files N] [--uploads N] [--sides NAMES] [--beside FOLDER]`
 * - `--only far-large,far-files,far-get-large,far-get-files,far-join` chooses the rows.
 * - `--round-trip MS` sets the distance.
 * - `--late-delay` starts the delay after the peers have connected, as a change of route would.
 * - `--delayed-only` skips the run without delay, and so the count of the round trips that the delay adds.
 */
const ROUNDS = count('rounds', 3)
const [MEBIBYTES, FILES, UPLOADS] = [count('mebibytes', 16), count('files', 1_000), count('uploads', 320)]
const ROUND_TRIP_MS = count('round-trip', 80)
const IS_LATE = process.argv.includes('--late-delay')
const IS_DELAYED_ONLY = process.argv.includes('--delayed-only')
const FILE_BYTES = 4_000
const LARGE = `${MEBIBYTES} MiB`
const MANY = `${FILES.toLocaleString('en')} files of 4 kB`

/** The paths of a large file and of a folder. */
type Shapes = Readonly<Record<'large' | 'files', string>>

interface Content {
  readonly folder: string
  readonly everywhere: Shapes
  /** Only the first peer stores these. */
  readonly remote: Shapes
  readonly uploads: readonly Blob[]
}

async function write(folder: string, round: number): Promise<Content> {
  const next = noise(`distance ${round}`)
  const writeShapes = async (name: string): Promise<Shapes> => {
    const [large, files] = [join(folder, `${name}-large`), join(folder, `${name}-files`)]
    await writeFile(large, next(MEBIBYTES * MIB))
    for (let n = 0; n < FILES; n++) {
      // 1,000 files make 10 folders of 20 folders each.
      const parent = join(files, String(Math.floor(n / 100)), String(Math.floor(n / 5)))
      await mkdir(parent, { recursive: true })
      await writeFile(join(parent, String(n)), next(FILE_BYTES))
    }
    return { large, files }
  }
  const uploads = Array.from({ length: UPLOADS }, () => new Blob([next(SMALL_BYTES)]))
  return { folder, everywhere: await writeShapes('everywhere'), remote: await writeShapes('remote'), uploads }
}

/** One cluster in one round. */
interface Run {
  readonly side: Side
  readonly cluster: DistantCluster
  readonly content: Content
  /** What every peer pins. */
  readonly pinned: Map<string, Original>
}

/** Measures the part of a row that counts. */
type Measure = <T>(work: () => Promise<T>) => Promise<T>

interface Row {
  readonly name: string
  readonly title: string
  readonly bytes: number
  readonly needs?: readonly string[]
  /** Whether plain TCP then moves as many bytes over the same link. */
  readonly hasBaseline?: boolean
  run(run: Run, measure: Measure): Promise<void>
}

/** Measures until every peer has the pins that `start` returns. */
async function replicate({ cluster, pinned }: Run, measure: Measure, start: () => Promise<Added>) {
  const added = await measure(async () => {
    const added = await start()
    await untilPinned(cluster, [...added.keys()])
    return added
  })
  await confirmInKubo(cluster, [...added.keys()])
  for (const [cid, original] of added) pinned.set(cid, original)
}

const upload =
  (shape: keyof Shapes): Row['run'] =>
  (run, measure) =>
    replicate(run, measure, () => add(run, run.content.everywhere[shape], '-r'))

const read =
  (shape: keyof Shapes): Row['run'] =>
  async (run, measure) => {
    const [holder, reader] = run.cluster.peers
    const [source, copy] = [run.content.remote[shape], join(run.content.folder, 'copy')]
    const added = await add(run, source, '-r', '--wait', '--rmin=1', '--rmax=1', `--allocations=${holder?.id}`)
    const [cid = ''] = added.keys()
    await measure(() => ctl(run.side, reader, 'get', '-o', copy, cid))
    await promisify(execFile)('diff', ['-rq', source, copy])
    await rm(copy, { recursive: true })
  }

async function joinPeer(run: Run, measure: Measure): Promise<void> {
  const { cluster, content, pinned } = run
  const uploaded = await uploadAll(cluster, content.uploads, 64)
  await untilPinned(cluster, [...uploaded.keys()])
  await replicate(run, measure, async () => {
    await cluster.join()
    return new Map([...pinned, ...uploaded])
  })
}

const [LARGE_BYTES, MANY_BYTES] = [MEBIBYTES * MIB, FILES * FILE_BYTES]
const ROWS = rowsToRun<Row>([
  { name: 'far-large', title: `\`add\` of ${LARGE}`, bytes: LARGE_BYTES, run: upload('large') },
  { name: 'far-files', title: `\`add -r\` of ${MANY}`, bytes: MANY_BYTES, run: upload('files') },
  {
    name: 'far-get-large',
    title: `\`get\` of ${LARGE} from another peer`,
    bytes: LARGE_BYTES,
    hasBaseline: true,
    run: read('large'),
  },
  { name: 'far-get-files', title: `\`get\` of ${MANY} from another peer`, bytes: MANY_BYTES, run: read('files') },
  {
    name: 'far-join',
    title: `a fourth peer joins and fetches ${UPLOADS + 2} pins`,
    bytes: LARGE_BYTES + MANY_BYTES + UPLOADS * SMALL_BYTES,
    needs: ['far-large', 'far-files'],
    run: joinPeer,
  },
])

/** The lines below the time of a row. */
const LINES = {
  near: 'without delay, s',
  added: 'round trips that the delay adds',
  atMost: 'round trips at most (all of the time)',
  tcp: 'plain TCP, s',
  toTcp: 'ratio to plain TCP',
  cpu: 'CPU of the peers and Kubo, s',
  sent: 'bytes sent per byte',
}

interface Sample {
  readonly ms: number
  readonly cpuMs: number
  readonly sent: number
  readonly tcpMs?: number
}

async function runCluster(side: Side, content: Content, roundTripMs: number) {
  await using cluster = await startDistantCluster(side, { roundTripMs, isLate: IS_LATE })
  const run: Run = { side, cluster, content, pinned: new Map() }
  const processes = () => [...cluster.peers, ...cluster.kubos]
  const totals = () => ({
    cpuMs: processes().reduce((sum, each) => sum + cpuMs(each), 0),
    sent: cluster.peers.reduce((sum, each) => sum + bytesSent(each), 0),
  })
  const samples = new Map<Row, Sample>()
  for (const row of ROWS)
    await row.run(run, async (work) => {
      await untilIdle({ peers: processes() }, 30, 10)
      const before = totals()
      const { ms, value } = await timed(work)
      const after = totals()
      console.error(`${side.title}, ${roundTripMs} ms apart: ${row.name} took ${(ms / 1_000).toFixed(2)} s`)
      const [holder, reader] = cluster.peers
      const baseline = row.hasBaseline &&
        roundTripMs > 0 &&
        holder &&
        reader && { tcpMs: await plainTcpMs(holder, reader, row.bytes) }
      samples.set(row, { ms, cpuMs: after.cpuMs - before.cpuMs, sent: after.sent - before.sent, ...baseline })
      return value
    })
  await readBack(cluster, run.pinned)
  return { samples, pinned: new Set(run.pinned.keys()) }
}

/** Runs each row without and with the delay, in two clusters, so that neither run finds the other's content. */
async function runSide(side: Side, content: Content) {
  const near = IS_DELAYED_ONLY ? undefined : await runCluster(side, content, 0)
  const { samples, pinned } = await runCluster(side, content, ROUND_TRIP_MS)
  const results: Results = new Map()
  for (const [row, { ms, cpuMs, sent, tcpMs }] of samples) {
    const nearMs = near?.samples.get(row)?.ms
    const set = (line: string, value: number) => results.set(`${row.name}: ${line}`, value)
    results.set(`${row.title}, s`, ms / 1_000)
    if (nearMs !== undefined) {
      set(LINES.near, nearMs / 1_000)
      set(LINES.added, (ms - nearMs) / ROUND_TRIP_MS)
    }
    set(LINES.atMost, ms / ROUND_TRIP_MS)
    set(LINES.cpu, cpuMs / 1_000)
    set(LINES.sent, sent / row.bytes)
    if (tcpMs === undefined) continue
    set(LINES.tcp, tcpMs / 1_000)
    set(LINES.toTcp, ms / tcpMs)
  }
  return { results, pinned }
}

async function main(): Promise<void> {
  const obstacle = (await labObstacle()) ?? (await missingProgram('go', 'version'))
  if (obstacle !== undefined) return console.error(`not measuring distance: ${obstacle}`)
  const sides = (await chooseSides()).filter(({ kind }) => kind !== 'go')
  if (sides.length === 0) return console.error('not measuring distance: it has no column for Go')
  const rounds: Round[] = []
  for (let round = 0; round < ROUNDS; round++) rounds.push(await runRound(sides, round, { write, run: runSide }))
  console.log(`\n${ROUND_TRIP_MS} ms apart${IS_LATE ? ', from after the peers have connected' : ''}`)
  const { printTimes, printValues } = startTable(sides, rounds)
  for (const row of ROWS.filter(({ name }) => isChosen(name))) {
    printTimes(row)
    for (const line of Object.values(LINES)) printValues(`${row.name}: ${line}`)
  }
}

if (ROWS.length > 0) await main()
