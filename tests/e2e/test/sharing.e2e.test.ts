import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { violationsOn } from '../src/accessibility.ts'
import { NEEDS_CHROMIUM, openBrowser } from '../src/browser.ts'
import { TestCluster } from '../src/cluster.ts'
import { CTL, runCommand } from '../src/command.ts'
import { enableGateway } from '../src/gateway.ts'
import { expectFits } from '../src/layout.ts'
import type { Peer } from '../src/peer.ts'

let cluster: TestCluster
let peer: Peer
/** The port of the second peer's gateway, whose URL has the host of a site. */
let domainPort: number

const ctl = (...words: string[]) => runCommand(CTL, ['--host', peer.restUrl, ...words], { cwd: cluster.folder })

/** Stores a directory, whose files have their paths as content, and returns its CID. */
async function store(name: string, paths: readonly string[]): Promise<string> {
  const folder = join(cluster.folder, 'uploads', name)
  for (const path of paths) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), path)
  }
  return (await peer.ctlOk('add', '-r', '-Q', '--hidden', '--wait', '--name', name, folder)).trim()
}

beforeAll(async () => {
  cluster = await TestCluster.create()
  const peers = await cluster.addPeers(3)
  peer = peers[0] as Peer
  for (const each of peers)
    await each.configure({ 'cluster.replication_factor_min': 2, 'cluster.replication_factor_max': 3 })
  await enableGateway(peer, { serve: 'published', domains: [] })
  domainPort = await enableGateway(peers[1] as Peer, { serve: 'published', public_url: 'https://www.example.org' })
  await cluster.startFixed()
  await peers[2]?.kill()
})
afterAll(() => cluster[Symbol.asyncDispose]())

