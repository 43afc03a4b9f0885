import { join } from 'node:path'
import type { Browser, Page } from 'playwright-core'
import { openBrowser } from '../src/browser.ts'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'

/**
 * Regenerates the screenshots in docs/operations/dashboard.md, using three peers with sample content.
 * `node --conditions=@cluster/source tests/e2e/bench/pictures.ts`. Needs a build and Chromium.
 */

const FOLDER = join(import.meta.dirname, '../../../docs/operations/dashboard')
const KINDS = ['archive', 'dataset', 'photos', 'release', 'website', 'notes']
const NOBODY_HAS = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'
const LOOKS = [
  { suffix: '', viewport: { width: 1280, height: 860 }, colorScheme: 'light' },
  { suffix: '-phone', viewport: { width: 390, height: 780 }, colorScheme: 'dark' },
] as const

async function startPeers(cluster: TestCluster): Promise<readonly Peer[]> {
  for (const name of ['amsterdam', 'helsinki', 'lisbon']) await cluster.addPeer({ name })
  for (const peer of cluster.peers)
    await peer.configure({
      ...{ 'cluster.replication_factor_min': 2, 'cluster.replication_factor_max': 2 },
      // Publish disk metrics often, so that the chart shows a curve within seconds.
      'informer.disk.metric_ttl': '10s',
    })
  await cluster.startFixed()
  return cluster.peers
}

/** Adds files of the given sizes, and returns the CID of the directory that wraps them. */
async function add({ restUrl }: Peer, query: string, files: Readonly<Record<string, number>>): Promise<string> {
  const body = new FormData()
  for (const [name, size] of Object.entries(files)) body.append('file', new Blob([Buffer.alloc(size, name)]), name)
  const answer = await fetch(`${restUrl}/add?cid-version=1&wrap-with-directory=true&${query}`, { method: 'POST', body })
  const [last = ''] = (await answer.text()).trimEnd().split('\n').slice(-1)
  return String(JSON.parse(last).cid)
}

async function fill(peer: Peer): Promise<string> {
  for (let i = 0; i < 36; i++) {
    const name = `${KINDS[i % KINDS.length]}-${2020 + (i % 7)}`
    await add(peer, `name=${name}${i % 9 === 4 ? '&expire-in=72h' : ''}`, { [`${name}.tar`]: 20_000 * (i + 1) })
  }
  const site = { 'index.html': 4_200, 'about.html': 2_900, 'style.css': 1_800, 'photos/entrance.jpg': 310_000 }
  return add(peer, 'name=website%20of%20the%20library&meta-team=web&meta-release=2026.12', site)
}

async function photograph(browser: Browser, [own, , last]: readonly Peer[], site: string): Promise<void> {
  if (own === undefined || last === undefined) return
  const pages = await Promise.all(LOOKS.map(async (look) => ({ look, page: await browser.newPage(look) })))
  const take = async (name: string, place: string, ready: (page: Page) => Promise<unknown>) => {
    for (const { look, page } of pages) {
      await page.goto(`${own.restUrl}/ui/#/${place}`)
      await ready(page)
      await page.screenshot({ path: join(FOLDER, `${name}${look.suffix}.png`) })
    }
  }
  const see = (text: string | RegExp) => (page: Page) => page.getByText(text).first().waitFor()
  await take('overview', '', async (page) => {
    await see('Cluster is healthy')(page)
    await page.locator('.chart').waitFor({ timeout: 60_000 })
  })
  await take('pins', 'pins', see('2 replicas'))
  await take('pin', `pins/${site}`, see('index.html'))
  // Create the unavailable pin only after the overview screenshot, which would otherwise report it as a problem.
  await fetch(`${own.restUrl}/pins/${NOBODY_HAS}?name=film`, { method: 'POST' })
  await take('stuck', `pins/${NOBODY_HAS}`, async (page) => {
    await page
      .getByText(/seems to have/)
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
  await take('peer', `peers/${last.id}`, see('Safe to wipe its disk'))
  await last.kill()
  await take('attention', '', see(/pins are under-replicated/))
}

await using cluster = await TestCluster.create()
const peers = await startPeers(cluster)
const [first] = peers
if (first === undefined) throw new Error('the cluster has no peers')
const site = await fill(first)
const browser = await openBrowser()
try {
  await photograph(browser, peers, site)
} finally {
  await browser.close()
}
