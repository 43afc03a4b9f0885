import { setTimeout as sleep } from 'node:timers/promises'
import { SeededRandom } from '@cluster/testkit'
import { TestCluster } from '../src/cluster.ts'
import { check, type Fault } from './check.ts'
import { Client } from './clients.ts'
import { type Content, Contents } from './contents.ts'
import { type Explained, explain } from './explain.ts'
import { collectGarbage, freezePeers, restartAll, restartKubos, restartPeers } from './faults.ts'
import type { Item } from './items.ts'
import type { PinLine } from './pinset.ts'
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

/** How many of the most recent test contents stay in the model even after they are unpinned. */
const LATEST_MAX = 300
/** Maximum number of faults to report. */
const FAULTS_MAX = 5

export interface Outcome {
  /** The first invariant violations that were found, with diagnostics. */
  readonly faults: readonly Explained[]
  readonly count: number
  /** The directory with all peers' logs, if something went wrong. */
  readonly logs: string | undefined
}

/** A cluster and the model of everything done to it. */
export class Soak {
  readonly sites: readonly Site[]
  readonly contents: Contents
  readonly log: (text: string) => void
  items: Item[] = []

  constructor(sites: readonly Site[], { seed, log }: Pick<SoakOptions, 'seed' | 'log'>) {
    this.sites = sites
    this.contents = new Contents(seed)
    this.log = log
  }

  /**
   * Removes unpinned test contents from the model, except for the most recent ones, which clients may pin or add again.
   * All items of one content are kept or removed together.
   */
  forget(): void {
    const alive = this.items.filter((item) => item.mayBePinned || item.isSomewhere)
    const kept = new Set([...alive, ...this.items.slice(-LATEST_MAX)].map(({ content }) => content))
    this.items = this.items.filter(({ content }) => kept.has(content))
  }

  itemsOf(content: Content): readonly Item[] {
    return this.items.filter((item) => item.content === content)
  }

  /** Returns the item that a pin belongs to. The pin may be a shard or a cluster DAG. */
  itemOf({ cid, name }: Pick<PinLine, 'cid' | 'name'>): Item | undefined {
    const root = name.replace(/-(shard-\d+|clusterDAG)$/, '')
    return (
      this.items.find((item) => item.cid === cid) ??
      this.items.find(({ content }) => content.cids === undefined && content.name === root)
    )
  }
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
