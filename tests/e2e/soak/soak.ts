import { setTimeout as sleep } from 'node:timers/promises'
import { errorText } from '@cluster/interface'
import { SeededRandom } from '@cluster/testkit'
import { TestCluster } from '../src/cluster.ts'
import { file, labelsOf } from '../src/contents.ts'
import { untilLeasesEnd } from '../src/stored-blocks.ts'
import {
  destinationOf,
  interrupt,
  RESUMABLE_CHUNKS,
  untilAllocatable,
  untilStored,
  uploadEachKind,
} from '../src/uploads.ts'
import { check } from './check.ts'
import { Client } from './clients.ts'
import { checkDeadlines } from './deadline.ts'
import { type Explained, explain, faultText } from './explain.ts'
import {
  collectGarbage,
  collectInKubo,
  freezePeers,
  restartAll,
  restartKubos,
  restartPeers,
  START_MS,
} from './faults.ts'
import { Flips } from './flips.ts'
import { ALWAYS, Item } from './items.ts'
import { type Fault, Soak } from './model.ts'
import { Undoer } from './removals.ts'
import { awaitCollection } from './requests.ts'
import { cpuMs, RESOURCES_HEADER, resourceRows } from './resources.ts'
import { Site } from './site.ts'
import { KuboUser } from './users.ts'
import { Backup, endHolds } from './versions.ts'

const CLUSTERS = {
  mixed: ['embedded', 'kubo', 'embedded'],
  kubo: ['kubo', 'kubo', 'kubo'],
  embedded: ['embedded', 'embedded', 'embedded'],
} as const
const CLIENTS = 5
const UNDOERS = 3
/** The share of the rounds after which the deadlines are checked again, with full nodes and a crash. */
const DEADLINES_CHANCE = 0.25
/** The duration of the load between two checks. */
const ROUND_MS = 60_000
/** Maximum number of faults to report. */
const FAULTS_MAX = 5
/** Catches what has no timeout of its own, such as a command that waits for a lock in Kubo. */
const HANG_MS = 900_000
const EXPLAIN_MS = 60_000

export interface SoakOptions {
  /** Only the first round may start after this time. */
  readonly ms: number
  readonly seed: number
  readonly kind: keyof typeof CLUSTERS
  /** The average number of cores to use. The run rests between rounds, since a thinner load would cause fewer races. */
  readonly cores?: number | undefined
  /** Never restart the first peer, so that resource leaks accumulate there. */
  readonly sparesFirst?: boolean
  /** The name of a bug to inject into the peers. */
  readonly mutant?: string | undefined
  readonly log: (text: string) => void
}

export interface Outcome {
  /** The first invariant violations that were found, with diagnostics. */
  readonly faults: readonly Explained[]
  /** The directory with all peers' logs, if something went wrong. */
  readonly logs: string | undefined
}

/** Runs the workload of docs/internals/testing.md#the-soak, until its time is up or a check fails. */
export async function runSoak(options: SoakOptions): Promise<Outcome> {
  const end = performance.now() + options.ms
  await using resources = new AsyncDisposableStack()
  const cluster = resources.use(await TestCluster.create())
  const sites: Site[] = []
  const run = async () => {
    for (const kind of CLUSTERS[options.kind]) sites.push(await Site.create(cluster, kind, resources, options.mutant))
    await cluster.startFixed(cluster.peers, START_MS)
    return rounds(new Soak(sites, options), end, options)
  }
  const faults = await run().catch((err: unknown) => [{ cid: '', why: errorText(err) }])
  if (faults.length === 0) return { faults: [], logs: undefined }
  const logs = await cluster.keepLogs()
  options.log(`FAULT with seed ${options.seed} (1 of ${faults.length}; logs in ${logs}): ${faults[0]?.why}`)
  const diagnose = (fault: Fault) =>
    limited('the diagnosis', explain(fault, sites), EXPLAIN_MS).catch((err) => ({ ...fault, nodes: [errorText(err)] }))
  const explained = await Promise.all(faults.slice(0, FAULTS_MAX).map(diagnose))
  for (const fault of explained) if (fault.cid !== '') options.log(faultText(fault))
  return { faults: explained, logs }
}

function limited<T>(what: string, work: Promise<T>, ms = HANG_MS): Promise<T> {
  const late = sleep(ms, undefined, { ref: false }).then(() => {
    throw new Error(`${what} has not ended within ${ms / 1000} s`)
  })
  return Promise.race([work, late])
}

