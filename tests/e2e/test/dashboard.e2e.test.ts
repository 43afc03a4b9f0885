import { readFileSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { eventually } from '@cluster/testkit'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { violationsOn } from '../src/accessibility.ts'
import { NEEDS_CHROMIUM, openBrowser } from '../src/browser.ts'
import { TestCluster } from '../src/cluster.ts'
import { expectImage, PNG } from '../src/images.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf } from '../src/pins.ts'
import './dashboard/accounts-suite.ts'
import './dashboard/cluster-suite.ts'
import './dashboard/current-suite.ts'
import './dashboard/large-suite.ts'
import './dashboard/names-suite.ts'
import './dashboard/pins-suite.ts'
import './dashboard/remote-suite.ts'

const USER = { user: 'alice', password: 'correct horse' }
const AUTH = { authorization: `Basic ${btoa(`${USER.user}:${USER.password}`)}` }
const XSS = '<img src=x onerror=document.title=1>'
const SVG = '<svg xmlns="http://www.w3.org/2000/svg" onload="document.title=1"><circle r="9"/></svg>'

describe('the dashboard', NEEDS_CHROMIUM, () => {
  let cluster: TestCluster
  let browser: Browser
  let page: Page
  const errors: string[] = []
  /** The CID of the uploaded content. */
  let cid = ''

  const peerAt = (index: number): Peer => {
    const peer = cluster.peers[index]
    if (peer === undefined) throw new Error(`no peer ${index}`)
    return peer
  }
  const api = (path: string, method = 'GET') => fetch(`${peerAt(0).restUrl}${path}`, { method, headers: AUTH })
  const open = (path: string) => page.goto(`${peerAt(0).restUrl}/ui/#/${path}`)
  const see = (text: string | RegExp) => page.getByText(text).first().waitFor()
  const press = (name: string) => page.getByRole('button', { name, exact: true }).click()

  /** Waits until a pin's badge in the list has this level and text. */
  const badgeOf = (name: string, level: string, text: string | RegExp) =>
    page.getByRole('row').filter({ hasText: name }).locator(`.badge.${level}`, { hasText: text }).waitFor()

  const login = async (password: string) => {
    const dialog = page.getByRole('dialog', { name: 'Log in' })
    await dialog.getByLabel('Username').fill(USER.user)
    await dialog.getByLabel('Password').fill(password)
    await press('Log in')
  }

  const violations = () => violationsOn(page)

  beforeAll(async () => {
    cluster = await TestCluster.create()
    const peers = await cluster.addPeers(3)
    for (const peer of peers)
      await peer.configure({
        'api.restapi.basic_auth_credentials': { [USER.user]: USER.password },
        'api.restapi.show_log': true,
        // Set replication factors explicitly, because by default every peer of a new cluster holds every pin.
        'cluster.replication_factor_min': 1,
        'cluster.replication_factor_max': 2,
      })
    const [, running] = await Promise.all([cluster.startFixed(), openBrowser()])
    browser = running
    page = await browser.newPage({ viewport: { width: 1280, height: 900 } })
    page.setDefaultTimeout(20_000)
    page.on('pageerror', (err) => errors.push(err.message))
    // The browser itself logs every failed request, so ignore those.
    page.on('console', (entry) => {
      if (entry.type() === 'error' && !entry.text().startsWith('Failed to load resource')) errors.push(entry.text())
    })
  })

  afterAll(async () => {
    await browser?.close()
    await cluster?.[Symbol.asyncDispose]()
  })

  it('requires a login and stores no password', async () => {
    await open('')
    await login('wrong')
    await see('Wrong username or password.')
    expect(await violations()).toEqual([])
    await login(USER.password)
    await see('Cluster is healthy')
    await see('Failure tolerance')
    expect(JSON.stringify(await page.context().storageState())).not.toContain(USER.password)
    expect(await violations()).toEqual([])
  })

  it('adds files, shows their replication, and renders HTML in names as text', async () => {
    await open('add')
    await page.getByLabel('Pin name').fill(XSS)
    const files = [
      { name: 'a file.txt', mimeType: 'text/plain', buffer: Buffer.from('content') },
      { name: '100% ü+.txt', mimeType: 'text/plain', buffer: Buffer.alloc(100_000, 1) },
    ]
    await page.getByLabel('Choose files').setInputFiles(files)
    await see('Added')
    await see(/^Pinned$/)
    expect(await violations()).toEqual([])
    await page.getByRole('link', { name: 'View pin' }).click()
    await page.getByRole('heading', { name: XSS }).waitFor()
    expect(await page.locator('img[src=x]').count()).toBe(0)
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('link', { name: '100% ü+.txt' }).click(),
    ])
    expect(readFileSync(await download.path())).toEqual(Buffer.alloc(100_000, 1))
    expect(await violations()).toEqual([])
  })

  it('keeps form input when the session expires', async () => {
    cid = new URL(page.url()).hash.split('/').at(-1) ?? ''
    await press('Edit')
    await page.getByLabel('Name').fill('mine')
    await page.context().clearCookies()
    await see('This cluster requires authentication.')
    await login(USER.password)
    await page.getByText('This cluster requires authentication.').waitFor({ state: 'detached' })
    expect(await page.getByLabel('Name').inputValue()).toBe('mine')
  })

  it('edits a pin without overwriting a concurrent change', async () => {
    expect(await violations()).toEqual([])
    await api(`/pins/${cid}?name=theirs&meta-html=${encodeURIComponent(XSS)}`, 'POST')
    await press('Save')
    await page.getByRole('heading', { name: 'mine' }).waitFor()
    expect(await (await api(`/allocations/${cid}`)).json()).toMatchObject({ name: 'mine', metadata: { html: XSS } })
  })

  it('restores an unpinned pin with all its options', async () => {
    const updated = await api(`/pins/ipfs/${cid}/a%20file.txt?pin-update=${cid}`, 'POST')
    await open(`pins/${((await updated.json()) as { cid: string }).cid}`)
    await see('Update of')
    await page.getByRole('heading', { name: 'mine' }).waitFor()
    await press('Unpin')
    await page.getByRole('dialog').getByRole('button', { name: 'Unpin' }).click()
    await see('This CID is not pinned.')
    await press('Undo')
    // The "Update of" option shows that Undo restored the original pin. Simply pinning the CID again would have lost
    // the option.
    await see('Update of')
    await press('Unpin')
    await page.getByRole('dialog').getByRole('button', { name: 'Unpin' }).click()
    await see('This CID is not pinned.')
  })

  it('searches pins, unpins a selection, and undoes the unpin', async () => {
    await open('pins')
    await page.getByLabel('Search pins').fill('ONERROR')
    // Wait for the URL to change, because the search is debounced. The pin count cannot show that the results have
    // arrived, since the previous list also has one pin.
    await page.waitForURL(/search=ONERROR/)
    await page.getByLabel('Select mine').waitFor()
    await see('1 pin')
    await page.getByLabel('Select all loaded pins').check()
    expect(await page.getByLabel('Select mine').isChecked()).toBe(true)
    expect(await violations()).toEqual([])
    await press('Unpin')
    await page.getByRole('dialog').getByRole('button', { name: 'Unpin' }).click()
    await see('No matching pins.')
    expect((await api(`/allocations/${cid}`)).status).toBe(404)
    const [operation = ''] = (await (await api('/history/operations')).text()).split('\n')
    expect(JSON.parse(operation)).toMatchObject({
      command: 'dashboard',
      user: USER.user,
      held_until: expect.any(String),
    })
    // Click the last Undo button, because the earlier unpin has one too.
    await page.getByRole('button', { name: 'Undo' }).last().click()
    await see('Restored 1 pin.')
    await page.getByRole('link', { name: 'mine' }).waitFor()
    expect(await (await api(`/allocations/${cid}`)).json()).toMatchObject({ name: 'mine', metadata: { html: XSS } })
  })

  it('preserves the structure of a dropped or selected directory', async () => {
    const folder = join(cluster.folder, 'photos')
    await mkdir(join(folder, 'summer'), { recursive: true })
    await writeFile(join(folder, 'all.txt'), 'all')
    await writeFile(join(folder, 'summer/sea.txt'), 'sea')
    const added = async () => {
      await see('Added')
      await see('photos/summer/sea.txt')
      await page.getByRole('link', { name: 'View pin' }).click()
      await page.getByRole('heading', { name: 'photos' }).waitFor()
      return page.url()
    }
    const openAddPage = async () => {
      await open('add')
      // Reload to clear the previous upload.
      await page.reload()
    }
    await openAddPage()
    await page.getByLabel('Choose a directory').setInputFiles(folder)
    const chosen = await added()
    await press('summer')
    await page.getByRole('link', { name: 'sea.txt' }).waitFor()

    await openAddPage()
    const { x, y } = (await page.getByText('Drop files or directories here').boundingBox()) ?? { x: 0, y: 0 }
    const devtools = await page.context().newCDPSession(page)
    const data = { items: [], files: [folder], dragOperationsMask: 1 }
    for (const type of ['dragEnter', 'dragOver', 'drop'] as const)
      await devtools.send('Input.dispatchDragEvent', { type, x: x + 5, y: y + 5, data })
    expect(await added()).toBe(chosen)

    await openAddPage()
    await page
      .getByLabel('Choose files')
      .setInputFiles({ name: 'photos', mimeType: 'text/plain', buffer: Buffer.from('other photos') })
    await see('Added')
    await see(/The name “photos” goes to this upload/)
  })

  it('previews images and text, shows SVG as its source, and downloads a directory', async () => {
    const body = new FormData()
    const files = { 'dot #1': PNG, 'drawing.png': SVG, 'long.txt': 'line\n'.repeat(50_000), 'zeros.txt': '\0\0' }
    for (const [name, content] of Object.entries(files)) body.append('file', new Blob([content]), `site/a/b c/${name}`)
    const added = await fetch(`${peerAt(0).restUrl}/add?name=album`, { method: 'POST', headers: AUTH, body })
    const album = JSON.parse((await added.text()).trimEnd().split('\n').at(-1) ?? '').cid
    await open(`pins/${album}`)
    for (const name of ['a', 'b c', ...Object.keys(files).map((file) => `Preview ${file}`)]) await press(name)
    await expectImage(page, 'dot #1')
    for (const text of [SVG, 'Showing the first 64 kB.', 'Only images and UTF-8 text have a preview.']) await see(text)
    expect(await page.locator('.preview :is(svg, img)').count()).toBe(1)
    expect(await page.locator('.preview pre').last().textContent()).toHaveLength(64_000)
    expect(await violations()).toEqual([])
    const archive = async (link: string) => {
      const [download] = await Promise.all([
        page.waitForEvent('download'),
        page.getByRole('link', { name: link }).click(),
      ])
      return readFileSync(await download.path(), 'latin1')
    }
    const inner = await archive('Download as tar')
    expect(inner).toContain(SVG)
    expect(inner).toContain('b c/drawing.png')
    expect(inner).not.toContain('a/b c/')
    // On a phone, the main navigation is a bar at the bottom of the screen, which the path must not join.
    await page.setViewportSize({ width: 390, height: 844 })
    const path = page.getByRole('navigation', { name: 'Path' })
    // The page may still scroll after the resize, so both are measured in one step.
    const gap = await path.evaluate(
      (nav) => nav.ownerDocument.querySelector('.files').getBoundingClientRect().y - nav.getBoundingClientRect().y,
    )
    expect(gap).toBeGreaterThan(0)
    await page.setViewportSize({ width: 1280, height: 900 })
    await path.getByRole('button', { name: 'album' }).click()
    expect(await archive('Download a as tar')).toContain('b c/drawing.png')
    await api(`/pins/${album}`, 'DELETE')
  })

  it('offers nothing for a directory entry whose name would lead elsewhere', async () => {
    const entry = await (await api(`/folder/ipfs/${cid}/a file.txt`)).json()
    await page.route('**/folder/**', (route) => route.fulfill({ json: { ...(entry as object), name: '../../../id' } }))
    await open(`pins/${cid}`)
    await see('this name is not valid in a path')
    expect(await page.locator('.files :is(a, button)').count()).toBe(0)
    await page.unrouteAll({ behavior: 'wait' })
  })

  it('pins a CID and explains why it is stuck', async () => {
    await open('pins')
    // Operate the dialog with the keyboard only.
    const entry = page.locator('dialog input:focus')
    await page.getByRole('button', { name: 'Pin', exact: true }).press('Enter')
    await entry.waitFor()
    await page.keyboard.press('Escape')
    await page.locator('dialog').waitFor({ state: 'detached' })
    expect(await page.evaluate('document.activeElement.innerText')).toBe('Pin')
    await page.keyboard.press('Enter')
    await entry.waitFor()
    await page.keyboard.type('https://gateway.example/ipfs/bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy')
    await page.keyboard.press('Tab')
    await page.keyboard.type('lost')
    await see(/Will be allocated to/)
    await page.getByRole('dialog').getByRole('button', { name: 'Pin' }).press('Enter')
    await page.getByRole('heading', { name: 'lost' }).waitFor()
    await see(/not searched: there are no routers/)
    await press('Recover')
    await see('Retrying 1 pin.')
    await open('pins')
    await page.getByLabel('Status').selectOption('In progress')
    await see(/^1 pin$/)
    await page.getByRole('link', { name: 'lost' }).waitFor()
    await page.getByLabel('Status').selectOption('Expiring within a week')
    await see('No matching pins.')
  })

  it('counts, lists and colours a pin without any replica as unavailable, and shows sizes', async () => {
    await open('')
    await page.getByRole('link', { name: 'Show: 1 pin is not fetched yet' }).click()
    await badgeOf('lost', 'bad', /^0 of 2 pinned/)
    expect(await page.getByRole('link', { name: 'mine' }).count()).toBe(0)
    await page.getByLabel('Status').selectOption('All pins')
    await page.getByRole('row').filter({ hasText: 'mine' }).getByText('100 kB').waitFor()
    expect(await violations()).toEqual([])
  })

  it('links from the pin errors to a pin that is being retried', async () => {
    const failing = { name: 'ClusterPinsFail', severity: 'warning', summary: '1 replica failed to pin', fix: 'Wait.' }
    await page.route('**/overview', async (route) => {
      const overview = JSON.parse((await (await api('/overview')).text()).replace('"failed":0', '"failed":1'))
      await route.fulfill({ json: { ...overview, conditions: [failing] } })
    })
    await open('')
    await page.getByRole('link', { name: 'Show: 1 replica failed to pin' }).click()
    await see('No matching pins.')
    expect(await violations()).toEqual([])
    await page.getByRole('link', { name: 'In progress' }).click()
    await page.getByRole('link', { name: 'lost' }).waitFor()
    await page.unrouteAll({ behavior: 'wait' })
  })

  it('does not report a healthy cluster before replicas are counted', async () => {
    await page.route('**/overview', async (route) => {
      const { replicas: _, ...uncounted } = (await (await api('/overview')).json()) as Record<string, unknown>
      await route.fulfill({ json: { ...uncounted, conditions: [] } })
    })
    await open('')
    await see('Counting replicas…')
    await see('not counted yet')
    expect(await page.getByText('Cluster is healthy').count()).toBe(0)
    await page.unrouteAll({ behavior: 'wait' })
  })

  it('shows peers and their connectivity, also on a phone in dark mode', async () => {
    await page.setViewportSize({ width: 390, height: 844 })
    await page.emulateMedia({ colorScheme: 'dark' })
    await open('peers')
    await see('All peers can reach each other.')
    expect(await violations()).toEqual([])
    await page.getByRole('row').getByRole('link', { name: 'peer1' }).click()
    await see('entries applied')
    await see(/^Safe to stop$/)
    await see(/IPFS Cluster is READY/)
    await page.getByLabel('Search settings').fill('restapi.basic_auth')
    await see('XXX_hidden_XXX')
    expect(await violations()).toEqual([])
    const widths = await page.evaluate<number[]>('[document.documentElement.scrollWidth, innerWidth]')
    expect(widths[0]).toBe(widths[1])
    await page.setViewportSize({ width: 1280, height: 900 })
  })

  it('previews a drain, drains the peer, and undrains it', async () => {
    const holders = async () =>
      ((await (await api(`/allocations/${cid}`)).json()) as { allocations: string[] }).allocations
    const [holder = ''] = await holders()
    const adminStates = async () => (await api('/peers/admin-state')).text()
    await open(`peers/${holder}`)
    await press('Drain')
    await see(/pins? will move to other peers/)
    expect(await violations()).toEqual([])
    expect(await adminStates()).toBe('')
    await page.getByRole('dialog').getByRole('button', { name: 'Drain' }).click()
    await see(/is drained\./)
    expect(await adminStates()).toContain(holder)
    expect(await holders()).not.toContain(holder)
    await page.getByRole('dialog').locator('footer button').click()
    await open('peers')
    await page.getByRole('row').filter({ hasText: 'Draining' }).getByRole('link').click()
    await press('Undrain')
    await page.getByRole('button', { name: 'Undrain' }).waitFor({ state: 'detached' })
    expect(await adminStates()).toBe('')
  })

  it('says before a removal what the cluster will not survive, and afterwards what the machine still has', async () => {
    const removed = { removed: true, moved: 0, pending: 0, short: 0, why: '' }
    const isAllowed = (url: URL) => url.searchParams.get('allow-one-copy') === 'true' && !url.searchParams.has('force')
    await page.route(isAllowed, (route) => route.fulfill({ body: `${JSON.stringify(removed)}\n` }))
    await press('Remove')
    await see('After this removal, the cluster will not survive the failure of a peer: writes will need all 2')
    await page.getByLabel('Accept fewer copies').check()
    await page.getByRole('dialog').getByRole('button', { name: 'Remove' }).click()
    for (const text of ['The removed machine still has:', 'the cluster secret', 'passwords']) await see(text)
    expect(await violations()).toEqual([])
    await page.keyboard.press('Escape')
    await page.unrouteAll({ behavior: 'wait' })
  })

  it('shows the stuck pins of a removal, and does not treat a truncated stream as success', async () => {
    const stuck = { count: 3, examples: [{ cid, name: 'mine', why: 'no peer has room for 100 kB' }] }
    const progress = { removed: false, moved: 1, pending: 3, short: 0, why: '', stuck, waiting_for: 'a quorum' }
    await page.route('**/remove', (route) => route.fulfill({ body: `${JSON.stringify(progress)}\n` }))
    await press('Remove')
    await page.getByRole('dialog').getByRole('button', { name: 'Remove' }).click()
    for (const text of ['3 pins cannot move', 'no peer has room', 'Waiting for: a quorum']) await see(text)
    await page.locator('dialog [role=alert]', { hasText: 'updates were interrupted' }).waitFor()
    expect(await violations()).toEqual([])
    await page.keyboard.press('Escape')
    await page.unrouteAll({ behavior: 'wait' })
  })

  it('does not fail over while a dialog is open, since its input would be lost', async () => {
    await open('peers')
    await press('Add a peer')
    await see('Number of peers')
    await peerAt(0).kill()
    await see('This peer is unreachable.')
    await page.locator('.banner a', { hasText: 'peer1' }).waitFor()
    peerAt(0).start()
    await peerAt(0).ready()
    // The restart has ended the session.
    await login(USER.password)
    for (const text of ['This cluster requires authentication.', 'This peer is unreachable.'])
      await page.getByText(text).waitFor({ state: 'detached' })
    await page.getByRole('dialog').getByRole('button', { name: 'Close' }).click()
  })

  it('fails over to another peer when its own stays down, keeping the route', async () => {
    // Create two pins for the following tests: one allocated to every peer, and one that only peer0 holds.
    await api(`/pins/${cid}?name=mine&replication=-1`, 'POST')
    const body = new FormData()
    body.append('file', new Blob(['only here']), 'only.txt')
    const options = `name=only&replication=1&user-allocations=${peerAt(0).id}`
    const onPeer0 = { allocations: [peerAt(0).id] }
    // peer0 has just restarted. The allocator skips it until it has published its metrics.
    await eventually(
      async () => expect(await (await api(`/plan/${cidOf('only')}?${options}`)).json()).toMatchObject(onPeer0),
      { timeoutMs: 40_000 },
    )
    const added = await fetch(`${peerAt(0).restUrl}/add?${options}`, { method: 'POST', headers: AUTH, body })
    expect(await added.json()).toMatchObject(onPeer0)
    await open('pins')
    await badgeOf('mine', 'ok', '3 replicas')
    await badgeOf('only', 'ok', '1 replica')
    await open('peers')
    await peerAt(0).kill()
    // The dashboard fails over to whichever other peer responds first.
    await page.waitForURL(({ origin, hash }) => origin !== peerAt(0).restUrl && hash === '#/peers', { timeout: 60_000 })
    await login(USER.password)
    await see(/Served by peer[12]/)
    await see('peer0 did not report its connections.')
    expect(await violations()).toEqual([])
  })

  it('shows that a peer of a pin is unreachable, and still serves its content', async () => {
    await page.goto(new URL('#/pins', page.url()).href)
    await badgeOf('mine', 'ok', '2 of 3 pinned, 1 peer unreachable')
    await page.getByRole('link', { name: 'mine' }).click()
    await page.getByRole('link', { name: 'a file.txt' }).waitFor()
    expect(await page.getByText('every peer pins it').count()).toBe(1)
  })

  it('raises no alarm for a peer in maintenance', async () => {
    const maintenance = (method: string) =>
      fetch(new URL(`/peers/${peerAt(0).id}/maintenance`, page.url()), { method, headers: AUTH })
    await maintenance('POST')
    await page.getByRole('link', { name: 'Overview' }).click()
    const row = page.getByRole('row').filter({ hasText: 'Maintenance' })
    await row.waitFor()
    expect(await row.locator('.badge.bad').count()).toBe(0)
    expect(await page.getByText('peer0 is unreachable').count()).toBe(0)
    await row.getByRole('link').click()
    await see('This peer is in maintenance until')
    expect(await page.getByText('If it is permanently lost').count()).toBe(0)
    await maintenance('DELETE')
  })

  it('reports an unreachable peer, warns about its last replicas, and removes it', async () => {
    await page.getByRole('link', { name: 'Overview' }).click()
    await see('peer0 is unreachable')
    expect(await violations()).toEqual([])
    await page.getByRole('link', { name: 'Show: peer0 is unreachable' }).click()
    await press('Remove')
    await see(/may lose (its|their) last replica/)
    await page.getByRole('dialog').getByRole('link', { name: 'only' }).waitFor()
    await page
      .getByRole('dialog')
      .getByRole('checkbox', { name: /^Force/ })
      .check()
    await page.getByRole('dialog').getByRole('button', { name: 'Remove' }).click()
    await see('peer0 was removed.')
    await page.getByRole('dialog').locator('footer button').click()
    await see('This peer is not a member of the cluster.')
  })

  it('has no errors in the console', () => expect(errors).toEqual([]))
})
