import { cpus, setPriority } from 'node:os'
import { createClient } from '@cluster/rest-api/client'
import { eventually, FakeKubo } from '@cluster/testkit'
import { afterAll, beforeEach, expect } from 'vitest'
import type { TestCluster } from '../../src/cluster.ts'
import { textFile } from '../../src/dashboard-tab.ts'
import type { Peer } from '../../src/peer.ts'
import { cidOf, pinnedEverywhere } from '../../src/pins.ts'
import { quickInit } from '../../src/quick-init.ts'
import { it, PATIENT, type Stage, useCluster } from './stage.ts'

/**
 * The map and the lists of peers change their layout from nine peers on. For 100 peers, see
 * docs/internals/testing.md#long-runs.
 */
const PEERS = Number(process.env.DASHBOARD_PEERS ?? 9)
const FILLS_MACHINE = PEERS > 30
const WAIT_MS = Math.max(PATIENT.timeoutMs, 4_000 * PEERS)
const LONG = { ...PATIENT, timeoutMs: WAIT_MS }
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

/** Waits until the CPUs have been idle for 300 ms in total. A join or a write makes work for every peer. */
async function machineIsFree(): Promise<void> {
  if (!FILLS_MACHINE) return
  const idleMs = () => cpus().reduce((sum, { times }) => sum + times.idle, 0)
  const before = idleMs()
  await eventually(() => idleMs() - before > 300 * cpus().length, { timeoutMs: 3 * WAIT_MS })
}

/** Starts the peers one after the other, each with a fake Kubo, which it adds to `kubos`. */
async function startPeers(cluster: TestCluster, kubos: Map<Peer, FakeKubo>): Promise<void> {
  for (let i = 0; i < PEERS; i++) {
    const kubo = await FakeKubo.start()
    const name = `storage-${CITIES[i % CITIES.length]}-${i}`
    const [peer] = (await cluster.newPeers(1, { name, ipfs: { kubo: kubo.api } })) as [Peer]
    kubos.set(peer, kubo)
    await quickInit(peer)
    if (FILLS_MACHINE) await peer.configure(SLOWER)
  }
  const [first, ...others] = cluster.peers as [Peer, ...Peer[]]
  first.start()
  await first.ready(WAIT_MS)
  for (const peer of others) {
    peer.start({ args: ['--bootstrap', first.address] })
    await peer.ready(WAIT_MS)
    await machineIsFree()
    // The leader, the fake IPFS nodes and the browser work for all peers, so they need more than an equal share.
    if (FILLS_MACHINE && peer.pid !== undefined) setPriority(peer.pid, 15)
  }
  const api = createClient({ host: first.restUrl })
  await eventually(async () => expect(await api.metrics('freespace')).toHaveLength(PEERS), LONG)
}

