import { cpus, setPriority } from 'node:os'
import { createClient } from '@cluster/rest-api/client'
import { eventually, FakeKubo } from '@cluster/testkit'
import type { Page } from 'playwright-core'
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { violationsOn } from '../../src/accessibility.ts'
import { NEEDS_CHROMIUM, openBrowser } from '../../src/browser.ts'
import { TestCluster } from '../../src/cluster.ts'
import type { Peer } from '../../src/peer.ts'
import { cidOf, pinnedEverywhere } from '../../src/pins.ts'

/** Every view has its layout for large clusters from 11 peers on. For 100 peers, see docs/internals/testing.md#long-runs. */
const PEERS = Number(process.env.DASHBOARD_PEERS ?? 11)
const FILLS_MACHINE = PEERS > 30
const WAIT_MS = 4_000 * PEERS
const CITIES = ['amsterdam', 'frankfurt', 'helsinki', 'sao-paulo', 'singapore']
/** For peers that get a fiftieth of a core each. */
const SLOWER = {
  'cluster.monitor_ping_interval': '300s',
  'cluster.dial_peer_timeout': '60s',
  'cluster.pubsub.d_factor': 1,
  'cluster.peer_watch_interval': '50s',
  'informer.disk.metric_ttl': '600s',
  'informer.tags.metric_ttl': '600s',
  'informer.pinqueue.metric_ttl': '600s',
  'ipfs_connector.ipfshttp.connect_swarms_delay': '300s',
  'consensus.raft.heartbeat_timeout': '30s',
  'consensus.raft.election_timeout': '30s',
  'consensus.raft.leader_lease_timeout': '15s',
  'consensus.raft.wait_for_leader_timeout': '120s',
}
/** Too many to be listed. Every peer queries each replica of a new pin, so 100 replicas would overload one machine. */
const REPLICAS = 9
const CONTENT = 'the annual report'

/** Waits until the CPUs have been idle for 300 ms in total. A join or a write makes work for every peer. */
async function machineIsFree(): Promise<void> {
  if (!FILLS_MACHINE) return
  const idleMs = () => cpus().reduce((sum, { times }) => sum + times.idle, 0)
  const before = idleMs()
  await eventually(() => idleMs() - before > 300 * cpus().length, { timeoutMs: 3 * WAIT_MS })
}

