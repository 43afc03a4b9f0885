import { expect } from 'vitest'
import { textFile } from '../../src/dashboard-tab.ts'
import { cidOf } from '../../src/pins.ts'
import { it, PATIENT, useCluster } from './stage.ts'

export function crdtSuite(): void {
  useCluster(
    async (cluster) => {
      const peer = await cluster.addPeer({ consensus: 'crdt' })
      // A pin of missing content then fails soon.
      await peer.configure({ 'ipfs_connector.embedded.pin_timeout': '2s' })
      peer.start()
      await peer.ready(PATIENT.timeoutMs)
    },
    { hasLogin: false },
  )

  // This test counts all pins, so it comes first.
  it('runs the tools', async ({ ui, stage }) => {
    await stage.confirmed(await stage.add('in crdt mode'), 1)
    await ui.open('tools')
    for (const name of ['Download backup', 'Verify', 'Show plan']) await ui.press(name)
    await ui.see('The backup is complete: 1 pin', 'No fault was found on 1 peer', 'Nothing to move.')
    await ui.pressAndConfirm('Collect garbage')
    await ui.see(/Removed \d+ blocks? \(.+\) on 1 peer/)
  })

  it('offers maintenance, but no invitation and no removal', async ({ ui, api, peer }) => {
    await ui.open('peers')
    await ui.see(/^Synced$/)
    await ui.press('Add a peer')
    await ui.see('A crdt cluster has no invitations.', 'init --consensus crdt --ipfs embedded --custom-secret')
    await ui.expectAccessible()
    await ui.open(`peers/${peer.id}`)
    await ui.see('CRDT DAG')
    expect(await ui.button('Remove').count()).toBe(0)
    await ui.pressAndConfirm('Start maintenance')
    await ui.see('This peer is in maintenance until')
    await api.endMaintenance(peer.id)
  })

  it('says why the cluster cannot have accounts', async ({ ui }) => {
    await ui.open('accounts')
    await ui.press('Create account')
    await ui.see('You are not logged in')
    await ui.type('Name', 'bob')
    await ui.confirm('Create account')
    expect(await ui.dialog.getByRole('alert').textContent()).toMatch(/crdt.*Accounts need raft/i)
  })

  it('uploads, edits and undoes', async ({ ui, api }) => {
    await ui.openUploadForm()
    await ui.upload(textFile('crdt'))
    await ui.follow('View pin')
    await ui.press('Edit')
    await ui.type('Name', 'renamed')
    await ui.press('Save')
    await ui.see('Options changed')
    await ui.pressAndConfirm('Unpin')
    await ui.see('Unpinned renamed.')
    await ui.open('history')
    await ui.page.getByRole('listitem').filter({ hasText: 'Unpinned 1 pin' }).getByRole('button').click()
    await ui.see('1 pin will be pinned again.')
    await ui.confirm('Undo')
    await ui.see('Restored 1 pin.')
    expect(await api.allocation(cidOf('crdt'))).toMatchObject({ name: 'renamed' })
  })

  it('says which content an undo cannot bring back', async ({ ui, api }) => {
    await api.pin(cidOf('collected'), { name: 'tax' })
    await api.unpin(cidOf('collected'))
    await ui.open('history?search=tax')
    await ui.press(/^Undo operation/)
    const gone = 'The content of 1 pin is missing: tax.'
    await ui.see(gone)
    await ui.expectAccessible()
    await ui.confirm('Undo')
    await ui.page.locator('.notice.bad', { hasText: gone }).waitFor()
    expect(await ui.page.getByText('Restored').count()).toBe(0)
  })

  it('lists a change of a pin that has the same timestamp as the version before', async ({ ui, api, stage }) => {
    const cid = await stage.add('draft', { name: 'draft' })
    // Timestamps are stored in whole seconds.
    await ui.page.route(`**/pins/${cid}/explain`, async (route) => {
      const body = await (await route.fetch()).json()
      await route.fulfill({ json: { ...body, pin: { ...body.pin, timestamp: '2026-01-02T03:04:05Z' } } })
    })
    await Promise.all([ui.page.waitForResponse(new RegExp(`history.*${cid}`)), ui.open(`pins/${cid}`)])
    await api.pin(cid, { name: 'final' })
    await ui.see('Options changed')
  })

  it('shows the attempts and the next retry of a failed pin', async ({ ui, api }) => {
    await ui.open(`pins/${(await api.pin(cidOf('lost'), { name: 'holiday-videos-2019.tar' })).cid}`)
    await ui.see(/\d+ attempts?, next retry in/)
    await ui.expectAccessible()
  })
}
