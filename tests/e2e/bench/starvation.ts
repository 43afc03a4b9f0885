import { randomBytes } from 'node:crypto'
import { parseArgs } from 'node:util'
import { eventually, Kubo, kuboMissing } from '@cluster/testkit'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { addText, cidOf, pin } from '../src/pins.ts'
import { postAll } from './load.ts'
import { timed } from './process-stats.ts'
import { checkContent, fromKubo } from './read-content.ts'
import { WrittenPins } from './read-pins.ts'

/**
 * Measures how much slower adding, pinning and repairing become while pins with unretrievable content are queued
 * (docs/internals/benchmarks.md). Uses three peers with real Kubo daemons. Needs a build and Go.
 * `node --conditions=@cluster/source tests/e2e/bench/starvation.ts [--queued N] [--rounds N]`.
 */
const { values } = parseArgs({
  options: {
    queued: { type: 'string', default: '5000' },
    rounds: { type: 'string', default: '5' },
    only: { type: 'string', default: 'starvation' },
  },
  strict: false,
})
const QUEUED = Number(values.queued)
const ROUNDS = Number(values.rounds)
const GOAL = 3
const CONTENT_BYTES = 1_000_000
const REPAIRED_PINS = 10
const SAMPLES = 20
const LIMIT_MS = 120_000
const SETTINGS = {
  'cluster.monitor_ping_interval': '500ms',
  'cluster.repin_grace_period': '1s',
  'cluster.disable_repinning': false,
  'monitor.pubsubmon.check_interval': '500ms',
  'informer.disk.metric_ttl': '2s',
  'ipfs_connector.ipfshttp.connect_swarms_delay': '1s',
}

interface Site {
  readonly peer: Peer
  readonly kubo: Kubo
}
type Sites = readonly [Site, Site, Site]

const content = (): string => randomBytes(CONTENT_BYTES / 2).toString('hex')

/** What to read back at the end, so that reading delays no measurement. */
const stored: { readonly holders: readonly Site[]; readonly cid: string; readonly text: string }[] = []

/** Polls Kubo directly, so that the measurement does not depend on what the cluster reports. */
async function untilPinned(sites: readonly Site[], cids: readonly string[]): Promise<void> {
  const holds = async ({ kubo }: Site) => {
    const response = await fetch(`${kubo.url}/pin/ls?type=recursive&arg=${cids.join('&arg=')}`, { method: 'POST' })
    await response.arrayBuffer()
    return response.ok
  }
  await Promise.all(sites.map((site) => eventually(() => holds(site), { timeoutMs: LIMIT_MS, intervalMs: 10 })))
}

/**
 * Waits until every peer has determined that it must search the IPFS network for the content of the queued pins. The
 * pins to poll are sampled from the whole queue, because the peers examine the middle of the queue last.
 */
async function untilClassified(sites: Sites, queued: readonly string[]): Promise<void> {
  for (const cid of queued.filter((_, i) => i % Math.ceil(queued.length / SAMPLES) === 0)) {
    const isClassified = async () => {
      const { peers } = JSON.parse(await (await fetch(`${sites[0].peer.restUrl}/pins/${cid}/explain`)).text())
      const searching = /a search slot|seems to have|not searched|no router/
      return peers.filter(({ cause }: { cause: string }) => searching.test(cause)).length === sites.length
    }
    await eventually(isClassified, { timeoutMs: LIMIT_MS, intervalMs: 200 })
  }
}

async function add(sites: Sites): Promise<number> {
  const text = content()
  const { ms, value: cid } = await timed(async () => {
    const cid = await addText(sites[0].peer, 'file', text)
    await untilPinned(sites, [cid])
    return cid
  })
  stored.push({ holders: sites, cid, text })
  return ms
}

async function pinFromMember(sites: Sites): Promise<number> {
  const text = content()
  const form = new FormData()
  form.append('file', new Blob([text]))
  const response = await fetch(`${sites[1].kubo.url}/add`, { method: 'POST', body: form })
  const cid = String(JSON.parse(await response.text()).Hash)
  const { ms } = await timed(async () => {
    await pin(sites[0].peer, cid)
    await untilPinned(sites, [cid])
  })
  stored.push({ holders: sites, cid, text })
  return ms
}

