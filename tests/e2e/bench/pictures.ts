import { join } from 'node:path'
import { createClient } from '@cluster/rest-api/client'
import type { Browser, Page } from 'playwright-core'
import { openBrowser } from '../src/browser.ts'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'

/**
 * Regenerates the screenshots in docs/operations/dashboard.md, using real peers with sample content.
 * `node --conditions=@cluster/source tests/e2e/bench/pictures.ts`. Needs a build and Chromium.
 */

const FOLDER = join(import.meta.dirname, '../../../docs/operations/dashboard')
const KINDS = ['archive', 'dataset', 'photos', 'release', 'website', 'notes']
const NOBODY_HAS = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'
const ADMIN = { user: 'admin', password: 'example' }
const LOOKS = [
  { suffix: '', viewport: { width: 1280, height: 860 }, colorScheme: 'light' },
  { suffix: '-phone', viewport: { width: 390, height: 780 }, colorScheme: 'dark' },
] as const

async function startPeers(cluster: TestCluster): Promise<readonly Peer[]> {
  for (const name of ['amsterdam', 'helsinki', 'lisbon']) await cluster.addPeer({ name })
  for (const peer of cluster.peers)
    await peer.configure({
      'cluster.replication_factor_min': 2,
      'cluster.replication_factor_max': 2,
      // Publish metrics often, so that the charts show a curve within seconds.
      'informer.disk.metric_ttl': '4s',
      'informer.pinqueue.metric_ttl': '4s',
      'cluster.monitor_ping_interval': '3s',
    })
  await cluster.startFixed()
  return cluster.peers
}

/** Adds files of the given sizes, and returns the CID of the directory that wraps them. */
async function add(
  { restUrl }: Peer,
  query: string,
  files: Readonly<Record<string, number>>,
  token?: string,
): Promise<string> {
  const body = new FormData()
  for (const [name, size] of Object.entries(files)) body.append('file', new Blob([Buffer.alloc(size, name)]), name)
  const headers = token === undefined ? {} : { authorization: `Bearer ${token}` }
  const answer = await fetch(`${restUrl}/add?cid-version=1&wrap-with-directory=true&${query}`, {
    method: 'POST',
    body,
    headers,
  })
  const [last = ''] = (await answer.text()).trimEnd().split('\n').slice(-1)
  return String(JSON.parse(last).cid)
}

async function fill(peer: Peer): Promise<string> {
  for (let i = 0; i < 36; i++) {
    const name = `${KINDS[i % KINDS.length]}-${2020 + (i % 7)}`
    await add(peer, `name=${name}${i % 9 === 4 ? '&expire-in=72h' : ''}`, { [`${name}.tar`]: 20_000 * (i + 1) })
  }
  for (let day = 1; day <= 3; day++) await add(peer, 'name=documents&keep=7', { 'diary.txt': 90_000 * day })
  const site = { 'index.html': 4_200, 'about.html': 2_900, 'style.css': 1_800, 'photos/entrance.jpg': 310_000 }
  return add(peer, 'name=website%20of%20the%20library&meta-team=web&meta-release=2026.12', site)
}

const see = (text: string | RegExp) => (page: Page) => page.getByText(text).first().waitFor()

const press = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click()

/** Returns a function that takes a view's screenshot in every look. `authorization` logs in first. */
async function cameraOn(browser: Browser, { restUrl }: Peer, authorization?: string) {
  const pages = await Promise.all(LOOKS.map(async (look) => ({ look, page: await browser.newPage(look) })))
  if (authorization !== undefined)
    for (const { page } of pages) await page.request.post(`${restUrl}/login`, { headers: { authorization } })
  return async (name: string, place: string, ready: (page: Page) => Promise<unknown>) => {
    for (const { look, page } of pages) {
      await page.goto(`${restUrl}/ui/#/${place}`)
      await ready(page)
      await page.screenshot({ path: join(FOLDER, `${name}${look.suffix}.png`) })
    }
  }
}

