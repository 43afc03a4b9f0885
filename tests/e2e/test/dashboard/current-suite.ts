import { createClient, type RestClient, startSharing } from '@cluster/rest-api/client'
import { eventually, SeededRandom } from '@cluster/testkit'
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { NEEDS_CHROMIUM, openBrowser } from '../../src/browser.ts'
import { TestCluster } from '../../src/cluster.ts'
import { expectTidy, USER, visit, WITH_USER } from '../../src/dashboard-visit.ts'
import { enableGateway } from '../../src/gateway.ts'
import type { Peer } from '../../src/peer.ts'
import { flipBit } from '../../src/stored-blocks.ts'

describe('the dashboard shows only what is current', NEEDS_CHROMIUM, () => {
  let cluster: TestCluster
  let browser: Browser
  let own: Peer
  let other: Peer
  let api: RestClient

  const enter = async (path: string, peer = own) => {
    const view = await visit(browser, `${peer.restUrl}/ui/#/${path}`)
    await view.logIn()
    return view
  }
  /** Adds a pin of one block, and waits for its replicas. */
  const add = async (name: string, ...holders: readonly Peer[]): Promise<string> => {
    const body = new FormData()
    body.append('file', new Blob([`content of ${name}`]), name)
    const query = `name=${name}&replication=${holders.length}&user-allocations=${holders.map(({ id }) => id)}`
    const headers = { authorization: `Basic ${btoa(`${USER.user}:${USER.password}`)}` }
    const response = await fetch(`${own.restUrl}/add?${query}`, { method: 'POST', headers, body })
    const { cid } = (await response.json()) as { cid: string }
    await eventually(async () => expect((await api.status(cid)).replicas?.confirmed).toBe(holders.length))
    return cid
  }

  beforeAll(async () => {
    cluster = await TestCluster.create()
    ;[own, other] = (await cluster.addPeers(3)) as [Peer, Peer]
    for (const peer of cluster.peers) await peer.configure(WITH_USER)
    await enableGateway(own, { serve: 'published', domains: [] })
    ;[, browser] = await Promise.all([cluster.startFixed(), openBrowser()])
    api = createClient({ host: own.restUrl, auth: USER })
    await eventually(async () => expect(await api.metrics('freespace')).toHaveLength(3))
  })

  afterAll(async () => {
    await browser?.close()
    await cluster?.[Symbol.asyncDispose]()
  })

  it("follows a peer's pins and its drain, and warns before the only holder is stopped", async () => {
    const { page, press } = await enter(`peers/${other.id}`)
    const fact = (name: string, text: RegExp) => page.locator(`dt:text("${name}") + dd`, { hasText: text }).waitFor()
    await fact('Safe to wipe its disk', /^Yes$/)
    for (const name of ['first', 'second']) await add(name, other)
    await fact('Allocated pins', /^2$/)
    await fact('Safe to wipe its disk', /^No2 pins.*drain the peer first/)
    await press('Start maintenance')
    await page.locator('dialog .plan.bad', { hasText: '2 pins would be unavailable' }).waitFor()
    await expectTidy(page, 'maintenance')
    await press('Cancel')
    await Array.fromAsync(api.peerDrain(other.id))
    await fact('Allocated pins', /^0$/)
    await fact('Safe to wipe its disk', /^Yes$/)
    await api.peerUndrain(other.id)
  })

  it('shows what blocks a drain or a removal in red, and the error in the dialog', async () => {
    const cid = await add('everywhere', ...cluster.peers)
    onTestFinished(async () => void (await api.unpin(cid)))
    const { page, press } = await enter(`peers/${other.id}`)
    for (const action of ['Drain', 'Remove']) {
      await press(action)
      await page.locator('dialog .plan.bad', { hasText: 'No other peer can take 1 pin' }).waitFor()
      await page.getByRole('dialog').getByRole('button', { name: action }).click()
      await page.getByRole('dialog').getByRole('alert').waitFor()
      expect(await page.locator('.notice').count()).toBe(0)
      await expectTidy(page, action)
      await page.keyboard.press('Escape')
    }
  })

  it('lists a link as soon as it is shared elsewhere, and until its pin is removed', async () => {
    const cid = await add('shared', own)
    const { page, see } = await enter('public')
    await see('Nothing is shared.')
    await startSharing(api, cid, {})
    const url = await page.locator('.public-url').getAttribute('href')
    expect(await (await fetch(url ?? '')).text()).toBe('content of shared')
    await api.unpin(cid)
    await see('Nothing is shared.')
  })

  it('promises a repair only of a pin that has another replica', async () => {
    const [only, twice] = [await add('only', other), await add('twice', own, other)]
    for (const cid of [only, twice]) await flipBit({ peer: other }, cid, new SeededRandom(1))
    const { page, press, open, see } = await enter('tools')
    await press('Verify')
    await see(/^only: .*is corrupt.*add the content again/)
    expect(await page.getByText(/^only: .*being repaired/).count()).toBe(0)
    await expectTidy(page, 'verify')
    await eventually(async () => expect((await api.status(twice)).replicas?.confirmed).toBe(2))
    await open('')
    await see('All peers are up, but none has an intact replica')
    await api.unpin(only)
  })

  it('leaves a removed peer that keeps running, and knows no other', async () => {
    const { page, see } = await enter('')
    await see(/Cluster is healthy|needs? attention/)
    const answer = async (path: string, changes: object) => {
      const real = await (await page.request.get(`${own.restUrl}${path}`)).json()
      await page.route(`${own.restUrl}${path}`, (route) => route.fulfill({ json: { ...real, ...changes } }))
    }
    await answer('/health/ready', { role: 'outsider', ready: false })
    await answer('/overview', { peers: [] })
    await see('This peer is no longer a member of the cluster.')
    await page.waitForURL(({ origin }) => origin !== own.restUrl)
  })

  it('withdraws its verdict when its peer freezes, and switches to another', async () => {
    const { page, see } = await enter('')
    await see(/Cluster is healthy|needs? attention/)
    onTestFinished(() => own.signal('SIGCONT'))
    own.signal('SIGSTOP')
    await see(/This peer is unreachable.*What you see is from \d\d:\d\d/)
    expect(await page.locator('.health h2').textContent()).toBe('The health of the cluster is unknown')
    await page.waitForURL(({ origin }) => origin !== own.restUrl)
  })

  it('switches to another peer after removing its own', async () => {
    await eventually(async () =>
      expect((await api.overview()).peers.filter(({ status }) => status?.ready)).toHaveLength(3),
    )
    const { page, press, see } = await enter(`peers/${other.id}`, other)
    await press('Remove')
    await page.getByRole('dialog').getByRole('button', { name: 'Remove' }).click()
    await see(/This peer is (no longer a member|unreachable)/)
    await page.locator('.banner a', { hasText: own.name }).waitFor()
    await expectTidy(page, 'removed')
    await page.keyboard.press('Escape')
    await page.waitForURL(({ origin, hash }) => origin !== other.restUrl && hash === `#/peers/${other.id}`)
  })
})