export function largeSuite(): void {
  const kubos = new Map<Peer, FakeKubo>()
  const options = { timeout: 3 * WAIT_MS }
  afterAll(() => Promise.all(kubos.values().map((kubo) => kubo[Symbol.asyncDispose]())))
  useCluster((cluster) => startPeers(cluster, kubos), { hasLogin: false, timeoutMs: 5 * WAIT_MS })
  it.beforeEach(({ ui }) => ui.page.setDefaultTimeout(WAIT_MS))
  beforeEach(machineIsFree, 3 * WAIT_MS)

  /** Adds a pin, and returns it with the last of its holders, which does not serve the dashboard. */
  const replicate = async ({ add, peer, cluster }: Stage, text: string) => {
    const cid = await add(text, { replicationFactorMin: REPLICAS, replicationFactorMax: REPLICAS })
    await pinnedEverywhere(peer, cid, cluster.peers, WAIT_MS)
    const [holder, kubo] = [...kubos].findLast(([, { repo }]) => repo.pins.has(cid)) as [Peer, FakeKubo]
    return { cid, holder, kubo }
  }

  it('lists up to ten peers in the overview, and maps all of them', options, async ({ ui }) => {
    await ui.open('')
    await ui.see('Cluster is healthy')
    expect(await ui.page.locator('tbody tr').count()).toBe(Math.min(PEERS, 10))
    await ui.open('peers')
    await ui.see('All peers can reach each other.')
    expect(await ui.page.locator('.dots a').count()).toBe(PEERS)
    await ui.expectAccessible()
  })

  it(
    'shows the room for content that every peer stores, not the sum of the free space',
    options,
    async ({ ui, api }) => {
      await ui.open('')
      const shown = await ui.page.getByText(/^[\d.]+ GB more fits/).textContent()
      const { usableBytes, peers } = await api.overview()
      for (const { freeBytes = 0n } of peers) expect(usableBytes).toBeLessThanOrEqual(freeBytes)
      expect(Number(shown?.split(' ')[0])).toBeCloseTo(Number(usableBytes) / 1e9, 0)
    },
  )

  it('uploads, and counts the replicas', options, async ({ ui }) => {
    await ui.openUploadForm()
    await ui.page.getByText(/^Options/).click()
    await ui.page.getByLabel('Replication factor').selectOption('Custom')
    for (const label of ['Minimum', 'Maximum']) await ui.type(label, String(REPLICAS))
    await ui.upload(textFile('report.txt'))
    await ui.see(`${REPLICAS} replicas`)
    expect([...kubos.values()].filter(({ repo }) => repo.pins.has(cidOf('report.txt')))).toHaveLength(REPLICAS)
  })

  it('shows which peer a collection waits for, cancels it, and runs it to the end', options, async ({ ui, stage }) => {
    const { cid, holder, kubo } = await replicate(stage, 'survives a collection')
    kubo.fail('repo/gc', { type: 'hang' }, 1)
    const collecting = (count: number) => eventually(() => kubo.inFlight.get('repo/gc') === count, LONG)
    await ui.open('tools')
    await ui.pressAndConfirm('Collect garbage')
    await collecting(1)
    await ui.see(new RegExp(`Running on ${holder.name}\\. \\d+ of ${PEERS} peers finished`))
    await ui.expectAccessible()
    await ui.press('Cancel')
    await collecting(0)
    await ui.pressAndConfirm('Collect garbage')
    await ui.see(new RegExp(`Removed \\d+ blocks?.* on ${PEERS} peers`))
    expect(kubo.repo.missing(cid)).toBeUndefined()
  })

  it('finds and repairs a corrupt block on one peer', options, async ({ ui, peer, stage }) => {
    const { cid, holder, kubo } = await replicate(stage, 'gets corrupted')
    kubo.repo.damage(cid)
    await ui.open('tools')
    await ui.press('Verify')
    await ui.see(`1 of ${PEERS} peers had faults`)
    const first = ui.page.locator('.results li', { hasText: /\d+ pins?,/ }).first()
    expect(await first.textContent()).toMatch(new RegExp(`${holder.name}.*1 fault`, 's'))
    await pinnedEverywhere(peer, cid, stage.cluster.peers, WAIT_MS)
    await ui.press('Verify')
    await ui.see(`No fault was found on ${PEERS} peers`)
  })

  // The peer stays dead, so this test comes last.
  it(
    'puts an unreachable peer first among the holders, and finds it among the peers',
    options,
    async ({ ui, stage }) => {
      const { page } = ui
      const { cid, holder } = await replicate(stage, 'loses a holder')
      await holder.kill()
      await ui.open(`pins/${cid}`)
      await ui.see('This peer or its IPFS node is unreachable.')
      expect(await page.locator('.holder').count()).toBe(8)
      expect(await page.locator('.holder > a').first().textContent()).toBe(holder.name)
      await ui.press(`Show all ${PEERS} peers`)
      await page
        .locator('.holder')
        .nth(PEERS - 1)
        .waitFor()
      await ui.open('peers?search=unreachable')
      await expect
        .poll(() => page.locator('.peer-list tbody tr').allInnerTexts(), { timeout: WAIT_MS })
        .toEqual([expect.stringContaining(holder.name)])
      await ui.expectTidy('many-peers')
    },
  )
}