describe(`the dashboard of ${PEERS} real peers`, { ...NEEDS_CHROMIUM, timeout: 3 * WAIT_MS }, () => {
  const running = new AsyncDisposableStack()
  let cluster: TestCluster
  let page: Page
  let own: Peer
  const kubos = new Map<Peer, FakeKubo>()
  /** A peer other than `own` that has the upload. */
  let holder: Peer
  let holderKubo: FakeKubo
  const errors: string[] = []

  const open = (path: string) => page.goto(`${own.restUrl}/ui/#/${path}`)
  const see = (text: string | RegExp) => page.getByText(text).first().waitFor()
  const press = (name: string) => page.getByRole('button', { name, exact: true }).last().click()
  const expectAccessible = async () => expect(await violationsOn(page)).toEqual([])
  const collectGarbage = async () => {
    await press('Collect garbage')
    await page.getByRole('dialog').getByRole('button', { name: 'Collect garbage' }).click()
  }

  beforeAll(async () => {
    cluster = running.use(await TestCluster.create())
    for (let i = 0; i < PEERS; i++) {
      const kubo = running.use(await FakeKubo.start())
      const peer = await cluster.addPeer({
        name: `storage-${CITIES[i % CITIES.length]}-${i}`,
        ipfs: { kubo: kubo.api },
      })
      if (FILLS_MACHINE) await peer.configure(SLOWER)
      kubos.set(peer, kubo)
      own ??= peer
    }
    own.start()
    await own.ready(WAIT_MS)
    for (const peer of cluster.peers.slice(1)) {
      peer.start({ args: ['--bootstrap', own.address] })
      await peer.ready(WAIT_MS)
      await machineIsFree()
      // The leader, the mock IPFS nodes and the browser work for all peers, so they need more than an equal share.
      if (FILLS_MACHINE && peer.pid !== undefined) setPriority(peer.pid, 15)
    }
    const api = createClient({ host: own.restUrl })
    await eventually(async () => expect(await api.metrics('freespace')).toHaveLength(PEERS), { timeoutMs: WAIT_MS })
    const browser = running.use(await openBrowser())
    page = await browser.newPage({ viewport: { width: 1280, height: 900 }, hasTouch: true })
    page.setDefaultTimeout(WAIT_MS)
    page.on('pageerror', (err) => errors.push(err.message))
  }, 5 * WAIT_MS)

  beforeEach(machineIsFree, 3 * WAIT_MS)
  afterAll(() => running.disposeAsync())

  it('lists ten peers in the overview, and maps all of them', async () => {
    await open('')
    await see('Cluster is healthy')
    expect(await page.locator('tbody tr').count()).toBe(10)
    await open('peers')
    await see('All peers can reach each other.')
    expect(await page.locator('.dots a').count()).toBe(PEERS)
    await expectAccessible()
  })

  it('uploads, and counts the replicas', async () => {
    await open('add')
    await page.getByText(/^Options/).click()
    await page.getByLabel('Replication factor').selectOption('Custom')
    for (const label of ['Minimum', 'Maximum']) {
      await page.getByLabel(label).clear()
      await page.keyboard.type(String(REPLICAS))
    }
    const file = { name: 'report.txt', mimeType: 'text/plain', buffer: Buffer.from(CONTENT) }
    await page.getByLabel('Choose files').setInputFiles(file)
    await see(`${REPLICAS} replicas`)
    const found = [...kubos].findLast(([, { repo }]) => repo.pins.has(cidOf(CONTENT)))
    if (found === undefined) throw new Error('no IPFS node has pinned the upload')
    ;[holder, holderKubo] = found
  })

  it('shows which peer a garbage collection waits for, cancels it, and runs it to the end', async () => {
    holderKubo.fail('repo/gc', { type: 'hang' }, 1)
    const collecting = (count: number) =>
      eventually(() => holderKubo.inFlight.get('repo/gc') === count, { timeoutMs: WAIT_MS })
    await open('tools')
    await collectGarbage()
    await collecting(1)
    await see(new RegExp(`Running on ${holder.name}\\. \\d+ of ${PEERS} peers finished`))
    await expectAccessible()
    await press('Cancel')
    await collecting(0)
    await collectGarbage()
    await see(new RegExp(`Removed \\d+ blocks?.* on ${PEERS} peers`))
    expect(holderKubo.repo.missing(cidOf(CONTENT))).toBeUndefined()
  })

  it('finds and repairs a corrupt block on one peer', async () => {
    holderKubo.repo.damage(cidOf(CONTENT))
    await press('Verify')
    await see(`1 of ${PEERS} peers had faults`)
    expect(await page.locator('.results li').first().textContent()).toMatch(new RegExp(`${holder.name}.*1 fault`, 's'))
    await pinnedEverywhere(own, cidOf(CONTENT), cluster.peers, WAIT_MS)
    await press('Verify')
    await see(`No fault was found on ${PEERS} peers`)
  })

  it('puts an unreachable peer first on the page of a pin, and finds it in the list of peers', async () => {
    await holder.kill()
    await open(`pins/${cidOf(CONTENT)}`)
    await see('This peer or its IPFS node is unreachable.')
    expect(await page.locator('.holder').count()).toBe(8)
    expect(await page.locator('.holder > a').first().textContent()).toBe(holder.name)
    await press(`Show all ${PEERS} peers`)
    await page
      .locator('.holder')
      .nth(PEERS - 1)
      .waitFor()
    await open('peers')
    await page.getByLabel('Search peers').pressSequentially('unreachable')
    await eventually(
      async () =>
        expect(await page.locator('.peer-list tbody tr').allInnerTexts()).toEqual([
          expect.stringContaining(holder.name),
        ]),
      { timeoutMs: WAIT_MS },
    )
  })

  it('fits a phone, where a tap selects a time in a chart', async () => {
    const histories = () => createClient({ host: own.restUrl }).metricHistory('freespace')
    const hasLines = async () =>
      (await histories()).every(({ peer, points }) => points.length > 1 || peer === holder.id)
    await eventually(hasLines, { timeoutMs: WAIT_MS })
    await page.setViewportSize({ width: 390, height: 844 })
    await open('')
    const chart = page.getByRole('slider', { name: 'Free space' })
    const selected = async () => Number(await chart.getAttribute('aria-valuenow'))
    const latest = await selected()
    await chart.tap({ position: { x: 70, y: 40 } })
    await eventually(async () => expect(await selected()).toBeLessThan(latest))
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(390)
    await expectAccessible()
  })

  it('throws no errors in the page', () => expect(errors).toEqual([]))
})
