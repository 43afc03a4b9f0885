import { expect, onTestFinished } from 'vitest'
import { DashboardTab } from '../../src/dashboard-tab.ts'
import type { Peer } from '../../src/peer.ts'
import { it, PATIENT, type Stage } from './stage.ts'
import { followerOf } from './three-peers.ts'

/**
 * Opens the dashboard of a peer, while the browser can reach no other. So the page stays for as long as the test looks
 * at it. Returns a function that lifts the block, and waits for the failover.
 */
async function visitIsolated(ui: DashboardTab, stage: Stage, peer: Peer, path: string) {
  const isElsewhere = ({ origin }: URL) => origin !== peer.restUrl
  ui.connect(peer.restUrl, stage.authorization).discardAfterTest()
  await ui.page.route(isElsewhere, (route) => route.abort())
  await ui.load(path)
  await ui.see(`Served by ${peer.name}`)
  return async () => {
    await ui.page.unroute(isElsewhere)
    await ui.page.waitForURL((url) => isElsewhere(url) && url.hash === `#/${path}`)
  }
}

export function failoverSuite(): void {
  it('leaves a removed peer that keeps running, and knows no other', async ({ ui, peer, stage }) => {
    const failOver = await visitIsolated(ui, stage, peer, '')
    await ui.see('Failure tolerance')
    const answer = async (path: string, changes: object) => {
      const real = (await (await ui.request(path)).json()) as object
      await ui.page.route(`${peer.restUrl}${path}`, (route) => route.fulfill({ json: { ...real, ...changes } }))
    }
    await answer('/health/ready', { role: 'outsider', ready: false })
    await answer('/overview', { peers: [] })
    await ui.see('This peer is no longer a member of the cluster.')
    await failOver()
  })

  it('withdraws its verdict when its peer freezes, and switches to another', async ({ ui, stage }) => {
    const frozen = await followerOf(stage)
    const failOver = await visitIsolated(ui, stage, frozen, '')
    await ui.see(/Cluster is healthy|needs? attention/)
    onTestFinished(() => frozen.signal('SIGCONT'))
    frozen.signal('SIGSTOP')
    await ui.see(/This peer is unreachable.*What you see is from \d\d:\d\d/)
    expect(await ui.page.locator('.health h2').textContent()).toBe('The health of the cluster is unknown')
    await failOver()
  })

  it('stays with a dead peer while a dialog is open, and otherwise fails over', async ({ browser, peer, stage }) => {
    const dying = await followerOf(stage)
    await using ui = (await DashboardTab.create(browser)).connect(dying.restUrl, stage.authorization)
    const { page } = ui
    await page.clock.install()
    await ui.load('peers')
    await ui.press('Add a peer')
    await ui.type('Number of peers', '7')
    await dying.kill()
    await page.clock.runFor(10_000)
    await ui.see('This peer is unreachable.')
    await page.locator('.banner a', { hasText: peer.name }).waitFor()
    // This is longer than the delay of a failover.
    await page.clock.runFor(10_000)
    dying.start()
    await dying.ready(PATIENT.timeoutMs)
    // The restart has ended the session.
    await ui.logIn()
    for (const text of ['This cluster requires authentication.', 'This peer is unreachable.'])
      await page.getByText(text).waitFor({ state: 'detached' })
    expect(await page.getByLabel('Number of peers').inputValue()).toBe('7')
    await ui.confirm('Close')

    await dying.kill()
    // The dashboard fails over to whichever other peer responds first.
    await page.waitForURL(({ origin, hash }) => origin !== dying.restUrl && hash === '#/peers')
    await ui.logIn()
    await ui.see(/Served by peer\d/, `${dying.name} did not report its connections.`)
    await ui.expectAccessible()
  })
}
