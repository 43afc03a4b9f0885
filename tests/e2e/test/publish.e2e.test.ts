import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { violationsOn } from '../src/accessibility.ts'
import { NEEDS_CHROMIUM, openBrowser } from '../src/browser.ts'
import { TestCluster } from '../src/cluster.ts'
import { CTL, runCommand } from '../src/command.ts'
import { enableGateway } from '../src/gateway.ts'
import { commandsOf, pageText } from '../src/pages.ts'
import type { Peer } from '../src/peer.ts'
import { blocksIn } from '../src/terminal.ts'

const ROOT = { CLUSTER_CREDENTIALS: 'root:password' }

let cluster: TestCluster
let crdt: TestCluster
let peer: Peer
let lone: Peer
let port: number
let lonePort: number

const clientOf =
  ({ restUrl }: Peer, env: Record<string, string>) =>
  async (line: string) => {
    const words = ['--host', restUrl, '--force-http', ...line.split(' ')]
    const { code, stdout, stderr } = await runCommand(CTL, words, { env, cwd: cluster.folder })
    expect(code, `${line}: ${stdout}${stderr}`).toBe(0)
    return stdout.trim()
  }

/** Writes a site, and returns its directory. */
function site(folder: string, html: string): string {
  mkdirSync(join(cluster.folder, folder), { recursive: true })
  writeFileSync(join(cluster.folder, folder, 'index.html'), html)
  return folder
}

beforeAll(async () => {
  ;[cluster, crdt] = await Promise.all([TestCluster.create(), TestCluster.create()])
  peer = await cluster.addPeer()
  lone = await crdt.addPeer({ consensus: 'crdt' })
  await peer.configure({ 'api.restapi.basic_auth_credentials': { root: 'password' } })
  port = await enableGateway(peer)
  lonePort = await enableGateway(lone)
  lone.start()
  await Promise.all([cluster.startFixed(), lone.ready()])
})
afterAll(() => Promise.all([cluster[Symbol.asyncDispose](), crdt[Symbol.asyncDispose]()]))

it.each(['admin', 'alice'])('%s frees old versions, but keeps the pins that were there before', async (account) => {
  const admin = clientOf(peer, ROOT)
  if (account !== 'admin') await admin(`accounts create ${account}`)
  const ctl =
    account === 'admin' ? admin : clientOf(peer, { IPFS_CLUSTER_TOKEN: await admin(`tokens create ${account}`) })
  const publish = async (text: string) =>
    JSON.parse(await ctl(`publish ${site(account, `${account} ${text}`)} --name blog --keep 2 --json`))
  const kept = await ctl(`add -r -Q --cid-version 1 --name mine ${site(account, `${account} 1`)}`)
  const url = `http://blog${account === 'admin' ? '' : `.${account}`}.localhost:${port}/`
  expect(await publish('1')).toMatchObject({ url, cid: kept })
  const [freed, previous, current] = [await publish('2'), await publish('3'), await publish('4')]
  expect(await publish('4')).toEqual(current)
  await expect.poll(() => ctl('pin ls'), { timeout: 20_000 }).not.toContain(freed.cid)
  expect(await ctl(`pin ls ${kept}`)).toMatch(/\| mine \|.*Exp: ∞/)
  expect(await ctl('sites rollback blog')).toBe(url)
  expect(await ctl('pin versions -q blog')).toBe(`${previous.cid}\n${current.cid}`)
})

it('a redeploy keeps the scripts of open pages, and the choice of listings at every address', async () => {
  const ctl = clientOf(peer, ROOT)
  const get = (path: string, host = 'app.localhost') =>
    fetch(`http://127.0.0.1:${port}${path}`, { headers: { 'x-forwarded-host': host } })
  const publish = async (version: string, flags = '') => {
    const assets = join(cluster.folder, site(version, version), 'assets')
    mkdirSync(assets, { recursive: true })
    for (const type of ['js', 'pdf']) writeFileSync(join(assets, `${version}.3f9a1c2b.${type}`), version)
    await ctl(`publish ${version} --name app ${flags}`.trim())
    return (await get('/assets/')).status
  }
  expect([await publish('v1'), await publish('v2', '--listing'), await publish('v3')]).toEqual([404, 200, 200])
  expect([await (await get('/assets/v1.3f9a1c2b.js')).text(), (await get('/assets/v1.3f9a1c2b.pdf')).status]).toEqual([
    'v1',
    404,
  ])
  await ctl('sites add app --domain app.example --listing')
  expect((await get('/assets/', 'app.example')).status).toBe(200)
  expect([await publish('v3', '--no-listing'), (await get('/assets/', 'app.example')).status]).toEqual([404, 404])
  await ctl('sites rm app')
})