describe('with one of three peers off, ctl', () => {
  it('publishes a file of a stored directory under its name, until the link expires', async () => {
    await store('office', ['Brief ü.docx', '.env'])
    expect(await ctl('publish', '--stored', 'office')).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('".env"'),
    })
    const publish = async (time: string) =>
      JSON.parse(await peer.ctlOk('publish', '--stored', 'office/Brief ü.docx', '--expire-in', time, '--json'))
    const { url, cid } = await publish('1h')
    const response = await fetch(url)
    expect(await response.text()).toBe('Brief ü.docx')
    expect(response.headers.get('content-disposition')).toContain("filename*=UTF-8''Brief%20%C3%BC.docx")
    expect(await peer.ctlOk('sites', 'ls', '--all')).toContain(url)
    await publish('1s')
    await expect.poll(async () => (await fetch(url)).status, { timeout: 10_000 }).toBe(404)
    expect(await peer.ctlOk('pin', 'ls', cid)).toMatch(/Brief ü.docx.*Exp: ∞/)
  })

  it('says that an undo and a restore leave a stopped link as it is', async () => {
    const cid = await store('minutes', ['may.txt'])
    const backup = join(cluster.folder, 'pins.backup')
    const stdout = expect.stringContaining('Shares, sites and takedowns stay as they are')
    await peer.ctlOk('publish', '--stored', 'minutes')
    await peer.ctlOk('backup', backup)
    await peer.ctlOk('sites', 'rm', cid)
    expect(await ctl('undo', 'minutes')).toMatchObject({ code: 1, stdout })
    expect(await ctl('restore', backup)).toMatchObject({ code: 0, stdout })
    expect(await peer.ctlOk('sites', 'ls', '--all')).not.toContain(cid)
  })

  it('brings back the versions of a removed website, and says how to serve them again', async () => {
    await peer.ctlOk('pin', 'set', '--wait', 'off', await store('off-page', ['index.html', 'off.html']))
    await peer.ctlOk('sites', 'add', 'off', '--domain', 'off.example.org')
    await peer.ctlOk('pin', 'rm', 'off', '--yes')
    const stderr = expect.stringContaining('run "sites add off --domain off.example.org"')
    expect(await ctl('undo', 'off')).toMatchObject({ code: 0, stderr })
    expect(await peer.ctlOk('sites', 'ls')).not.toContain('off.example.org')
  })

  it('serves no secret through "pin set" and "sites add", in either order', async () => {
    const [secret, plain] = [await store('app', ['index.html', 'a/.env']), await store('page', ['index.html'])]
    const refusal = { code: 2, stdout: expect.stringContaining('"a/.env"') }
    await peer.ctlOk('pin', 'set', 'www', secret, '--wait')
    expect(await ctl('sites', 'add', 'www', '--domain', 'www.example.org')).toMatchObject(refusal)
    await peer.ctlOk('pin', 'set', 'www', plain, '--wait')
    await expect.poll(() => peer.ctlOk('pin', 'versions', 'www')).not.toContain(secret)
    await peer.ctlOk('sites', 'add', 'www', '--domain', 'www.example.org')
    expect(await ctl('pin', 'set', 'www', secret)).toMatchObject(refusal)
  })

  it('serves hidden entries only with --hidden', async () => {
    const [one, two] = [await store('one', ['a', '.nojekyll']), await store('two', ['b', '.nojekyll'])]
    await peer.ctlOk('pin', 'set', 'pages', one, '--keep', '3', '--wait')
    for (const words of [
      ['sites', 'add', 'pages', '--domain', 'pages.example.org'],
      ['pin', 'set', 'pages', two, '--wait'],
      ['sites', 'rollback', 'pages'],
    ]) {
      const { code, stdout, stderr } = await ctl(...words)
      expect([code, stdout + stderr]).toEqual([2, expect.stringContaining('hidden entries: ".nojekyll"')])
      await peer.ctlOk(...words, '--hidden')
    }
    await peer.ctlOk('publish', join(cluster.folder, 'uploads', 'two'), '--name', 'pages', '--hidden')
  })

  it("shares a file once a site has the gateway's host, and stops by its URL", async () => {
    const second = cluster.peers[1] as Peer
    const file = join(cluster.folder, 'real.docx')
    writeFileSync(file, 'real')
    const url = new URL((await second.ctlOk('publish', file)).trim())
    expect([url.origin, url.search]).toEqual(['https://www.example.org', '?filename=real.docx'])
    const get = (path: string) =>
      fetch(`http://127.0.0.1:${domainPort}${path}`, { headers: { 'x-forwarded-host': url.host } })
    expect(await (await get(url.pathname)).text()).toBe('real')
    await second.ctlOk('sites', 'rm', url.href)
    expect([(await get(url.pathname)).status, await (await get('/')).text()]).toEqual([404, 'index.html'])
  })

  it('makes a site of stored content', async () => {
    await store('manual', ['index.html', 'guide.html'])
    await peer.ctlOk('publish', '--stored', 'manual', '--name', 'help', '--domain', 'help.example.org')
    const headers = { 'x-forwarded-host': 'help.example.org' }
    const guide = async () => (await fetch(`http://127.0.0.1:${domainPort}/guide`, { headers })).text()
    await expect.poll(guide).toBe('guide.html')
  })
})