/** Crashes a follower, and measures the time until a third peer holds the pins that the follower held. */
async function repair(sites: Sites, queued: readonly string[]): Promise<{ ms: number; fetchMs: number }> {
  const { leader } = JSON.parse(await (await fetch(`${sites[0].peer.restUrl}/health/ready`)).text())
  const [source, failing, target] = sites.toSorted(
    (a, b) => Number(b.peer.id === leader) - Number(a.peer.id === leader),
  )
  if (source === undefined || failing === undefined || target === undefined)
    throw new RangeError('three peers are needed')
  const query = `&replication=2&user-allocations=${source.peer.id},${failing.peer.id}`
  const cids: string[] = []
  for (const text of Array.from({ length: REPAIRED_PINS }, content)) {
    const cid = await addText(source.peer, 'file', text, query)
    cids.push(cid)
    stored.push({ holders: [source, target], cid, text })
  }
  await untilPinned([source, failing], cids)
  const isAllocated = async () =>
    (await (await fetch(`${source.peer.restUrl}/allocations/${cids[0]}`)).text()).includes(target.peer.id)
  const noticed = await timed(async () => {
    await failing.peer.kill()
    await eventually(isAllocated, { timeoutMs: LIMIT_MS, intervalMs: 20 })
  })
  const fetched = await timed(() => untilPinned([target], cids))
  failing.peer.start()
  await failing.peer.ready()
  // Wait for the restarted peer's free-space metric, which is needed to allocate the next adds.
  await eventually(
    async () => {
      const metrics = await (await fetch(`${source.peer.restUrl}/monitor/metrics/freespace`)).text()
      return metrics.includes(failing.peer.id)
    },
    { timeoutMs: LIMIT_MS, intervalMs: 100 },
  )
  await untilClassified(sites, queued)
  return { ms: noticed.ms + fetched.ms, fetchMs: fetched.ms }
}

async function rounds<T>(run: () => Promise<T>): Promise<readonly T[]> {
  const results: T[] = []
  while (results.length < ROUNDS) results.push(await run())
  return results
}

const median = (times: readonly number[]): number => times.toSorted((a, b) => a - b)[times.length >> 1] ?? Number.NaN

async function medians(sites: Sites, queued: readonly string[]) {
  const adds = await rounds(() => add(sites))
  const pins = await rounds(() => pinFromMember(sites))
  const repairs = await rounds(() => repair(sites, queued))
  const [repairMs, fetchMs] = [repairs.map(({ ms }) => ms), repairs.map((each) => each.fetchMs)]
  return { add: median(adds), pin: median(pins), repair: median(repairMs), fetch: median(fetchMs) }
}

function row(title: string, idleMs: number, busyMs: number, { hasGoal } = { hasGoal: true }): void {
  const ratio = busyMs / idleMs
  const goal = !hasGoal ? '' : ratio <= GOAL ? `${GOAL}` : `${GOAL}: missed`
  console.log(`| ${title} | ${idleMs.toFixed(0)} | ${busyMs.toFixed(0)} | ${ratio.toFixed(2)} | ${goal} |`)
  if (hasGoal && ratio > GOAL) process.exitCode = 1
}

async function measure(sites: Sites): Promise<void> {
  // Warm up until the Kubo nodes are connected and V8 has optimized the hot code.
  for (const warmUp of [pinFromMember, add, pinFromMember, add]) await warmUp(sites)
  const idle = await medians(sites, [])
  for (const warmUp of [pinFromMember, add]) await warmUp(sites)
  const queued = Array.from({ length: QUEUED }, (_, i) => cidOf(`unretrievable ${i}`))
  const written = new WrittenPins()
  await postAll(
    queued.map((cid) => written.note(`${sites[0].peer.restUrl}/pins/${cid}`)),
    64,
  )
  const burstEnd = performance.now()
  const atOnce = { add: await add(sites), pin: await pinFromMember(sites) }
  await untilClassified(sites, queued)
  const classifiedMs = performance.now() - burstEnd
  const busy = await medians(sites, queued)
  await written.check(sites.map(({ peer }) => peer))
  for (const { holders, cid, text } of stored)
    for (const { kubo } of holders) await checkContent(fromKubo(kubo), [[cid, new Blob([text])]])

  console.log(
    `\n| median of ${ROUNDS}, ms | idle | ${QUEUED.toLocaleString('en')} unretrievable pins queued | ratio | goal |`,
  )
  console.log('| --- | --- | --- | --- | --- |')
  row('add of 1 MB, until pinned on three peers', idle.add, busy.add)
  row('pin of 1 MB that a member holds, until pinned on three peers', idle.pin, busy.pin)
  row(`repair of ${REPAIRED_PINS} pins, from the crash of a peer`, idle.repair, busy.repair)
  row('the same, from their reallocation', idle.fetch, busy.fetch, { hasGoal: false })
  row('the add, once, right after the burst', idle.add, atOnce.add, { hasGoal: false })
  row('the pin, once, right after the burst', idle.pin, atOnce.pin, { hasGoal: false })
  console.log(`\nAll peers had classified the queued pins ${(classifiedMs / 1_000).toFixed(1)} s after the burst.`)
}

const missing = await kuboMissing()
if (missing !== undefined) console.log(`skipping unretrievable pins: ${missing}`)
else if (String(values.only).split(',').includes('starvation')) {
  await using kubos = new AsyncDisposableStack()
  await using cluster = await TestCluster.create()
  const site = async (): Promise<Site> => {
    const kubo = kubos.use(await Kubo.start())
    const peer = await cluster.addPeer({ ipfs: { kubo: kubo.api } })
    await peer.configure(SETTINGS)
    return { peer, kubo }
  }
  const sites = [await site(), await site(), await site()] as const
  await cluster.startFixed()
  await measure(sites)
}
