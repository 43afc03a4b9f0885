import { TrackerStatus } from '@cluster/interface'
import { createClient, type RestClient } from '@cluster/rest-api/client'
import { eventually } from '@cluster/testkit'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { violationsOn } from '../../src/accessibility.ts'
import { NEEDS_CHROMIUM, openBrowser } from '../../src/browser.ts'
import { TestCluster } from '../../src/cluster.ts'
import { showLargeCluster } from '../../src/large-cluster.ts'
import type { Peer } from '../../src/peer.ts'

const USER = { user: 'alice', password: 'correct horse' }
const AUTH = { authorization: `Basic ${btoa(`${USER.user}:${USER.password}`)}` }
const PINS = 12

describe("the dashboard's cluster views", NEEDS_CHROMIUM, () => {
  let cluster: TestCluster
  let browser: Browser
  let page: Page
  let own: Peer
  let api: RestClient
  const errors: string[] = []

  const open = (path: string, peer = own) => page.goto(`${peer.restUrl}/ui/#/${path}`)
  const see = (text: string | RegExp) => page.getByText(text).first().waitFor()
  const press = (name: string) => page.getByRole('button', { name, exact: true }).last().click()
  const confirm = (name: string) => page.getByRole('dialog').getByRole('button', { name, exact: true }).click()
  const type = async (label: string, text: string) => {
    await page.getByLabel(label).clear()
    await page.keyboard.type(text)
  }
  const copied = async (button: string) => {
    await press(button)
    return page.evaluate<string>('navigator.clipboard.readText()')
  }
  const headings = () => page.locator('.panel h2').allTextContents()
  const expectAccessible = async () => expect(await violationsOn(page)).toEqual([])
  const add = async (peer: Peer, content: string, query = '') => {
    const body = new FormData()
    body.append('file', new Blob([content]), 'file')
    const response = await fetch(`${peer.restUrl}/add?${query}`, { method: 'POST', headers: AUTH, body })
    expect(response.status).toBe(200)
    return ((await response.json()) as { cid: string }).cid
  }
  const collectGarbage = async () => {
    await press('Collect garbage')
    await confirm('Collect garbage')
  }

  beforeAll(async () => {
    cluster = await TestCluster.create()
    const peers = await cluster.addPeers(3)
    for (const peer of peers)
      await peer.configure({
        'api.restapi.basic_auth_credentials': { [USER.user]: USER.password },
        'cluster.monitor_ping_interval': '2s',
        'informer.disk.metric_ttl': '6s',
        'informer.pinqueue.metric_ttl': '6s',
      })
    own = peers[0] as Peer
    ;[, browser] = await Promise.all([cluster.startFixed(), openBrowser()])
    api = createClient({ host: own.restUrl, auth: USER })
    page = await browser.newPage({
      viewport: { width: 1280, height: 900 },
      permissions: ['clipboard-read', 'clipboard-write'],
    })
    page.setDefaultTimeout(20_000)
    page.on('pageerror', (err) => errors.push(err.message))
    await page.request.post(`${own.restUrl}/login`, { headers: AUTH })
    await eventually(async () => expect(await api.metrics('freespace')).toHaveLength(3))
    for (let i = 0; i < PINS; i++) await add(own, `pin ${i}`, `replication=1&user-allocations=${own.id}`)
  })

  afterAll(async () => {
    await browser?.close()
    await cluster?.[Symbol.asyncDispose]()
  })

  it("shows a peer's IPFS ID and pin count, and starts and ends its maintenance", async () => {
    await open(`peers/${own.id}`)
    expect(await copied('Copy IPFS ID')).toBe((await api.id()).ipfs.id)
    await page.locator('dt:text("Allocated pins") + dd', { hasText: String(PINS) }).waitFor()
    await press('Start maintenance')
    await type('Duration', 'soon')
    await page.keyboard.press('Enter')
    await page.getByRole('dialog').getByRole('alert').waitFor()
    await type('Duration', '45m')
    await page.keyboard.press('Enter')
    await see('This peer is in maintenance until')
    const [state] = await Array.fromAsync(api.adminStates())
    expect(((state?.maintenanceUntil ?? 0) - Date.now()) / 60_000).toBeCloseTo(45, -0.5)
    await expectAccessible()
    await press('End maintenance')
    await page.getByRole('button', { name: 'Start maintenance' }).waitFor()
    expect(await Array.fromAsync(api.adminStates())).toEqual([])
  })

  it('downloads a backup that ctl accepts, and saves no truncated one', async () => {
    await open('tools')
    const files: Promise<string>[] = []
    page.on('download', (download) => files.push(download.path()))
    const whole = await (await fetch(`${own.restUrl}/backup`, { headers: AUTH })).text()
    const body = whole.slice(0, whole.indexOf('{"backup"'))
    await page.route('**/backup', (route) => route.fulfill({ body }), { times: 1 })
    await press('Download backup')
    await see('The backup failed, and no file was saved.')
    await Promise.all([page.waitForEvent('download'), press('Download backup')])
    await see(`The backup is complete: ${PINS} pins`)
    expect(files).toHaveLength(1)
    await own.ctlOk(
      '--force-http',
      '--basic-auth',
      `${USER.user}:${USER.password}`,
      'restore',
      '--dry-run',
      String(await files[0]),
    )
  })

  it('verifies, and collects garbage', async () => {
    const { cid } = await api.unpin(await add(own, 'garbage', `replication=1&user-allocations=${own.id}`))
    await eventually(async () =>
      expect((await api.status(cid)).peerMap.get(own.id)?.status).toBe(TrackerStatus.unpinned),
    )
    await page.getByLabel('Read every block').check()
    await Promise.all([page.waitForRequest(/verify\?full=true/), press('Verify')])
    await see('No fault was found on 3 peers.')
    await see(`${PINS} pins, ${PINS} blocks read`)
    await collectGarbage()
    await see(/Removed [1-9]\d* blocks? \([\d.]+ k?B freed\) on 3 peers/)
  })

  it('does not take a truncated garbage collection for a complete one', async () => {
    const whole = await (await fetch(`${own.restUrl}/gc`, { method: 'POST', headers: AUTH })).text()
    const body = `${whole.split('\n').slice(0, 2).join('\n')}\n`
    await page.route('**/gc', (route) => route.fulfill({ body }), { times: 1 })
    await collectGarbage()
    await see('The garbage collection did not finish.')
  })

  it('plans a rebalance, stops one that was started elsewhere, and runs one', async () => {
    for await (const { moved } of api.rebalance({ perSecond: 1 })) if (moved > 0) break
    await press('Show plan')
    await see(/pins will move/)
    await Promise.all([page.waitForRequest((request) => request.method() === 'DELETE'), press('Stop rebalance')])
    await see('Stopped.')
    await press('Show plan')
    await press('Start rebalance')
    await see(/The rebalance has finished: [1-9]/)
    expect(await Array.fromAsync(api.rebalance({ isDryRun: true }))).toMatchObject([{ left: 0 }])
    await expectAccessible()
  })

  it('invites a peer after asking for the password again, and revokes the invitation', async () => {
    await open('peers')
    await press('Add a peer')
    await type('Number of peers', '2')
    await type('Password', 'wrong')
    await page.keyboard.press('Enter')
    await see('Wrong username or password.')
    await expectAccessible()
    await type('Password', USER.password)
    await page.keyboard.press('Enter')
    expect(await copied('Copy command')).toMatch(/^ipfs-cluster-service init --join \S+$/)
    await confirm('Close')
    await see('used 0 of 2')
    await press('Revoke')
    await see('1 earlier invitation')
    expect(await page.getByText(/^Revoked$/).isVisible()).toBe(false)
    expect(await headings()).toEqual(['Peers', 'Connectivity', 'Invitations'])
    await page.getByText('1 earlier invitation').click()
    await see(/^Revoked$/)
    expect((await api.invitations()).invitations).toMatchObject([{ state: 'revoked', uses: 2 }])
  })

  it('names and finds the roles as `peers ls` does', async () => {
    await open('peers?search=voter')
    const roles = page.locator('.peer-list [data-label=Role] .badge')
    await roles.first().waitFor()
    expect(await roles.allTextContents()).toEqual(['Voter', 'Voter'])
  })

  it('shows the room for content that every peer stores, not the sum of the free space', async () => {
    await open('')
    const shown = await page.getByText(/^[\d.]+ GB more fits/).textContent()
    const { usableBytes, peers } = await api.overview()
    for (const { freeBytes = 0n } of peers) expect(usableBytes).toBeLessThan(freeBytes)
    expect(Number(shown?.split(' ')[0])).toBeCloseTo(Number(usableBytes) / 1e9, -1)
  })

  it('charts storage, throughput and queue, and counts the completed pins of every peer', async () => {
    await open('')
    for (const name of ['Pin throughput', 'Queue length']) await page.getByRole('slider', { name }).waitFor()
    expect(await page.getByRole('slider', { name: 'Free space' }).getAttribute('aria-valuetext')).toMatch(
      /peer2 [\d.]+ [MGT]B/,
    )
    await eventually(async () => {
      const counts = (await api.metricHistory('pins_completed')).map(({ points }) => points.at(-1)?.[1] ?? 0)
      expect(counts.filter((count) => count > 0)).toHaveLength(3)
    })
  })

  it('shows the failure tolerance and the peers on the first screen, and events before the charts', async () => {
    const first = ['Failure tolerance', 'Peers', 'Peer events', 'Recent changes', 'Free space over time']
    expect((await headings()).slice(0, first.length)).toEqual(first)
    expect((await page.getByRole('heading', { name: 'Peers', exact: true }).boundingBox())?.y).toBeLessThan(800)
  })

  it('keeps 100 peers readable, with chart values by pointer and keyboard, also on a phone', async () => {
    await showLargeCluster(page, await (await page.request.get(`${own.restUrl}/overview`)).json())
    await page.reload()
    await see(/will be full in \d+ days.*Showing the 6 of 100 peers/)
    expect(await page.locator('tbody tr').count()).toBe(10)
    const chart = page.getByRole('slider', { name: 'Pin throughput' })
    const legend = page.locator('.chart', { has: chart }).locator('figcaption')
    const expectAt = (index: RegExp) =>
      eventually(async () => expect(await chart.getAttribute('aria-valuenow')).toMatch(index))
    const latest = await legend.textContent()
    await chart.hover()
    await expectAt(/^2\d\d$/)
    expect(await legend.textContent()).not.toBe(latest)
    await chart.press('Home')
    await chart.press('ArrowRight')
    await expectAt(/^1$/)
    await page.setViewportSize({ width: 390, height: 844 })
    expect(await page.getByRole('button', { name: 'Log out' }).count()).toBe(0)
    await press('Menu')
    await see('Logged in as alice')
    await page.getByLabel('Theme').selectOption('dark')
    await expectAccessible()
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(390)
    await page.getByRole('link', { name: /^Show: .* is unreachable \(also / }).click()
    await page.locator('.dots').waitFor()
    expect(await page.locator('tbody tr').count()).toBe(5)
    await type('Search peers', 'draining')
    await page.getByRole('row').getByRole('link', { name: 'storage-amsterdam-50.example.org' }).waitFor()
    await expectAccessible()
    await page.unrouteAll({ behavior: 'wait' })
    await page.setViewportSize({ width: 1280, height: 900 })
  })

  it('shows an unreachable peer in amber, and reports its failure in each tool', async () => {
    const cid = await add(own, 'on all peers', 'replication=3')
    await eventually(async () => expect((await api.status(cid)).replicas?.confirmed).toBe(3))
    // Spare the leader, since an election would make the other peers fail as well.
    const { leader } = await api.ready()
    const other = cluster.peers.find((peer) => peer !== own && peer.id !== leader) as Peer
    await other.kill()
    await open('')
    await page.reload()
    await page
      .getByRole('row')
      .filter({ hasText: other.name })
      .locator('.badge.warn', { hasText: 'Unreachable' })
      .waitFor()
    await open('tools')
    await press('Verify')
    await see(/1 of 3 peers had faults or could not be fully checked\. \d+ pins? (is|are) under-replicated/)
    await collectGarbage()
    // The other peers may refuse too, since they can have the last reachable blocks of a pin that was moved.
    await see(/It failed on \d peers?\./)
    expect(
      await page.locator('.results li', { hasText: other.name }).getByText('Failed', { exact: true }).count(),
    ).toBe(2)
    await expectAccessible()
  })

  it('works in crdt mode, which has no invitations and no removal', async () => {
    await using crdt = await TestCluster.create()
    const peer = await crdt.addPeer({ consensus: 'crdt' })
    peer.start()
    await peer.ready()
    await add(peer, 'in crdt mode')
    await open('peers', peer)
    await see(/^Synced$/)
    await press('Add a peer')
    await see('A crdt cluster has no invitations.')
    await see('init --consensus crdt --ipfs embedded --custom-secret')
    await expectAccessible()
    await open(`peers/${peer.id}`, peer)
    await see('CRDT DAG')
    expect(await page.getByRole('button', { name: 'Remove' }).count()).toBe(0)
    await press('Start maintenance')
    await confirm('Start maintenance')
    await see('This peer is in maintenance until')
    await open('tools', peer)
    await press('Download backup')
    await press('Verify')
    await press('Show plan')
    for (const text of ['The backup is complete: 1 pin', 'No fault was found on 1 peer', 'Nothing to move.'])
      await see(text)
    await collectGarbage()
    await see(/Removed \d+ blocks? \(.+\) on 1 peer/)
  })

  it('throws no errors in the page', () => expect(errors).toEqual([]))
})