describe('with one of three peers off, the dashboard', NEEDS_CHROMIUM, () => {
  let browser: Browser
  beforeAll(async () => {
    browser = await openBrowser()
  })
  afterAll(() => browser?.close())

  async function visit(width: number, path: string) {
    const page = await browser.newPage({ viewport: { width, height: 844 } })
    onTestFinished(() => page.close())
    page.setDefaultTimeout(10_000)
    await page.goto(`${peer.restUrl}/ui/#/${path}`)
    const press = (name: string) => page.getByRole('button', { name, exact: true }).click()
    const check = async (step: string) => {
      await expectFits(page, `share-${step}`)
      expect(await violationsOn(page), step).toEqual([])
    }
    return { page, press, check }
  }

  async function saved(page: Page, start: () => Promise<unknown>) {
    const [download] = await Promise.all([page.waitForEvent('download'), start()])
    return { name: download.suggestedFilename(), bytes: readFileSync(await download.path()) }
  }

  const pathsIn = ({ bytes }: { bytes: Buffer }) =>
    execFileSync('tar', ['--quoting-style=literal', '-t'], { input: bytes, encoding: 'utf8' }).trimEnd().split('\n')

  it('uploads, finds, shares and stops sharing a document, which keeps its name in a pin of another', async () => {
    const width = 390
    const title = 'Taxes 2026/27'
    const name = `Grüße an 李 (${width}).docx`
    const bytes = Buffer.alloc(300_000, `PK\x03\x04${width}\0`)
    const { page, press, check } = await visit(width, 'add')
    await page.getByLabel('Pin name').fill(title)
    await page.getByLabel('Choose files').setInputFiles({ name, mimeType: 'application/octet-stream', buffer: bytes })
    await page.getByRole('link', { name: 'View pin' }).waitFor()
    await check('1-uploaded')
    await press(`Share ${name}`)
    await page.getByLabel('Link expires').selectOption('In 7 days')
    await check('2-choices')
    await press('Create link')
    const link = page.getByRole('dialog').getByRole('link')
    const url = (await link.getAttribute('href')) ?? ''
    await check('3-link')
    expect(await saved(page, () => link.click())).toEqual({ name, bytes })
    await press('Done')

    await page.getByRole('link', { name: 'View pin' }).click()
    await page.getByRole('link', { name: url }).scrollIntoViewIfNeeded()
    await check('4-pin')
    await page.getByRole('link', { name: 'Public' }).click()
    await page.getByRole('link', { name: url }).waitFor()
    await check('5-public')
    await press(`Stop sharing ${title}`)
    await page.getByRole('link', { name: url }).waitFor({ state: 'detached' })
    await check('6-stopped')
    // This browser has the file in its cache.
    expect((await page.goto(url))?.status()).toBe(404)

    await page.goto(`${peer.restUrl}/ui/#/pins`)
    await page.locator('.pins .badge').first().waitFor()
    await check('7-list')
    await page.getByLabel('Search pins').fill(' gruße')
    await page.getByText(/^1 pin$/).waitFor()
    await page.getByRole('link', { name: title }).click()
    expect(await saved(page, () => page.locator('.files a').click())).toEqual({ name, bytes })
  })

  it('asks before it shares hidden entries, refuses secrets, and names the archive of a directory', async () => {
    const { page, press, check } = await visit(390, `pins/${await store('Fotos ü', ['a.txt', '.notes'])}`)
    const archive = page.getByRole('link', { name: 'Download as tar' })
    const paths = ['Fotos ü', 'Fotos ü/.notes', 'Fotos ü/a.txt']
    const own = await saved(page, () => archive.click())
    expect([own.name, pathsIn(own)]).toEqual(['Fotos ü.tar', paths])
    await press('Share Fotos ü')
    await press('Create link')
    expect(await peer.ctlOk('sites', 'ls', '--all')).not.toContain('Fotos')
    expect(await page.getByRole('alert').textContent()).toContain('This has hidden entries: ".notes".')
    await page.getByLabel('Also publish the hidden entries').check()
    await check('8-hidden')
    await press('Create link')
    const link = page.getByRole('dialog').getByRole('link', { name: /format=tar/ })
    const shared = await saved(page, () => link.click())
    expect([shared.name, pathsIn(shared)]).toEqual(['Fotos ü.tar', paths])

    await page.goto(`${peer.restUrl}/ui/#/pins/${await store('project', ['a.txt', '.git/config'])}`)
    await press('Share project')
    await press('Create link')
    expect(await page.getByRole('alert').textContent()).toContain('This contains ".git/"')
    await check('9-refused')
    await page.keyboard.press('Escape')
    await press('.git')
    await press('Share config')
    await press('Create link')
    expect(await page.getByRole('alert').textContent()).toContain('“.git” may hold secrets')
  })

  it('keeps the dialog open while the peers pin the shared content again', async () => {
    const cid = await store('Scans', ['scan.txt'])
    const { page, press } = await visit(1280, `pins/${cid}`)
    await press('Share Scans')
    // Sharing edits the pin, so each replica reports "pinning" for a moment. Here that moment lasts.
    await page.route(`**/pins/${cid}`, async (route) => {
      const status = await (await route.fetch()).json()
      for (const each of Object.values<{ status: string }>(status.peer_map))
        if (each.status === 'pinned') each.status = 'pinning'
      await route.fulfill({ json: { ...status, replicas: { ...status.replicas, confirmed: 0 } } })
    })
    await press('Create link')
    await page.locator('.badge.bad', { hasText: /^0 of/ }).waitFor()
    const link = page.getByRole('dialog').getByRole('link', { name: /format=tar/ })
    expect((await saved(page, () => link.click())).name).toBe('Scans.tar')
    await press('Done')
    await page.getByRole('link', { name: 'scan.txt' }).waitFor()
    await page.unrouteAll({ behavior: 'wait' })
  })
})
