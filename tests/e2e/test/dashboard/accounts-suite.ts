import { readFileSync } from 'node:fs'
import type { Scope } from '@cluster/interface'
import { createClient, type RestClient } from '@cluster/rest-api/client'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { violationsOn } from '../../src/accessibility.ts'
import { NEEDS_CHROMIUM, openBrowser } from '../../src/browser.ts'
import { TestCluster } from '../../src/cluster.ts'
import { expectImage, PNG } from '../../src/images.ts'
import { expectFits } from '../../src/layout.ts'
import type { Peer } from '../../src/peer.ts'
import { cidOf } from '../../src/pins.ts'
import { freePorts } from '../../src/ports.ts'
import { sdkFor } from '../../src/s3-clients.ts'
import { keyIn } from '../../src/s3-cluster.ts'

const ADMIN = { user: 'root', password: 'correct horse' }
const NOTES = Buffer.from('some notes')
const CID = cidOf(NOTES)
const GIB = 2 ** 30

/** The actions of one user. `faults` collects script errors and forbidden requests. */
function userOf(page: Page, faults: string[]) {
  page.setDefaultTimeout(15_000)
  page.on('pageerror', (err) => faults.push(err.message))
  page.on('response', (response) => {
    // A refused request is the only way for the page to learn of a suspension.
    if (response.status() === 403 && response.headers()['x-cluster-error'] !== 'ACCOUNT_SUSPENDED')
      faults.push(response.url())
  })
  const dialog = page.getByRole('dialog')
  return {
    page,
    dialog,
    see: (text: string | RegExp) => page.getByText(text).first().waitFor(),
    press: (name: string) => page.getByRole('button', { name, exact: true }).click(),
    confirm: (name: string) => dialog.getByRole('button', { name, exact: true }).click(),
    follow: (name: string) => page.getByRole('link', { name, exact: true }).first().click(),
    row: (text: string) => page.getByRole('row').filter({ hasText: text }),
    /** Replaces a field's text key by key. The keys go wherever the focus is. */
    type: async (label: string, text: string) => {
      await page.getByLabel(new RegExp(`^${label}`)).selectText()
      await page.keyboard.press('Delete')
      await page.keyboard.type(text)
    },
    upload: (name: string, buffer: Buffer) =>
      page.getByLabel('Choose files').setInputFiles({ name, mimeType: 'text/plain', buffer }),
    checkLayout: async (view: string) => {
      expect(await violationsOn(page)).toEqual([])
      await expectFits(page, `accounts-${view}`)
    },
  }
}