async function rounds(soak: Soak, end: number, options: SoakOptions): Promise<readonly Fault[]> {
  const { ms, seed, cores, sparesFirst, log } = options
  const { sites } = soak
  const random = new SeededRandom(seed)
  await untilAllocatable(
    sites.map(({ peer }) => peer),
    sites.length,
  )
  const deadlines = (killed?: Site) => limited('the check of the deadlines', checkDeadlines(soak, random, killed))
  const early = await deadlines()
  if (early.length > 0) return early
  await limited('the load without faults', useWithoutFaults(soak))
  log('every kind of upload has survived a collection')
  await Promise.all(sites.map(abandonUpload))
  const started = performance.now()
  const elapsed = () => performance.now() - started
  const cpuBefore = cores === undefined ? 0 : cpuMs(sites)
  const table = [RESOURCES_HEADER, await resourceRows(sites, 0)]
  const restarted = sparesFirst ? sites.slice(1) : sites
  for (let round = 1; round === 1 || performance.now() < end; round++) {
    const flips = await limited('the flips', Flips.inject(soak, new SeededRandom(random.int(0, 2 ** 31))))
    await limited('the load', use(soak, random, { restarted, flips, ms: Math.min(ROUND_MS, ms) }))
    log(`round ${round}; succeeded so far: ${soak.tally}`)
    if (random.chance(0.3)) await restartAll(restarted)
    const unrepaired = await limited('the repairs', flips.check())
    const faults = unrepaired.length > 0 ? unrepaired : await limited('the check', check(soak))
    if (faults.length > 0) return faults
    await limited('the removal of the versions', endHolds(soak, random))
    const isDue = random.chance(DEADLINES_CHANCE) && performance.now() < end
    const missed = isDue ? await deadlines(random.pick(restarted)) : []
    if (missed.length > 0) return missed
    table.push(await resourceRows(sites, elapsed() / 60_000))
    if (cores === undefined) continue
    const used = cpuMs(sites) - cpuBefore
    log(`${(used / 1000).toFixed(0)} s of CPU time so far`)
    await sleep(Math.max(0, Math.min(started + used / cores, end) - performance.now()))
  }
  log(`resource usage:\n${table.join('\n')}`)
  return []
}

/** Under faults, any upload may fail and leave its lease behind. Here none may. */
async function useWithoutFaults({ sites, items }: Soak): Promise<void> {
  const [a, b] = sites
  if (a === undefined || b === undefined) throw new RangeError('a soak needs two peers')
  const collectAll = () => Promise.all([awaitCollection(a), awaitCollection(b)])
  const uploads = [
    ...(await uploadEachKind(a, destinationOf(b), collectAll)),
    ...(await uploadEachKind(b, destinationOf(a), collectAll)),
  ]
  for (const [cid, content] of new Map(uploads.map(({ cid, content }) => [cid, content]))) {
    const item = new Item(content, cid)
    await item.change('add', [ALWAYS], true, Promise.resolve('done'))
    items.push(item)
  }
  for (const { kubo } of sites) if (kubo !== undefined) await untilLeasesEnd(kubo)
}

/** Leaves a lease that only a forced collection ends. A round may leave none, since clients resume most uploads. */
async function abandonUpload(site: Site): Promise<void> {
  const to = destinationOf(site)
  const labels = labelsOf(`abandoned on ${site.name}`, RESUMABLE_CHUNKS)
  await interrupt(site.peer, to, file('abandoned', labels), () => untilStored(to, labels.slice(0, 1)))
}

interface Round {
  readonly restarted: readonly Site[]
  readonly flips: Flips
  readonly ms: number
}

async function use(soak: Soak, random: SeededRandom, { restarted, flips, ms }: Round): Promise<void> {
  const { sites, kubos } = soak
  const stop = new AbortController()
  const { signal } = stop
  const timer = setTimeout(() => stop.abort(), ms)
  const next = () => new SeededRandom(random.int(0, 2 ** 31))
  // Kubo's own collector does not know of an undo, so a round has only one of the two on Kubo.
  const hasOwnCollections = random.chance(0.7)
  const undoSites = sites.filter(({ kubo }) => kubo === undefined || !hasOwnCollections)
  const actors = [
    ...Array.from({ length: CLIENTS }, () => new Client(soak, next())),
    ...(kubos.length > 0 ? [new KuboUser(soak, next())] : []),
    new Backup(soak, next()),
    ...Array.from({ length: undoSites.length > 0 ? UNDOERS : 0 }, () => new Undoer(soak, next(), undoSites, signal)),
    { act: () => flips.act(signal) },
  ]
  const act = async (actor: { act(): Promise<void> }) => {
    while (!signal.aborted) await actor.act()
  }
  // Each round omits some faults. With all of them at once, few uploads get as far as their commit.
  const faults = [
    // One job for each peer, since a collection with Kubo may wait for downloads during much of a round.
    ...sites.map((site) => [1, collectGarbage, [site]] as const),
    [Number(hasOwnCollections), collectInKubo, kubos],
    [0.8, restartPeers, restarted],
    [0.4, restartKubos, kubos],
    [0.3, freezePeers, sites],
  ] as const
  const jobs = [
    ...actors.map(act),
    ...faults
      .filter(([chance, , targets]) => random.chance(chance) && targets.length > 0)
      .map(([, inject, targets]) => inject({ soak, sites: targets, random: next(), signal })),
  ]
  // If one job fails, stop the others and wait for them before the cluster shuts down.
  await Promise.all(jobs.map((job) => job.finally(() => stop.abort()))).finally(() => Promise.allSettled(jobs))
  clearTimeout(timer)
}
