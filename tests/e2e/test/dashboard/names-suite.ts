import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { violationsOn } from '../../src/accessibility.ts'
import { NEEDS_CHROMIUM, openBrowser } from '../../src/browser.ts'
import { TestCluster } from '../../src/cluster.ts'
import { expectFits } from '../../src/layout.ts'
import type { Peer } from '../../src/peer.ts'
import { addText, allocations, unpin } from '../../src/pins.ts'

const VERSIONS = 7
const UPLOADS = ['letter.docx', 'tax return 2026.pdf', 'holiday.jpg']
/** With the site's one version. */
const PINS = UPLOADS.length + 1 + VERSIONS

describe('the dashboard of a cluster with uploads, a site and a backup', NEEDS_CHROMIUM, () => {
  const running = new AsyncDisposableStack()
  let cluster: TestCluster
  let peer: Peer
  let page: Page
  const errors: string[] = []

  const open = (path: string) => page.goto(`${peer.restUrl}/ui/#/${path}`)
  const see = (text: string | RegExp) => page.getByText(text).first().waitFor()
  const press = (name: string) => page.getByRole('button', { name, exact: true }).click()
  const activity = () =>
    page
      .locator('.activity li')
      .evaluateAll((all) => all.map((li) => `${li.children[0].textContent} ${li.children[1].textContent}`))
  const overviewCount = () => page.locator('.stat b').first().textContent()
  const versions = async () => (await peer.ctlOk('pin', 'versions', '-q', 'Documents')).trim().split('\n')
  const write = (folder: string, file: string, text: string) => {
    mkdirSync(join(cluster.folder, folder), { recursive: true })
    writeFileSync(join(cluster.folder, folder, file), text)
  }
  const backUp = (day: number) => {
    write('Documents/work/2026', 'diary.txt', `day ${day}`)
    return peer.ctlOk('save', `--keep=${VERSIONS}`, '--name=Documents', join(cluster.folder, 'Documents'))
  }

  beforeAll(async () => {
    cluster = running.use(await TestCluster.create())
    peer = await cluster.addPeer()
    await peer.configure({ 'api.gateway.http_listen_multiaddress': '/ip4/127.0.0.1/tcp/0' })
    await cluster.startFixed()
    for (const name of UPLOADS) await addText(peer, name, name, `&name=${encodeURIComponent(name)}`)
    write('blog', 'index.html', '<h1>Blog</h1>')
    await peer.ctlOk('publish', '--name=blog', join(cluster.folder, 'blog'))
    for (let day = 0; day < VERSIONS; day++) await backUp(day)
    page = await running.use(await openBrowser()).newPage({ viewport: { width: 1280, height: 900 } })
    page.setDefaultTimeout(20_000)
    page.on('pageerror', (err) => errors.push(err.message))
  })

  afterAll(() => running.disposeAsync())

  it('counts no records', async () => {
    expect((await allocations(peer)).size).toBe(PINS + 1)
    await open('')
    await expect.poll(overviewCount).toBe(String(PINS))
    await open('pins')
    await see(`${PINS} pins`)
  })

  it('reports a backup in one line', async () => {
    await open('')
    await expect.poll(activity).toHaveLength(10)
    const [before, oldest] = [await activity(), (await versions()).at(-1)]
    await backUp(VERSIONS)
    await expect.poll(() => allocations(peer)).not.toContain(oldest)
    await unpin(peer, await addText(peer, 'note', 'note', '&name=note'))
    const expected = ['Unpinned note', 'Pinned note', 'Pinned Documents', ...before]
    await expect.poll(activity).toEqual(expected.slice(0, 10))
    await expect.poll(overviewCount).toBe(String(PINS))
  })

  it.each([1280, 390])('lists each name once, with its dated versions below it, at %i pixels', async (width) => {
    await page.setViewportSize({ width, height: 900 })
    await open('pins')
    await page.reload()
    const links = page.locator('.pins .what a')
    await expect
      .poll(async () => (await links.allInnerTexts()).sort())
      .toEqual([...UPLOADS, 'blog', 'Documents'].sort())
    await press(`${VERSIONS} versions of Documents`)
    const cids = await versions()
    const targets = () => links.evaluateAll((all) => all.map((a) => a.hash.split('/').at(-1)))
    await expect.poll(async () => (await targets()).slice(0, VERSIONS + 1)).toEqual([cids[0], ...cids])
    expect(await links.nth(1).textContent()).toMatch(/^\d+ \w+ \d{4}, \d\d:\d\d$/)
    await page.getByLabel('Select Documents', { exact: true }).check()
    await see(`${VERSIONS} selected`)
    await page.getByLabel('Select Documents of').last().uncheck()
    await see(`${VERSIONS - 1} selected`)
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(width)
    expect(await violationsOn(page)).toEqual([])
  })

  it('goes up one folder with the Back button', async () => {
    await page.getByRole('link', { name: 'Documents', exact: true }).click()
    for (const folder of ['work', '2026']) await press(folder)
    await see('diary.txt')
    await page.reload()
    await see('diary.txt')
    for (const folder of ['2026', 'work']) {
      await page.goBack()
      await page.locator('.files').getByRole('button', { name: folder, exact: true }).waitFor()
    }
    await page.goBack()
    await see(`${PINS} pins`)
  })

  it("shows a peer's advice without Markdown", async () => {
    const fix = 'Remove it with `ipfs-cluster-ctl peers rm`: see docs/operations/dead-machine.md.'
    await page.route('**/overview', async (route) => {
      const conditions = [{ name: 'ClusterPeerDown', severity: 'warning', summary: 'attic is unreachable', fix }]
      await route.fulfill({ json: { ...(await (await route.fetch()).json()), conditions } })
    })
    await open('')
    await see('Remove it with ipfs-cluster-ctl peers rm: see “Replace a dead machine” in the manual.')
    expect(await page.locator('.health code').textContent()).toBe('ipfs-cluster-ctl peers rm')
    await page.unrouteAll({ behavior: 'wait' })
  })

  it('renames all versions of a backup from the page of one', async () => {
    const before = await versions()
    await open(`pins/${before[0]}`)
    await press('Edit')
    await page.getByLabel(/^Name/).fill('Papers')
    await press('Save')
    await page.getByRole('heading', { name: 'Papers' }).waitFor()
    expect(await peer.ctlOk('pin', 'versions', '-q', 'Papers')).toBe(`${before.join('\n')}\n`)
  })

  it.each(['list', 'page'])('unpins a name from its %s, and leaves another name with its CID alone', async (place) => {
    const before = await peer.ctlOk('pin', 'versions', '-q', 'Papers')
    await peer.ctlOk('pin', 'set', 'Papers-archive', 'Papers')
    await open('pins?search=archive')
    await page.reload()
    await page.getByLabel('Select Papers-archive').waitFor()
    if (place === 'list') await page.getByLabel('Select all loaded pins').check()
    else await page.getByRole('link', { name: 'Papers-archive' }).click()
    await press('Unpin')
    await page.getByRole('dialog').getByRole('button', { name: 'Unpin' }).click()
    await expect.poll(async () => (await peer.ctl('pin', 'versions', 'Papers-archive')).code).toBe(1)
    expect(await peer.ctlOk('pin', 'versions', '-q', 'Papers')).toBe(before)
  })

  it('gives unrelated uploads of two files different names', async () => {
    for (const text of ['one', 'another']) {
      await open('add')
      await page.reload()
      const files = ['a', 'b'].map((name) => ({ name, mimeType: 'text/plain', buffer: Buffer.from(text + name) }))
      await page.getByLabel('Choose files').setInputFiles(files)
      await page.getByRole('link', { name: 'View pin' }).waitFor()
    }
    const names = (await peer.ctlOk('pin', 'ls', '--search', '2 files')).match(/2 files[^|]*/g)
    expect(new Set(names).size).toBe(2)
  })

  it('finds files that were uploaded together by their names', async () => {
    await open('add')
    await page.reload()
    const files = ['Résumé.pdf', 'portrait.jpg'].map((name) => ({
      name,
      mimeType: 'text/plain',
      buffer: Buffer.from(name),
    }))
    await page.getByLabel('Choose files').setInputFiles(files)
    await page.getByRole('link', { name: 'View pin' }).waitFor()
    await open('pins?search=resume')
    await see(/^1 pin$/)
    await page.locator('.pins .what a').click()
    await page.getByRole('link', { name: 'Résumé.pdf' }).waitFor()
  })

  it('shares one file of a backup, which is refused as a whole', async () => {
    await open(`pins/${(await peer.ctlOk('pin', 'get', 'Papers')).trim()}?path=work/2026`)
    await press('Share Papers')
    await press('Create link')
    await see('This is a backup')
    await page.keyboard.press('Escape')
    await press('Share diary.txt')
    await press('Create link')
    const link = String(await page.locator('dialog .public-url').getAttribute('href'))
    expect([new URL(link).search, await (await fetch(link)).text()]).toEqual(['?filename=diary.txt', `day ${VERSIONS}`])
    await press('Done')
    expect(await page.locator('.options').textContent()).not.toContain('pin-')
    await expectFits(page, 'backup')
  })

  it('reaches any entry of a large folder, by page and by name', async () => {
    for (let n = 1_000; n < 1_520; n++) write('Scans', `scan ${n}.txt`, `scan ${n}`)
    await open(`pins/${(await peer.ctlOk('add', '-r', '-Q', '--wait', join(cluster.folder, 'Scans'))).trim()}`)
    await press('Next')
    await see('Entries 501 to 520')
    await page.getByRole('link', { name: 'scan 1519.txt' }).waitFor()
    await expectFits(page, 'large-folder')
    await page.getByLabel('Find in this directory').pressSequentially('N 1234')
    await expect.poll(() => page.locator('.files a').allTextContents()).toEqual(['scan 1234.txt'])
  })

  it('sorts by name in both directions, and exports the selection in that order', async () => {
    await open('pins')
    const names = () => page.locator('.pins .what a').allTextContents()
    await press('Name')
    await expect.poll(async () => (await names())[0]).toMatch(/^2 files/)
    await press('Name')
    await expect.poll(async () => (await names()).slice(0, 2)).toEqual(['upload for Documents', 'tax return 2026.pdf'])
    await page.getByLabel('Search pins').fill('.')
    await page.waitForURL(/search=/)
    for (const name of ['holiday.jpg', 'letter.docx']) await page.getByLabel(`Select ${name}`).check()
    await expectFits(page, 'selection')
    const [download] = await Promise.all([page.waitForEvent('download'), press('Export CSV')])
    const rows = readFileSync(await download.path(), 'utf8')
      .trimEnd()
      .split('\r\n')
    expect(rows.map((row) => row.split(',')[1])).toEqual(['name', '"letter.docx"', '"holiday.jpg"'])
  })

  it('shows an error in the dialog that has caused it, also that of a button', async () => {
    await press('Edit')
    await page.getByLabel('Expires').fill('2020-01-02')
    await press('Save')
    await page.getByRole('dialog').getByText('is in the past').waitFor()
    await expectFits(page, 'edit-selection')
    await press('Cancel')
    await open(`pins/${(await peer.ctlOk('pin', 'get', 'diary.txt')).trim()}`)
    await press('Share diary.txt')
    // As on a page without HTTPS.
    await page.evaluate(`Object.defineProperty(navigator, 'clipboard', { value: undefined })`)
    await page.getByRole('dialog').getByRole('button', { name: /^Copy/ }).click()
    await page.getByRole('dialog').getByText('Cannot copy').waitFor()
    await expectFits(page, 'dialog-error')
    await press('Done')
  })

  it('asks before a reload ends an upload', async () => {
    await open('add')
    await page.reload()
    const held = Promise.withResolvers<void>()
    await page.route('**/add?*', (route) => held.promise.then(() => route.continue()))
    await page.getByLabel('Pin name').click()
    await page
      .getByLabel('Choose files')
      .setInputFiles({ name: 'slow', mimeType: 'text/plain', buffer: Buffer.from('slow') })
    await page.getByRole('button', { name: 'Cancel' }).waitFor()
    const asked = page.waitForEvent('dialog')
    await page.evaluate('setTimeout(() => location.reload())')
    expect((await asked).type()).toBe('beforeunload')
    await (await asked).dismiss()
    held.resolve()
    await page.getByRole('link', { name: 'View pin' }).waitFor()
    await page.unrouteAll({ behavior: 'wait' })
    await page.reload()
  })

  it.each([
    ['overview', '', '.stat b'],
    ['pins', 'pins', '.pins .badge'],
    ['add', 'add', '.drop'],
    ['public', 'public', '.public-url'],
    ['history', 'history', '.operations li'],
    ['peers', 'peers', 'tbody a'],
    ['peer', 'peers/PEER', '.settings dt'],
    ['tools', 'tools', '.tool'],
    ['no-accounts', 'accounts', '.empty'],
  ])('fits the view %s on phones and desktops', async (view, path, loaded) => {
    await open(path.replace('PEER', peer.id))
    await page.locator(loaded).first().waitFor()
    if (view === 'add') await page.getByText(/^Options/).click()
    await expectFits(page, view)
  })

  it('has no script errors', () => expect(errors).toEqual([]))
})
