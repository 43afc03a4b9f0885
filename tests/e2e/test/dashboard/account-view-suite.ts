import { createClient } from '@cluster/rest-api/client'
import { beforeAll, expect, onTestFinished } from 'vitest'
import { type DashboardTab, textFile } from '../../src/dashboard-tab.ts'
import { expectImage, PNG } from '../../src/images.ts'
import { cidOf } from '../../src/pins.ts'
import { createAccount, type TestAccount } from './account.ts'
import { currentStage, it } from './stage.ts'

const navigationOf = ({ page }: DashboardTab) => page.getByRole('navigation').getByRole('link').allTextContents()

export function accountViewSuite(): void {
  let alice: TestAccount
  beforeAll(async () => {
    alice = await createAccount(currentStage(), 'alice')
  })

  it('logs in with a token, and shows only the pages of the account', async ({ phone, peer }) => {
    await phone.connect(peer.restUrl).load('peers')
    await phone.chooseTokenLogin()
    await phone.type('Access token', 'ipfsc_wrong')
    await phone.page.keyboard.press('Enter')
    await phone.see('The token is not valid.')
    await phone.logInWithToken(alice.token)
    await phone.see('Nothing is pinned yet.')
    expect(await navigationOf(phone)).toEqual(['Pins', 'Add', 'Public', 'History', 'Tokens'])
    expect(JSON.stringify(await phone.page.context().storageState())).not.toContain(alice.token)
  })

  it('lets an account create a narrower token, see its last use, and revoke it', async ({ phone, peer }) => {
    await alice.visit(phone, 'tokens')
    await phone.row('laptop').getByText('Used for this login').waitFor()
    await phone.press('Create token')
    await phone.type('Label', 'reader')
    expect(await phone.dialog.getByLabel(/^admin/).count()).toBe(0)
    for (const scope of [/^pin/, /^unpin/, /^add/]) await phone.dialog.getByLabel(scope).uncheck()
    await phone.expectTidy('accounts-token-form')
    await phone.confirm('Create token')
    const token = String(await phone.dialog.getByText(/^ipfsc_/).textContent())
    await phone.confirm('Done')
    await phone.row('reader').getByText('No recorded use').waitFor()
    const reader = createClient({ host: peer.restUrl, auth: { token } })
    expect((await reader.whoAmI()).scopes).toEqual(['read'])
    await phone.press('Revoke reader')
    await phone.confirm('Revoke')
    await phone.row('reader').getByText('Revoked').waitFor()
    expect(await phone.row('reader').locator('[data-label="Last used"]').textContent()).toMatch(/^just now$|ago$/)
    await expect(reader.whoAmI()).rejects.toThrow('was revoked')
  })

  it('creates an upload token, with a command whose URL enforces its size limit', async ({ phone }) => {
    await alice.visit(phone, 'tokens')
    await phone.press('Create upload token')
    await phone.type('Size limit', 'small')
    await phone.confirm('Create upload token')
    await phone.see('Size limit: "small" is not valid.')
    await phone.expectTidy('accounts-upload-token-form')
    await phone.type('Size limit', '1 kB')
    await phone.confirm('Create upload token')
    const command = String(await phone.dialog.getByText(/^curl/).textContent())
    const [, authorization = '', url = ''] = /(Bearer \S+)" .* (\S+)$/.exec(command) ?? []
    const body = new FormData()
    body.append('file', new Blob([Buffer.alloc(1_001)]), 'large')
    expect((await fetch(url, { method: 'POST', headers: { authorization }, body })).status).toBe(413)
    await phone.confirm('Done')
    // Coming back to the view saves the wait for its next poll.
    for (const view of ['Pins', 'Tokens']) await phone.follow(view)
    await phone.row('one upload of up to 1 kB').getByText('Used', { exact: true }).waitFor()
    await phone.expectTidy('accounts-tokens')
  })

  it('creates an upload token that may publish, with a command that does', async ({ phone }) => {
    await alice.visit(phone, 'tokens')
    await phone.press('Create upload token')
    await phone.type('Size limit', '2 kB')
    await phone.dialog.getByLabel(/^Allow publishing/).check()
    await phone.confirm('Create upload token')
    expect(await phone.dialog.getByText(/^curl/).textContent()).toMatch(/ "http\S+\/upload\?publish=true"$/)
    await phone.confirm('Done')
    await phone.row('one upload of up to 2 kB, with a link').waitFor()
  })

  it('uploads within the quota, and downloads', async ({ phone }) => {
    const notes = textFile('notes', 'some notes')
    await alice.visit(phone, 'add')
    // The peer refuses this upload while the browser is still sending it.
    await phone.upload({ name: 'film', bytes: Buffer.alloc(8_000_000, 'film') })
    await phone.see("This does not fit in the account's storage quota: 100 kB of 100 kB are free.")
    await phone.press('Try again')
    await phone.upload(notes)
    await phone.follow('View pin')
    await phone.press('Download notes')
    expect((await phone.download(phone.link('notes'))).bytes).toEqual(notes.bytes)
    await phone.confirm('Close')
    await phone.expectTidy('accounts-own-pins')
  })

  it('previews, downloads and shares the files of a directory', async ({ phone }) => {
    await alice.visit(phone, 'add')
    await phone.openUploadForm()
    await phone.upload({ name: 'dot', bytes: PNG }, textFile('read me', 'a green dot'))
    await phone.follow('View pin')
    const name = /2 files, .*?\d\d:\d\d/.exec(String(await phone.row('2 files, ').first().textContent()))?.[0]
    for (const button of [`Download ${name}`, 'Preview dot', 'Preview read me']) await phone.press(button)
    await expectImage(phone.page, 'dot')
    await phone.see('a green dot')
    await phone.expectTidy('accounts-download')
    expect((await phone.download(phone.link('Download as tar'))).bytes.includes(PNG)).toBe(true)
    expect(await (await fetch(await phone.share('read me'))).text()).toBe('a green dot')
    await phone.press('Done')
    await phone.confirm('Close')
    await alice.client.unpin(cidOf('a green dot'))
    await phone.press(`Remove ${name}`)
    await phone.confirm('Remove')
    await phone.see('Removed 2 files')
  })

  it('shows why a request has failed, and removes it', async ({ phone, api, stage }) => {
    await alice.add('small')
    const large = await stage.add('x'.repeat(200_000))
    // Like content from the IPFS network, it is then open to all accounts.
    await api.pin(large, { metadata: { 'pin-search': 'always' } })
    await alice.visit(phone, 'pins')
    await phone.press('Pin')
    await phone.page.getByLabel(/^Content/).fill(large)
    await phone.type('Name$', 'large')
    await phone.confirm('Pin')
    await phone.page.getByLabel('Status').selectOption('failed')
    await phone
      .row('large')
      .getByText(/may store 100 kB/)
      .waitFor()
    await phone.row('large').getByText('This failure is final.').waitFor()
    expect(await phone.row('small').count()).toBe(0)
    await phone.press('Remove large')
    await phone.confirm('Remove')
    await phone.see('No matching pins.')
  })

  it('lets an account undo a removal from its history', async ({ phone }) => {
    await alice.add('poem')
    await alice.visit(phone, 'pins?search=poem')
    await phone.press('Remove poem')
    await phone.confirm('Remove')
    await phone.see('No matching pins.')
    await phone.follow('History')
    const operation = phone.page.getByRole('listitem').filter({ hasText: 'Unpinned 1 pin: poem' })
    await operation.waitFor()
    await phone.expectTidy('accounts-history')
    await operation.getByRole('button').click()
    await phone.confirm('Undo')
    await phone.see('Restored 1 pin.')
    await phone.open('pins')
    await phone.row('poem').getByText('Pinned').waitFor()
  })

  it('pages through requests, and keeps the focus while searching', async ({ phone, api, stage }) => {
    const pia = await createAccount(stage, 'pia')
    onTestFinished(async () => void (await api.removeAccount('pia', { isForced: true })))
    phone.discardAfterTest()
    await pia.add('oldest')
    await Promise.all(Array.from({ length: 25 }, (_, i) => pia.client.pin(cidOf(`${i}`), { name: `photo ${i}` })))
    await pia.visit(phone, 'pins')
    await phone.press('Older')
    await phone.row('oldest').waitFor()
    expect(await phone.row('photo').count()).toBe(0)
    await phone.type('Search pins', ' Phóto ')
    await phone.row('photo 24').waitFor()
    await phone.page.keyboard.type('2')
    await expect.poll(() => phone.row('photo').count()).toBe(6)
  })

  it('asks for a login after a revocation, and offers only what the next token allows', async ({
    ui,
    phone,
    stage,
  }) => {
    const rita = await createAccount(stage, 'rita')
    phone.discardAfterTest()
    await rita.add('sketch')
    await rita.client.createToken({ account: 'rita', label: 'child', scopes: ['read'] })
    await rita.visit(phone, 'pins')
    await phone.row('sketch').waitFor()
    await ui.open('accounts/rita')
    await ui.press('Revoke laptop')
    await ui.see('The tokens that were created with it are revoked too.')
    await ui.confirm('Revoke')
    await ui.row('read, pin, unpin, add').getByText('Revoked').waitFor()
    await phone.see('Your session has ended, because the token was revoked.')
    await phone.logInWithToken(rita.token)
    await phone.see(/^The token was revoked\./)
    const [reader, adder] = [await rita.createToken('reader', ['read']), await rita.createToken('adder', ['add'])]
    await Promise.all([phone.page.waitForEvent('load'), phone.logInWithToken(reader)])
    await phone.row('sketch').waitFor()
    expect(await navigationOf(phone)).toEqual(['Pins', 'Public', 'History', 'Tokens'])
    expect(await phone.button(/^(Pin|Remove)/).count()).toBe(0)

    await phone.press('Menu')
    await phone.press('Log out')
    await phone.logInWithToken(adder)
    await phone.see('This token cannot list pins')
    await phone.follow('Add')
    await phone.upload(textFile('more'))
    await phone.see('Added')
    expect(await phone.page.getByRole('main').getByRole('link').count()).toBe(0)
  })
}