describe('accounts in the dashboard', NEEDS_CHROMIUM, () => {
  let cluster: TestCluster
  let peer: Peer
  let browser: Browser
  let api: RestClient
  let admin: ReturnType<typeof userOf>
  /** Uses a phone in dark mode. */
  let alice: typeof admin
  let token = ''
  let s3Port: number | undefined
  const faults: string[] = []

  const open = ({ page }: typeof admin, path: string) => page.goto(`${peer.restUrl}/ui/#/${path}`)
  const logIn = async (text: string) => {
    await alice.type('Access token', text)
    await alice.page.keyboard.press('Enter')
  }
  const tokenWith = async (...scopes: Scope[]) => (await api.createToken({ account: 'alice', scopes })).token
  const navigation = () => alice.page.getByRole('navigation').getByRole('link').allTextContents()

  beforeAll(async () => {
    cluster = await TestCluster.create()
    peer = await cluster.addPeer()
    ;[s3Port] = await freePorts(1)
    await peer.configure({
      'api.gateway.http_listen_multiaddress': '/ip4/127.0.0.1/tcp/0',
      'api.restapi.basic_auth_credentials': { [ADMIN.user]: ADMIN.password },
      'api.s3.http_listen_multiaddress': `/ip4/127.0.0.1/tcp/${s3Port}`,
    })
    ;[, browser] = await Promise.all([cluster.startFixed(), openBrowser()])
    api = createClient({ host: peer.restUrl, auth: ADMIN })
    admin = userOf(await browser.newPage({ viewport: { width: 1280, height: 900 } }), faults)
    alice = userOf(await browser.newPage({ viewport: { width: 390, height: 780 }, colorScheme: 'dark' }), faults)
  })

  afterAll(async () => {
    await browser?.close()
    await cluster?.[Symbol.asyncDispose]()
  })

  it('warns before the first account, and keeps the form after an error', async () => {
    await open(admin, 'accounts')
    await admin.type('Username', ADMIN.user)
    await admin.type('Password', ADMIN.password)
    await admin.press('Log in')
    await admin.press('Create account')
    await admin.see('The first account ends anonymous access')
    await admin.type('Name', 'alice')
    await admin.type('Storage', 'lots')
    await admin.confirm('Create account')
    await admin.see('Storage: "lots" is not valid.')
    await admin.checkLayout('create')
    await admin.type('Storage', '1 GiB')
    await admin.page.keyboard.press('Enter')
    await admin.see('of 1.1 GB')
    expect((await api.account('alice')).quota).toEqual({ bytes: GIB })
  })

  it('changes only the limits that were edited', async () => {
    await admin.press('Edit quota')
    await api.setQuota('alice', { bytes: 100_000, replication: 1 })
    await admin.type('Pins', '30')
    await admin.confirm('Save')
    await admin.see('of 30')
    expect((await api.account('alice')).quota).toEqual({ pins: 30, bytes: 100_000, replication: 1 })
  })

  it('shows a new token once, with a command whose URL accepts it', async () => {
    await admin.press('Create token')
    await admin.type('Label', 'laptop')
    await admin.page.getByLabel('Expires').fill('2099-01-02')
    await admin.page.getByLabel('Time (optional)').fill('03:04')
    await admin.confirm('Create token')
    const command = await admin.page.getByText(/^ipfs pin remote service add alice http/).textContent()
    const [url, secret = ''] = String(command).split(' ').slice(-2)
    token = secret
    expect((await fetch(`${url}/pins`, { headers: { authorization: `Bearer ${token}` } })).status).toBe(200)
    expect(await api.tokens()).toMatchObject([
      { label: 'laptop', scopes: ['read', 'pin', 'unpin', 'add'], expiresAt: new Date('2099-01-02T03:04').getTime() },
    ])
    await admin.see('It also logs in to this dashboard')
    await admin.checkLayout('new-token')
    await admin.confirm('Done')
    await admin.row('laptop').getByText('Active').waitFor()
    expect(await admin.page.content()).not.toContain(token)
  })

  it('logs in with a token, and shows only the pages of the account', async () => {
    await open(alice, 'peers')
    await alice.press('Use an access token')
    await logIn('ipfsc_wrong')
    await alice.see('The token is not valid.')
    await logIn(token)
    await alice.see('Nothing is pinned yet.')
    expect(await navigation()).toEqual(['Pins', 'Add', 'Public', 'History', 'Tokens'])
    expect(JSON.stringify(await alice.page.context().storageState())).not.toContain(token)
  })

  it('lets an account create a narrower token, see its last use, and revoke it', async () => {
    await alice.follow('Tokens')
    await alice.row('laptop').getByText('Used for this login').waitFor()
    await alice.press('Create token')
    await alice.type('Label', 'reader')
    expect(await alice.dialog.getByLabel(/^admin/).count()).toBe(0)
    for (const scope of [/^pin/, /^unpin/, /^add/]) await alice.dialog.getByLabel(scope).uncheck()
    await alice.checkLayout('token-form')
    await alice.confirm('Create token')
    const secret = String(await alice.dialog.getByText(/^ipfsc_/).textContent())
    await alice.confirm('Done')
    await alice.row('reader').getByText('No recorded use').waitFor()
    const reader = createClient({ host: peer.restUrl, auth: { token: secret } })
    expect((await reader.whoAmI()).scopes).toEqual(['read'])
    await alice.press('Revoke reader')
    await alice.confirm('Revoke')
    await alice.row('reader').getByText('Revoked').waitFor()
    expect(await alice.row('reader').locator('[data-label="Last used"]').textContent()).toBe('just now')
    await expect(reader.whoAmI()).rejects.toThrow('was revoked')
  })

  it('creates an upload token, with a command whose URL enforces its size limit', async () => {
    await alice.press('Create upload token')
    await alice.type('Size limit', 'small')
    await alice.confirm('Create upload token')
    await alice.see('Size limit: "small" is not valid.')
    await alice.checkLayout('upload-token-form')
    await alice.type('Size limit', '1 kB')
    await alice.confirm('Create upload token')
    const command = String(await alice.dialog.getByText(/^curl/).textContent())
    const [, authorization = '', url = ''] = /(Bearer \S+)" .* (\S+)$/.exec(command) ?? []
    const body = new FormData()
    body.append('file', new Blob([Buffer.alloc(1_001)]), 'large')
    expect((await fetch(url, { method: 'POST', headers: { authorization }, body })).status).toBe(413)
    await alice.confirm('Done')
    await alice.page.reload()
    await alice.row('one upload of up to 1 kB').getByText('Used', { exact: true }).waitFor()
    await alice.checkLayout('tokens')
  })

  it('creates an upload token that may publish, with a command that does', async () => {
    await alice.press('Create upload token')
    await alice.type('Size limit', '2 kB')
    await alice.dialog.getByLabel(/^Allow publishing/).check()
    await alice.confirm('Create upload token')
    expect(await alice.dialog.getByText(/^curl/).textContent()).toMatch(/ "http\S+\/upload\?publish=true"$/)
    await alice.confirm('Done')
    await alice.row('one upload of up to 2 kB, with a link').waitFor()
  })

  it('suspends an account, which is told so, exports the usage, and resumes the account', async () => {
    await admin.press('Suspend')
    await admin.confirm('Suspend')
    await admin.see('Suspended since')
    await admin.checkLayout('suspended')
    await admin.follow('Accounts')
    await admin.row('alice').getByText('Suspended').waitFor()
    const [download] = await Promise.all([admin.page.waitForEvent('download'), admin.press('Export CSV')])
    expect(readFileSync(await download.path(), 'utf8')).toMatch(
      /^account,.*\r\n"alice",".+Z",".+Z",.*,30,100000,1,\r\n$/,
    )
    await alice.see('This account is suspended.')
    await alice.checkLayout('own-suspended')
    await alice.press('Log out')
    await logIn(token)
    await alice.dialog.getByText('This account is suspended.').waitFor()
    await admin.follow('alice')
    await admin.press('Resume')
    await admin.page.getByText('Suspended since').waitFor({ state: 'detached' })
    await logIn(token)
    await alice.see('Used for this login')
  })

  it('uploads within the quota, and downloads', async () => {
    await alice.follow('Add')
    await alice.upload('film', Buffer.alloc(8_000_000, 'film'))
    await alice.see("This does not fit in the account's storage quota: 100 kB of 100 kB are free.")
    await alice.press('Try again')
    await alice.upload('notes', NOTES)
    await alice.follow('View pin')
    await alice.press('Download notes')
    const [download] = await Promise.all([alice.page.waitForEvent('download'), alice.follow('notes')])
    expect(readFileSync(await download.path())).toEqual(NOTES)
    await alice.confirm('Close')
    await alice.checkLayout('own-pins')
  })

  it("previews and downloads an account's directory", async () => {
    await alice.follow('Add')
    await alice.press('Add more')
    const files = [
      { name: 'dot', buffer: PNG },
      { name: 'read me', buffer: Buffer.from('a green dot') },
    ]
    await alice.page
      .getByLabel('Choose files')
      .setInputFiles(files.map((file) => ({ ...file, mimeType: 'text/plain' })))
    await alice.follow('View pin')
    const row = await alice.row('2 files, ').first().textContent()
    const both = /2 files, .*?\d\d:\d\d/.exec(row ?? '')?.[0]
    for (const name of [`Download ${both}`, 'Preview dot', 'Preview read me']) await alice.press(name)
    await expectImage(alice.page, 'dot')
    await alice.see('a green dot')
    await alice.checkLayout('download')
    const [download] = await Promise.all([alice.page.waitForEvent('download'), alice.follow('Download as tar')])
    expect(readFileSync(await download.path()).includes(PNG)).toBe(true)
    await alice.press('Share read me')
    await alice.press('Create link')
    const link = await alice.page.locator('.public-url').getAttribute('href')
    expect(await (await fetch(String(link))).text()).toBe('a green dot')
    await alice.press('Done')
    await alice.confirm('Close')
    await createClient({ host: peer.restUrl, auth: { token } }).unpin(cidOf('a green dot'))
    await alice.press(`Remove ${both}`)
    await alice.confirm('Remove')
    await alice.see('Removed 2 files')
  })

  it("lets an administrator share an account's pin, in the account's name", async () => {
    await open(admin, 'accounts/alice')
    await admin.press('Share notes')
    await admin.press('Create link')
    const link = String(await admin.page.locator('.public-url').getAttribute('href'))
    expect(await (await fetch(link)).text()).toBe(String(NOTES))
    expect(await api.shares()).toMatchObject([{ account: 'alice', cid: CID, fileName: 'notes' }])
    await admin.checkLayout('share')
    await admin.press('Stop sharing')
    await admin.see('The link to notes has ended.')
  })

  it("separates the administrator's pin from the requests", async () => {
    await open(admin, `pins/${CID}`)
    await admin.see('Only requests of accounts keep this CID pinned.')
    expect(await admin.page.getByRole('button', { name: /Edit|Unpin/ }).count()).toBe(0)
    await api.pin(CID, { name: 'mine', metadata: { team: 'web' }, expireAt: 4_102_444_800n * 10n ** 9n })
    await admin.press('Edit')
    // The request never expires, so neither does the combined pin.
    expect(await admin.page.getByLabel('Expires').inputValue()).not.toBe('')
    const metadata = await admin.page.getByLabel(/^Metadata (key|value)/).all()
    expect(await Promise.all(metadata.map((field) => field.inputValue()))).toEqual(['team', 'web', '', ''])
    await admin.confirm('Cancel')
    expect(await admin.page.content()).not.toContain('pin-requested-by')
    await admin.press('Unpin')
    await admin.see('The content stays pinned for alice.')
    await admin.confirm('Unpin')
    await admin.see('1 CID stays pinned for accounts or other names.')

    await admin.press('Undo')
    await admin.see('Restored 1 pin.')
    await open(admin, 'pins')
    await admin.page.getByLabel('Search pins').click()
    await admin.page.keyboard.type('mi')
    await admin.page.waitForURL(/search=mi$/)
    await admin.page.keyboard.type('ne')
    await admin.page.waitForURL(/search=mine$/)
    await admin.page.getByLabel('Select mine').check()
    await admin.press('Unpin')
    await admin.confirm('Unpin')
    await admin.see('1 CID stays pinned for accounts or other names.')
    await open(admin, `pins/${CID}`)
    await admin.follow('alice')
    await admin.row('notes').waitFor()
    await admin.checkLayout('account')
  })

  it('shows why a request has failed, and removes it', async () => {
    const form = new FormData()
    form.append('file', new Blob([Buffer.alloc(200_000, 1)]), 'large')
    const authorization = `Basic ${btoa(`${ADMIN.user}:${ADMIN.password}`)}`
    await (
      await fetch(`${peer.restUrl}/add?cid-version=1`, { method: 'POST', body: form, headers: { authorization } })
    ).text()
    const large = cidOf(Buffer.alloc(200_000, 1))
    // Like content from the IPFS network, it is then open to all accounts.
    await api.pin(large, { metadata: { 'pin-search': 'always' } })
    await alice.follow('Pins')
    await alice.press('Pin')
    await alice.type('Content', large)
    await alice.type('Name$', 'large')
    await alice.confirm('Pin')
    await alice.page.getByLabel('Status').selectOption('failed')
    await alice
      .row('large')
      .getByText(/may store 100 kB/)
      .waitFor()
    await alice.row('large').getByText('This failure is final.').waitFor()
    expect(await alice.row('notes').count()).toBe(0)
    await alice.press('Remove large')
    await alice.confirm('Remove')
    await alice.see('No matching pins.')
  })

  it('pages through requests, and keeps the focus while searching', async () => {
    const own = createClient({ host: peer.restUrl, auth: { token } })
    await Promise.all(Array.from({ length: 25 }, (_, i) => own.pin(cidOf(`${i}`), { name: `photo ${i}` })))
    await alice.follow('Pins')
    await alice.press('Older')
    await alice.row('notes').waitFor()
    expect(await alice.row('photo').count()).toBe(0)
    await alice.type('Search pins', ' Phóto ')
    await alice.row('photo 24').waitFor()
    await alice.page.keyboard.type('2')
    await expect.poll(() => alice.row('photo').count()).toBe(6)
  })

  it('lets an account undo a removal from its history', async () => {
    await alice.type('Search pins', 'notes')
    await alice.press('Remove notes')
    await alice.confirm('Remove')
    await alice.see('No matching pins.')
    await alice.follow('History')
    await alice.checkLayout('account-history')
    await alice.page.getByRole('listitem').filter({ hasText: 'Unpinned 1 pin: notes' }).getByRole('button').click()
    await alice.confirm('Undo')
    await alice.follow('Pins')
    await alice.type('Search pins', 'notes')
    await alice.row('notes').getByText('Pinned').waitFor()
    await alice.follow('Pins')
  })

  it('returns to the login after a revocation, and offers only what the next token allows', async () => {
    await admin.press('Revoke laptop')
    await admin.see('The tokens that were created with it are revoked too.')
    await admin.confirm('Revoke')
    await admin.row('read, pin, unpin, add').getByText('Revoked').waitFor()
    await alice.see('Your session has ended, because the token was revoked.')
    await logIn(token)
    await alice.see(/^The token was revoked\./)
    await Promise.all([alice.page.waitForEvent('load'), logIn(await tokenWith('read'))])
    await alice.row('photo 24').waitFor()
    expect(await navigation()).toEqual(['Pins', 'Public', 'History', 'Tokens'])
    expect(await alice.page.getByRole('button', { name: /^(Pin|Remove)/ }).count()).toBe(0)

    await alice.press('Menu')
    await alice.press('Log out')
    await logIn(await tokenWith('add'))
    await alice.see('This token cannot list pins')
    await alice.follow('Add')
    await alice.upload('more', Buffer.from('more'))
    await alice.see('Added')
    expect(await alice.page.getByRole('main').getByRole('link').count()).toBe(0)
  })

  it('removes an account only after a confirmation that covers its pins', async () => {
    await admin.follow('Accounts')
    await admin.row('alice').getByText('of 30').waitFor()
    await admin.follow('alice')
    await admin.press('Remove account')
    await admin.page.getByLabel('Also remove its 27 pins.').check()
    await admin.confirm('Remove account')
    await admin.see('No accounts yet.')
    await admin.page.locator('.notice', { hasText: 'Removed alice.' }).getByRole('button', { name: 'Undo' }).click()
    await admin.see('Restored alice.')
    expect((await api.account('alice')).usage.pins).toBe(27)
  })

  it("creates an S3 key, and shows its objects by folder and page, but not among the administrator's pins", async () => {
    await api.createAccount('bob')
    await open(admin, 'accounts/bob')
    await admin.press('Create S3 key')
    await admin.confirm('Create S3 key')
    const command = String(await admin.dialog.getByText(/^export AWS/).textContent())
    const key = keyIn(command.split(' ').slice(1).join('\n'))
    await admin.confirm('Done')
    await admin.see(`S3 key ${key.accessKeyId}`)
    expect(await admin.page.content()).not.toContain(key.secretAccessKey)
    const s3 = sdkFor({ url: `http://127.0.0.1:${s3Port}`, key })
    await s3.createBucket({ Bucket: 'photos' })
    const keys = ['<b>?#%.txt', ...Array.from({ length: 101 }, (_, n) => `2026 ?#/${1_000 + n}.jpg`)]
    await Promise.all(keys.map((Key) => s3.putObject({ Bucket: 'photos', Key, Body: Key })))
    s3.destroy()

    await open(admin, 'pins')
    await admin.page.reload()
    await admin.see('The objects of the S3 API are in')
    await admin.see(/^\d\d pins$/)
    await admin.follow('List their pins too')
    await admin.see(/^1\d\d pins$/)
    await admin.follow('Buckets')
    await admin.row('photos').getByText('102 objects').waitFor()
    await admin.follow('photos')
    await admin.follow('2026 ?#')
    await admin.see('1099.jpg')
    await admin.press('Next')
    await admin.see('1100.jpg')
    await admin.checkLayout('bucket')

    // Her token has ended with her account.
    await alice.page.reload()
    await logIn((await api.createToken({ account: 'bob', scopes: ['read'] })).token)
    await alice.follow('Buckets')
    await alice.follow('photos')
    const [download] = await Promise.all([alice.page.waitForEvent('download'), alice.follow('<b>?#%.txt')])
    expect(readFileSync(await download.path(), 'utf8')).toBe('<b>?#%.txt')
    await alice.checkLayout('own-bucket')
  })

  it('says why a cluster cannot have accounts', async () => {
    await using other = await TestCluster.create()
    const crdt = await other.addPeer({ consensus: 'crdt' })
    crdt.start()
    await crdt.ready()
    await admin.page.goto(`${crdt.restUrl}/ui/#/accounts`)
    await admin.press('Create account')
    await admin.see('You are not logged in')
    await admin.type('Name', 'bob')
    await admin.confirm('Create account')
    expect(await admin.dialog.getByRole('alert').textContent()).toMatch(/crdt.*Accounts need raft/i)
  })

  it('makes no forbidden request, and has no script error', () => expect(faults).toEqual([]))
})