/** Uses a cluster of its own, because accounts end anonymous access. */
async function photographAccounts(browser: Browser): Promise<void> {
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer({ name: 'amsterdam' })
  await peer.configure({ 'api.restapi.basic_auth_credentials': { [ADMIN.user]: ADMIN.password } })
  await cluster.startFixed()
  const api = createClient({ host: peer.restUrl, auth: ADMIN })
  await api.createAccount('archive')
  await api.createAccount('ci', { pins: 1_000, bytes: 50e9, rate: 20 })
  await api.createAccount('library', { pins: 20, bytes: 10e6, replication: 2 })
  const tokenOf = async (account: string, label: string, expiresAt?: number) =>
    (await api.createToken({ account, label, expiresAt, scopes: ['read', 'pin', 'unpin', 'add'] })).token
  const film = await add(peer, 'name=film', { 'film.webm': 12_000_000 }, await tokenOf('archive', 'scanner'))
  const token = await tokenOf('library', 'front desk', Date.now() + 100 * 86_400_000)
  for (const [i, kind] of KINDS.slice(1, 5).entries())
    await add(peer, `name=${kind}-2026`, { [`${kind}.tar`]: 650_000 * (i + 1) }, token)
  await createClient({ host: peer.restUrl, auth: ADMIN, account: 'library' }).pin(film, { name: 'film' })

  const asLibrary = await cameraOn(browser, peer, `Bearer ${token}`)
  await asLibrary('own-pins', 'pins', async (page) => {
    await page.locator('.failure').waitFor()
    await page.getByLabel('Status').filter({ hasText: 'Failed (1)' }).waitFor()
  })
  const asAdmin = await cameraOn(browser, peer, `Basic ${btoa(`${ADMIN.user}:${ADMIN.password}`)}`)
  await asAdmin('accounts', 'accounts', see('library'))
  await asAdmin('account', 'accounts/library', (page) => Promise.all([see('front desk')(page), see('film')(page)]))
}

async function photographCluster(browser: Browser): Promise<void> {
  await using cluster = await TestCluster.create()
  const [own, , last] = await startPeers(cluster)
  if (own === undefined || last === undefined) throw new Error('the cluster has too few peers')
  const site = await fill(own)
  const take = await cameraOn(browser, own)
  await take('overview', '', async (page) => {
    await see('Cluster is healthy')(page)
    await page.locator('.chart').first().waitFor({ timeout: 60_000 })
  })
  await take('pins', 'pins', async (page) => {
    await press(page, '3 versions of documents')
    await page.locator('.is-version ~ .replicas .badge').nth(2).waitFor()
  })
  await take('pin', `pins/${site}`, see('index.html'))
  const api = createClient({ host: own.restUrl })
  for (const kind of KINDS.slice(0, 3)) await api.unpin(await add(own, `name=${kind}-draft`, { [kind]: 1_000 }))
  await take('history', 'history', (page) => page.getByRole('button', { name: /Undo/ }).first().waitFor())
  // Create the unavailable pin only after the overview screenshot, which would otherwise report it as a problem.
  await fetch(`${own.restUrl}/pins/${NOBODY_HAS}?name=film`, { method: 'POST' })
  await take('stuck', `pins/${NOBODY_HAS}`, async (page) => {
    await page
      .getByText(/seems to have|not searched|no router/i)
      .first()
      .waitFor({ timeout: 90_000 })
  })
  await take('add', 'add', async (page) => {
    const photo = (name: string, size: number) => ({ name, mimeType: 'image/jpeg', buffer: Buffer.alloc(size, name) })
    await page
      .getByLabel('Choose files')
      .setInputFiles([photo('entrance.jpg', 1_500_000), photo('shelves.jpg', 1_200_000)])
    await see('Added')(page)
    await page
      .getByText(/^Pinned$/)
      .nth(1)
      .waitFor()
  })
  await take('peers', 'peers', see('All peers can reach each other.'))
  await take('invite', 'peers', async (page) => {
    await press(page, 'Add a peer')
    await page.getByLabel('Addresses').fill('/dns4/amsterdam.example.org/tcp/9096')
    await press(page, 'Create invitation')
    await see('init --join')(page)
  })
  await take('peer', `peers/${last.id}`, see('Safe to wipe its disk'))
  await last.kill()
  await take('attention', '', (page) => page.locator('.health').getByText('pins are under-replicated').waitFor())
  await take('tools', 'tools', async (page) => {
    for (const name of ['Download backup', 'Verify']) await press(page, name)
    for (const text of ['The backup is complete', 'could not be fully checked']) await see(text)(page)
  })
}

const browser = await openBrowser()
try {
  await photographAccounts(browser)
  await photographCluster(browser)
} finally {
  await browser.close()
}
