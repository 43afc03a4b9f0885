import { expect } from 'vitest'
import { USER } from '../../src/dashboard-tab.ts'
import { it } from './stage.ts'

export function loginSuite(): void {
  it('requires a login and stores no password', async ({ ui, peer }) => {
    await ui.connect(peer.restUrl).load('')
    await ui.logIn('wrong')
    await ui.see('Wrong username or password.')
    await ui.expectAccessible()
    await ui.logIn()
    await ui.see('Cluster is healthy', 'Failure tolerance', `Logged in as ${USER.user}`)
    expect(JSON.stringify(await ui.page.context().storageState())).not.toContain(USER.password)
    await ui.expectAccessible()
  })

  it('keeps form input when the session expires', async ({ ui, api, stage }) => {
    const cid = await stage.add('edited during a login')
    await ui.open(`pins/${cid}`)
    await ui.press('Edit')
    await ui.page.getByLabel('Name').fill('mine')
    await ui.page.context().clearCookies()
    await ui.see('This cluster requires authentication.')
    await ui.logIn()
    await ui.page.getByText('This cluster requires authentication.').waitFor({ state: 'detached' })
    expect(await ui.page.getByLabel('Name').inputValue()).toBe('mine')
    await api.unpin(cid)
  })
}
