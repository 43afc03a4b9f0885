import { eventually } from '@cluster/testkit'
import { expect } from 'vitest'
import { DESKTOP, PHONE, USER } from '../../src/dashboard-tab.ts'
import { showLargeCluster } from '../../src/large-cluster.ts'
import { it, PATIENT } from './stage.ts'

export function overviewSuite(): void {
  it('does not report a healthy cluster before replicas are counted', async ({ ui }) => {
    await ui.editOverview(({ replicas: _, ...uncounted }) => ({ ...uncounted, conditions: [] }))
    await ui.load('')
    await ui.see('Counting replicas…', 'not counted yet')
    expect(await ui.page.getByText('Cluster is healthy').count()).toBe(0)
  })

  it("shows a peer's advice without Markdown", async ({ ui }) => {
    const fix = 'Remove it with `ipfs-cluster-ctl peers rm`: see docs/operations/dead-machine.md.'
    const conditions = [{ name: 'ClusterPeerDown', severity: 'warning', summary: 'attic is unreachable', fix }]
    await ui.editOverview((real) => ({ ...real, conditions }))
    await ui.load('')
    await ui.see('Remove it with ipfs-cluster-ctl peers rm: see “Replace a dead machine” in the manual.')
    expect(await ui.page.locator('.health code').textContent()).toBe('ipfs-cluster-ctl peers rm')
  })

  it('charts storage, throughput and queue, below the tolerance, peers and events', async ({ ui, api, stage }) => {
    const { page } = ui
    await stage.addOn(stage.cluster.peers, 'counted by every peer')
    await eventually(async () => {
      const counted = (await api.metricHistory('pins_completed')).filter(
        // A line of rates needs three counts.
        ({ points }) => points.length > 2 && (points.at(-1)?.[1] ?? 0) > 0,
      )
      expect(counted).toHaveLength(3)
    }, PATIENT)
    await ui.load('')
    for (const name of ['Pin throughput', 'Queue length']) await page.getByRole('slider', { name }).waitFor()
    const freeSpace = page.getByRole('slider', { name: 'Free space' })
    expect(await freeSpace.getAttribute('aria-valuetext')).toMatch(/peer2 [\d.]+ [MGT]B/)
    const first = ['Failure tolerance', 'Peers', 'Peer events', 'Recent changes', 'Free space over time']
    expect((await page.locator('.panel h2').allTextContents()).slice(0, first.length)).toEqual(first)
    // A warning would take room. One about the pins of an earlier test ends with the next count of replicas.
    await ui.see('Cluster is healthy')
    expect((await page.getByRole('heading', { name: 'Peers', exact: true }).boundingBox())?.y).toBeLessThan(800)
  })

  it('keeps 100 peers readable, with chart values by pointer, key and tap', async ({ phone, peer, stage }) => {
    const { page } = phone
    phone.connect(peer.restUrl, stage.authorization).discardAfterTest()
    await showLargeCluster(page, (await (await phone.request('/overview')).json()) as { peers: [] })
    await page.setViewportSize(DESKTOP)
    await phone.load('')
    await phone.see(/will be full in \d+ days.*Showing the 6 of 100 peers/)
    expect(await page.locator('tbody tr').count()).toBe(10)
    const chart = page.getByRole('slider', { name: 'Pin throughput' })
    const legend = page.locator('.chart', { has: chart }).locator('figcaption')
    const selected = () => expect.poll(() => chart.getAttribute('aria-valuenow'))
    const latest = await legend.textContent()
    await chart.hover()
    await selected().toMatch(/^2\d\d$/)
    expect(await legend.textContent()).not.toBe(latest)
    await chart.press('Home')
    await chart.press('ArrowRight')
    await selected().toBe('1')

    await page.setViewportSize(PHONE)
    await chart.tap()
    await selected().toMatch(/^[12]\d\d$/)
    expect(await phone.button('Log out').count()).toBe(0)
    await phone.press('Menu')
    await phone.see(`Logged in as ${USER.user}`)
    await page.getByLabel('Theme').selectOption('dark')
    await phone.expectAccessible()
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(PHONE.width)
    await phone.follow(/^Show: .* is unreachable \(also /)
    await page.locator('.dots').waitFor()
    expect(await page.locator('tbody tr').count()).toBe(5)
    await phone.type('Search peers', 'draining')
    await page.getByRole('row').getByRole('link', { name: 'storage-amsterdam-50.example.org' }).waitFor()
    await phone.expectAccessible()
  })
}
