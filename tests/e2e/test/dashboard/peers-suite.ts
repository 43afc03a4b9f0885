import { expect } from 'vitest'
import { type DashboardTab, USER } from '../../src/dashboard-tab.ts'
import type { Peer } from '../../src/peer.ts'
import { cidOf } from '../../src/pins.ts'
import { it } from './stage.ts'

const factOf = ({ page }: DashboardTab, name: string, text: RegExp) =>
  page.locator(`dt:text("${name}") + dd`, { hasText: text })

export function peersSuite(): void {
  it('shows peers and their connectivity, also on a phone in dark mode', async ({ phone, peer, stage }) => {
    phone.discardAfterTest()
    await phone.connect(peer.restUrl, stage.authorization).open('peers')
    await phone.see('All peers can reach each other.')
    await phone.expectAccessible()
    await phone.page.getByRole('row').getByRole('link', { name: 'peer1' }).click()
    await phone.see('entries applied', /^Safe to stop$/, /IPFS Cluster is READY/)
    await phone.page.getByLabel('Search settings').fill('restapi.basic_auth')
    await phone.see('XXX_hidden_XXX')
    await phone.expectAccessible()
    const widths = await phone.page.evaluate<number[]>('[document.documentElement.scrollWidth, innerWidth]')
    expect(widths[0]).toBe(widths[1])
  })

  it('names and finds the roles as `peers ls` does', async ({ ui }) => {
    await ui.open('peers?search=voter')
    const roles = ui.page.locator('.peer-list [data-label=Role] .badge')
    await expect.poll(() => roles.allTextContents()).toEqual(['Voter', 'Voter'])
  })

  it("shows a peer's IPFS ID, and starts and ends its maintenance", async ({ ui, api, peer }) => {
    await ui.open(`peers/${peer.id}`)
    await ui.press('Copy IPFS ID')
    await expect.poll(() => ui.clipboard()).toBe((await api.id()).ipfs.id)
    await ui.press('Start maintenance')
    await ui.type('Duration', 'soon')
    await ui.page.keyboard.press('Enter')
    await ui.dialog.getByRole('alert').waitFor()
    await ui.type('Duration', '45m')
    await ui.page.keyboard.press('Enter')
    await ui.see('This peer is in maintenance until')
    const [state] = await Array.fromAsync(api.adminStates())
    expect(((state?.maintenanceUntil ?? 0) - Date.now()) / 60_000).toBeCloseTo(45, -0.5)
    await ui.expectAccessible()
    await ui.press('End maintenance')
    await ui.button('Start maintenance').waitFor()
    expect(await Array.fromAsync(api.adminStates())).toEqual([])
  })

  it('invites a peer after asking for the password again, and revokes the invitation', async ({ ui, api }) => {
    const { page } = ui
    await ui.open('peers')
    await ui.press('Add a peer')
    await ui.type('Number of peers', '2')
    await ui.type('Password', 'wrong')
    await page.keyboard.press('Enter')
    await ui.see('Wrong username or password.')
    await ui.expectAccessible()
    await ui.type('Password', USER.password)
    await page.keyboard.press('Enter')
    await ui.press('Copy command')
    await expect.poll(() => ui.clipboard()).toMatch(/^ipfs-cluster-service init --join \S+$/)
    await ui.confirm('Close')
    await ui.see('used 0 of 2')
    await ui.press('Revoke')
    await ui.see('1 earlier invitation')
    expect(await page.getByText(/^Revoked$/).isVisible()).toBe(false)
    expect(await page.locator('.panel h2').allTextContents()).toEqual(['Peers', 'Connectivity', 'Invitations'])
    await page.getByText('1 earlier invitation').click()
    await ui.see(/^Revoked$/)
    expect((await api.invitations()).invitations).toMatchObject([{ state: 'revoked', uses: 2 }])
  })

  it("follows a peer's pins, warns before their only holder stops, and drains it", async ({ ui, api, stage }) => {
    const holder = stage.cluster.peers[1] as Peer
    const drained = async () => (await Array.fromAsync(api.adminStates())).map(({ peer }) => peer)
    await ui.open(`peers/${holder.id}`)
    await factOf(ui, 'Safe to wipe its disk', /^Yes$/).waitFor()
    const cid = await stage.addOn([holder], 'first')
    await stage.addOn([holder], 'second')
    await factOf(ui, 'Allocated pins', /^2$/).waitFor()
    await factOf(ui, 'Safe to wipe its disk', /^No2 pins.*drain the peer first/).waitFor()
    await ui.press('Start maintenance')
    await ui.page.locator('dialog .plan.bad', { hasText: '2 pins would be unavailable' }).waitFor()
    await ui.expectTidy('maintenance')
    await ui.press('Cancel')

    await ui.press('Drain')
    await ui.see('2 pins will move to other peers')
    await ui.expectAccessible()
    expect(await drained()).toEqual([])
    await ui.confirm('Drain')
    await ui.see(/is drained\./)
    expect(await drained()).toEqual([holder.id])
    expect((await api.allocation(cid)).allocations).not.toContain(holder.id)
    await ui.dialog.locator('footer button').click()
    await factOf(ui, 'Allocated pins', /^0$/).waitFor()
    await factOf(ui, 'Safe to wipe its disk', /^Yes$/).waitFor()
    await ui.open('peers')
    await ui.row('Draining').getByRole('link').click()
    await ui.press('Undrain')
    await ui.button('Undrain').waitFor({ state: 'detached' })
    expect(await drained()).toEqual([])
  })

  it('previews what blocks a drain or a removal, and shows the error in the dialog', async ({ ui, stage }) => {
    const { id } = stage.cluster.peers[2] as Peer
    await stage.addOn(stage.cluster.peers, 'everywhere')
    await ui.open(`peers/${id}`)
    const previews = {
      Drain: ui.dialog.locator('.plan.bad', { hasText: 'No other peer can take 1 pin' }),
      Remove: ui.dialog.getByText('1 pin will have one copy fewer'),
    }
    for (const [action, preview] of Object.entries(previews)) {
      await ui.press(action)
      await preview.waitFor()
      await ui.confirm(action)
      await ui.dialog.getByRole('alert').waitFor()
      expect(await ui.page.locator('.notice').count()).toBe(0)
      await ui.expectTidy(action)
      await ui.page.keyboard.press('Escape')
    }
  })

  it('says what the cluster will not survive after a removal, and what the machine still has', async ({ ui, peer }) => {
    const removed = { removed: true, moved: 0, pending: 0, short: 0, why: '' }
    const isAllowed = (url: URL) => url.searchParams.get('allow-one-copy') === 'true' && !url.searchParams.has('force')
    // Any other request would remove the peer for real.
    await ui.page.route('**/remove*', (route) => route.abort())
    await ui.page.route(isAllowed, (route) => route.fulfill({ body: `${JSON.stringify(removed)}\n` }))
    await ui.open(`peers/${peer.id}`)
    await ui.press('Remove')
    await ui.see('After this removal, the cluster will not survive the failure of a peer: writes will need all 2')
    await ui.page.getByLabel('Accept fewer copies').check()
    await ui.confirm('Remove')
    await ui.see('The removed machine still has:', 'the cluster secret', 'passwords')
    await ui.expectAccessible()
  })

  it('shows the stuck pins of a removal, and does not treat a truncated stream as success', async ({ ui, peer }) => {
    const stuck = { count: 3, examples: [{ cid: cidOf('big'), name: 'big', why: 'no peer has room for 100 kB' }] }
    const stall = { cause: 'there is no quorum', fix: 'Start a peer.' }
    const progress = { removed: false, moved: 1, pending: 3, short: 0, why: '', stuck, stall }
    await ui.page.route('**/remove*', (route) => route.fulfill({ body: `${JSON.stringify(progress)}\n` }))
    await ui.open(`peers/${peer.id}`)
    await ui.pressAndConfirm('Remove')
    await ui.see('3 pins cannot move', 'no peer has room', 'Stalled: there is no quorum')
    await ui.page.locator('dialog [role=alert]', { hasText: 'updates were interrupted' }).waitFor()
    await ui.expectAccessible()
  })
}
