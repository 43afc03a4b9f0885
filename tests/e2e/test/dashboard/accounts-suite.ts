import type { RestClient } from '@cluster/rest-api/client'
import { expect, onTestFinished } from 'vitest'
import { cidOf } from '../../src/pins.ts'
import { createAccount } from './account.ts'
import { it } from './stage.ts'

/** The tests that list all accounts need to be alone with theirs. */
const removeAfterTest = (api: RestClient, name: string) =>
  onTestFinished(async () => void (await api.removeAccount(name, { isForced: true })))

export function accountsSuite(): void {
  it('warns before the first account, and keeps the form after an error', async ({ ui, api }) => {
    await ui.open('accounts')
    await ui.press('Create account')
    await ui.see('The first account ends anonymous access')
    await ui.type('Name', 'ann')
    await ui.type('Storage', 'lots')
    await ui.confirm('Create account')
    await ui.see('Storage: "lots" is not valid.')
    await ui.expectTidy('accounts-create')
    await ui.type('Storage', '1 GiB')
    await ui.page.keyboard.press('Enter')
    await ui.see('of 1.1 GB')
    removeAfterTest(api, 'ann')
    expect((await api.account('ann')).quota).toEqual({ bytes: 2 ** 30 })
  })

  it('changes only the limits that were edited', async ({ ui, api }) => {
    await api.createAccount('ben', { bytes: 2 ** 30 })
    removeAfterTest(api, 'ben')
    await ui.open('accounts/ben')
    await ui.press('Edit quota')
    await api.setQuota('ben', { bytes: 100_000, replication: 1 })
    await ui.type('Pins', '30')
    await ui.confirm('Save')
    await ui.see('of 30')
    expect((await api.account('ben')).quota).toEqual({ pins: 30, bytes: 100_000, replication: 1 })
  })

  it('shows a new token once, with a command whose URL accepts it', async ({ ui, api }) => {
    await api.createAccount('cleo')
    removeAfterTest(api, 'cleo')
    await ui.open('accounts/cleo')
    await ui.press('Create token')
    await ui.type('Label', 'laptop')
    await ui.page.getByLabel('Expires').fill('2099-01-02')
    await ui.page.getByLabel('Time (optional)').fill('03:04')
    await ui.confirm('Create token')
    const command = await ui.page.getByText(/^ipfs pin remote service add cleo http/).textContent()
    const [url, token = ''] = String(command).split(' ').slice(-2)
    expect((await fetch(`${url}/pins`, { headers: { authorization: `Bearer ${token}` } })).status).toBe(200)
    expect(await api.tokens({ account: 'cleo' })).toMatchObject([
      { label: 'laptop', scopes: ['read', 'pin', 'unpin', 'add'], expiresAt: new Date('2099-01-02T03:04').getTime() },
    ])
    await ui.see('It also logs in to this dashboard')
    await ui.expectTidy('accounts-new-token')
    await ui.confirm('Done')
    await ui.row('laptop').getByText('Active').waitFor()
    expect(await ui.page.content()).not.toContain(token)
  })

  it('suspends an account, which is told so, exports the usage, and resumes it', async ({ ui, phone, stage }) => {
    const dora = await createAccount(stage, 'dora')
    removeAfterTest(stage.api, 'dora')
    phone.discardAfterTest()
    await dora.visit(phone, 'tokens')
    await phone.see('Used for this login')
    await ui.open('accounts/dora')
    await ui.pressAndConfirm('Suspend')
    await ui.see('Suspended since')
    await ui.expectTidy('accounts-suspended')
    await ui.follow('Accounts')
    await ui.row('dora').getByText('Suspended').waitFor()
    expect(String((await ui.download(ui.button('Export CSV'))).bytes)).toMatch(
      /^account,.*\r\n"dora",".+Z",".+Z",.*,30,100000,1,\r\n$/,
    )
    await phone.see('This account is suspended.')
    await phone.expectTidy('accounts-own-suspended')
    await phone.press('Log out')
    await phone.logInWithToken(dora.token)
    await phone.dialog.getByText('This account is suspended.').waitFor()
    await ui.follow('dora')
    await ui.press('Resume')
    await ui.page.getByText('Suspended since').waitFor({ state: 'detached' })
    await phone.logInWithToken(dora.token)
    await phone.see('Used for this login')
  })

  it("lets an administrator share an account's pin, in the account's name", async ({ ui, api, stage }) => {
    const emil = await createAccount(stage, 'emil')
    removeAfterTest(api, 'emil')
    const cid = await emil.add('flyer')
    await ui.open('accounts/emil')
    expect(await (await fetch(await ui.share('flyer'))).text()).toBe('flyer')
    expect(await api.shares({ cid })).toMatchObject([{ account: 'emil', cid, fileName: 'flyer' }])
    await ui.expectTidy('accounts-share')
    await ui.press('Stop sharing')
    await ui.see('The link to flyer has ended.')
  })

  it("separates the administrator's pin from the requests", async ({ ui, api, stage }) => {
    const { page } = ui
    const cid = await (await createAccount(stage, 'finn')).add('recipe')
    removeAfterTest(api, 'finn')
    await ui.open(`pins/${cid}`)
    await ui.see('Only requests of accounts keep this CID pinned.')
    expect(await ui.button(/Edit|Unpin/).count()).toBe(0)
    await api.pin(cid, { name: 'mine', metadata: { team: 'web' }, expireAt: 4_102_444_800n * 10n ** 9n })
    await ui.press('Edit')
    // The request never expires, so neither does the combined pin.
    expect(await page.getByLabel('Expires').inputValue()).not.toBe('')
    const metadata = await page.getByLabel(/^Metadata (key|value)/).all()
    expect(await Promise.all(metadata.map((field) => field.inputValue()))).toEqual(['team', 'web', '', ''])
    await ui.confirm('Cancel')
    expect(await page.content()).not.toContain('pin-requested-by')
    await ui.press('Unpin')
    await ui.see('The content stays pinned for finn.')
    await ui.confirm('Unpin')
    await ui.see('1 CID stays pinned for accounts or other names.')
    await ui.press('Undo')
    await ui.see('Restored 1 pin.')

    await ui.open('pins')
    await ui.type('Search pins', 'mi')
    await page.waitForURL(/search=mi$/)
    await page.keyboard.type('ne')
    await page.waitForURL(/search=mine$/)
    await page.getByLabel('Select mine').check()
    await ui.pressAndConfirm('Unpin')
    await ui.see('1 CID stays pinned for accounts or other names.')
    await ui.open(`pins/${cid}`)
    await ui.follow('finn')
    await ui.row('recipe').waitFor()
    await ui.expectTidy('accounts-account')
  })

  it('removes an account only after a confirmation that covers its pins', async ({ ui, api, stage }) => {
    const { client } = await createAccount(stage, 'gus')
    removeAfterTest(api, 'gus')
    for (const name of ['one', 'two']) await client.pin(cidOf(name), { name })
    await ui.open('accounts')
    await ui.row('gus').getByText('of 30').waitFor()
    await ui.follow('gus')
    await ui.press('Remove account')
    await ui.page.getByLabel('Also remove its 2 pins.').check()
    await ui.confirm('Remove account')
    await ui.see('No accounts yet.')
    await ui.page.locator('.notice', { hasText: 'Removed gus.' }).getByRole('button', { name: 'Undo' }).click()
    await ui.see('Restored gus.')
    expect((await api.account('gus')).usage.pins).toBe(2)
  })
}