it('in crdt mode, a site gets a lasting pin and the URL of its CID', async () => {
  const ctl = clientOf(lone, {})
  const { url, cid } = JSON.parse(await ctl(`publish ${site('crdt', 'crdt')} --name blog --json`))
  expect(url).toBe(`http://${cid}.ipfs.localhost:${lonePort}/`)
  expect(await ctl(`pin ls ${cid}`)).toMatch(/\| blog \|.*Exp: ∞/)
})

it.each(['add -r --keep 2', 'publish --subdomain a'])('in crdt mode, %s is refused before the upload', async (line) => {
  const words = ['--host', lone.restUrl, ...line.split(' '), '--name', 'docs', site('refused', 'refused')]
  const { code, stdout, stderr } = await runCommand(CTL, words, { cwd: cluster.folder })
  expect([code, stdout + stderr]).toEqual([2, expect.stringContaining('needs raft')])
  expect(stdout + stderr).not.toMatch(/account|added/i)
})

describe('the dashboard', NEEDS_CHROMIUM, () => {
  it('links to a site, and previews it on request, apart from its own origin', async () => {
    const html = `<h1></h1><script>
      let access = 'has access'
      try { parent.document.title = 'changed' } catch { access = 'is isolated' }
      document.querySelector('h1').textContent = origin + ' ' + access
    </script>`
    const { url, cid } = JSON.parse(await clientOf(peer, ROOT)(`publish ${site('page', html)} --name page --json`))
    const browser = await openBrowser()
    onTestFinished(() => browser.close())
    const page = await browser.newPage({ extraHTTPHeaders: { authorization: `Basic ${btoa('root:password')}` } })
    await page.goto(`${peer.restUrl}/ui/#/pins/${cid}`)
    await page.getByRole('link', { name: url }).waitFor()
    expect(await violationsOn(page)).toEqual([])
    expect(await page.locator('iframe').count()).toBe(0)

    await page.getByRole('button', { name: 'Show in this page' }).click()
    await page.frameLocator('iframe').getByText('null is isolated').waitFor()

    const open = page.getByRole('link', { name: 'Open in a new tab' })
    const [tab] = await Promise.all([page.context().waitForEvent('page'), open.click()])
    await tab.getByText(`http://${cid}.ipfs.localhost:${port}`).waitFor()
    expect(await tab.evaluate('[opener, document.referrer]')).toEqual([null, ''])
  })
})

describe("the manual's upload page, published as a site", NEEDS_CHROMIUM, () => {
  it('shows the CID of an upload, and the reason for a refusal', async () => {
    const ctl = clientOf(peer, ROOT)
    const [html = ''] = blocksIn(await pageText('accounts'), 'html')
    const [command = ''] = await commandsOf('accounts')
    const folder = site('form', html.replace('https://pins.example.org:9094', peer.restUrl))
    const url = await ctl(`publish ${folder} --name form`)
    await ctl('accounts create uploader')
    const token = await ctl(command.replace('ipfs-cluster-ctl ', '').replace('alice', 'uploader'))
    const browser = await openBrowser()
    onTestFinished(() => browser.close())
    const page = await browser.newPage()
    await page.route('**/upload-token', (route) => route.fulfill({ body: token }))
    await page.goto(url)
    const choose = (name: string) =>
      page.setInputFiles('input', { name, mimeType: 'text/plain', buffer: Buffer.from(name) })

    await choose('first')
    const cid = await page.locator('output:not(:empty)').textContent()
    expect(await ctl(`--account uploader cat ${cid}`)).toBe('first')
    await choose('second')
    await page.getByText(/Upload failed: .*already been used/).waitFor()
  })
})
