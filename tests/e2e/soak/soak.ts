import { setTimeout as sleep } from 'node:timers/promises'
import { SeededRandom } from '@cluster/testkit'
import { TestCluster } from '../src/cluster.ts'
import { check, type Fault } from './check.ts'
import { Client } from './clients.ts'
import { type Explained, explain } from './explain.ts'
import { collectGarbage, freezePeers, restartAll, restartKubos, restartPeers } from './faults.ts'
import { Soak } from './model.ts'
import { RESOURCES_HEADER, resourceRows } from './resources.ts'
import { type IpfsKind, Site } from './site.ts'
import { KuboUser } from './users.ts'

const PEERS = 3
const CLIENTS = 4
const USERS = 2
/** Interval between checks of all content. */
const ROUND_MS = 60_000

export interface SoakOptions {
  readonly ms: number
  readonly seed: number
  readonly kind: IpfsKind
  /** The factor by which the load is reduced. */
  readonly slower: number
  /** Never restart the first peer, so that resource leaks accumulate there. */
  readonly sparesFirst: boolean
  readonly log: (text: string) => void
}

/** Maximum number of faults to report. */
const FAULTS_MAX = 5

export interface Outcome {
  /** The first invariant violations that were found, with diagnostics. */
  readonly faults: readonly Explained[]
  readonly count: number
  /** The directory with all peers' logs, if something went wrong. */
  readonly logs: string | undefined
}

/** Runs a mixed concurrent workload against a cluster, and periodically verifies that nothing was lost. */
export async function runSoak(options: SoakOptions): Promise<Outcome> {
  const { ms, seed, kind, slower, sparesFirst, log } = options
  await using resources = new AsyncDisposableStack()
  const cluster = resources.use(await TestCluster.create())
  const sites: Site[] = []
  while (sites.length < PEERS) sites.push(await Site.create(cluster, kind, resources))
  await cluster.startFixed()
  const soak = new Soak(sites, { seed, log })
  const random = new SeededRandom(seed)
  const started = performance.now()
  const end = started + ms
  const usage = () => resourceRows(sites, (performance.now() - started) / 60_000)
  const table = [RESOURCES_HEADER, await usage()]
  let faults: readonly Fault[] = []
  while (faults.length === 0 && performance.now() < end) {
    await use(soak, random, options, Math.min(ROUND_MS * slower, end - performance.now()))
    log(`${soak.items.length} contents were used`)
    table.push(await usage())
    if (random.chance(0.5)) await restartAll(sparesFirst ? sites.slice(1) : sites)
    faults = await check(soak)
    log(`${soak.items.filter(({ isSolid }) => isSolid).length} of them are pinned and were read`)
    table.push(await usage())
    log(`resource usage:\n${table.join('\n')}`)
  }
  const explained = await Promise.all(faults.slice(0, FAULTS_MAX).map((fault) => explain(fault, sites)))
  return { faults: explained, count: faults.length, logs: faults.length === 0 ? undefined : await cluster.keepLogs() }
}

async function use(soak: Soak, random: SeededRandom, { slower, sparesFirst }: SoakOptions, ms: number): Promise<void> {
  const { sites } = soak
  const stop = new AbortController()
  const { signal } = stop
  const timer = setTimeout(() => stop.abort(), ms)
  const next = () => new SeededRandom(random.int(0, 2 ** 31))
  const hasKubo = sites[0]?.kubo !== undefined
  const actors = [
    ...Array.from({ length: CLIENTS }, () => new Client(soak, next())),
    ...Array.from({ length: hasKubo ? USERS : 0 }, () => new KuboUser(soak, next())),
  ]
  const act = async (actor: Client | KuboUser) => {
    while (!signal.aborted) {
      const startedAt = performance.now()
      await actor.act()
      const restMs = (slower - 1) * (performance.now() - startedAt)
      // The sleep is cut short when the run ends.
      if (restMs > 0) await sleep(restMs, undefined, { signal }).catch(() => undefined)
    }
  }
  const faults = [collectGarbage, freezePeers, ...(hasKubo ? [restartKubos] : [])]
  const jobs = [
    ...actors.map(act),
    restartPeers({ sites: sparesFirst ? sites.slice(1) : sites, random: next(), slower, signal }),
    ...faults.map((inject) => inject({ sites, random: next(), slower, signal })),
  ]
  // If one job fails, stop the others and wait for them before the cluster shuts down.
  await Promise.all(jobs.map((job) => job.finally(() => stop.abort()))).finally(() => Promise.allSettled(jobs))
  clearTimeout(timer)
}
