import { PinType } from '@cluster/interface'
import { expect } from 'vitest'
import { USER } from '../../src/dashboard-tab.ts'
import { expectFits } from '../../src/layout.ts'
import { cidOf } from '../../src/pins.ts'
import { it } from './stage.ts'

/** One more than the list loads at once. */
const LOGS = 101
const XSS = '<img src=x onerror=document.title=1>'

export function pinsSuite(): void {
  it('edits a pin without overwriting a concurrent change', async ({ ui, api, stage }) => {
    const cid = await stage.add('edited twice', { name: 'first' })
    await ui.open(`pins/${cid}`)
    await ui.press('Edit')
    await ui.page.getByLabel('Name').fill('ours')
    await ui.expectAccessible()
    await api.pin(cid, { name: 'theirs', metadata: { html: '<b>' } })
    await ui.press('Save')
    await ui.heading('ours').waitFor()
    expect(await api.allocation(cid)).toMatchObject({ name: 'ours', metadata: { html: '<b>' } })
  })

  it('gives a dialog the focus before the next key can arrive', async ({ ui, stage }) => {
    await ui.open(`pins/${await stage.add('memo')}`)
    const hasFocus = await ui.button('Edit').evaluate(async (button) => {
      button.click()
      // Preact renders in a microtask.
      await Promise.resolve()
      return button.ownerDocument.activeElement.matches('dialog input')
    })
    expect(hasFocus).toBe(true)
  })

  it('restores an unpinned pin with all its options', async ({ ui, api, stage }) => {
    const folder = await stage.add({ 'folder/update': 'the update' }, { name: 'original' })
    const { cid } = await api.pinPath(`/ipfs/${folder}/update`, { pinUpdate: folder })
    await ui.open(`pins/${cid}`)
    await ui.see('Update of')
    await ui.heading('original').waitFor()
    await ui.pressAndConfirm('Unpin')
    await ui.see('This CID is not pinned.')
    await ui.press('Undo')
    // Pinning the CID again would have lost this option.
    await ui.see('Update of')
  })

  it('does not let the Undo of a notice overwrite a newer pin', async ({ ui, api, stage }) => {
    const cid = await stage.add('pinned again', { name: 'older' })
    await ui.open(`pins/${cid}`)
    await ui.pressAndConfirm('Unpin')
    await ui.see('Unpinned older.')
    await api.pin(cid, { name: 'newer' })
    await ui.press('Undo')
    await ui.see('has been pinned again')
    expect(await api.allocation(cid)).toMatchObject({ name: 'newer' })
  })

  it('searches metadata, unpins a selection, and undoes the unpin', async ({ ui, api, stage }) => {
    const { page } = ui
    const options = { name: 'tagged', metadata: { html: `${XSS} payload` } }
    const cid = await stage.add('found by its metadata', options)
    await ui.open('pins')
    await page.getByLabel('Search pins').fill('> PAYLOAD')
    await ui.see(/^1 pin$/)
    await page.waitForURL(/PAYLOAD/)
    await page.getByLabel('Select tagged').waitFor()
    await page.getByLabel('Select all loaded pins').check()
    expect(await page.getByLabel('Select tagged').isChecked()).toBe(true)
    await ui.expectAccessible()
    await ui.pressAndConfirm('Unpin')
    await ui.see('No matching pins.')
    await expect(api.allocation(cid)).rejects.toMatchObject({ status: 404 })
    const [operation = ''] = (await (await ui.request('/history/operations')).text()).split('\n')
    expect(JSON.parse(operation)).toMatchObject({
      command: 'dashboard',
      user: USER.user,
      held_until: expect.any(String),
    })
    await ui.press('Undo')
    await ui.see('Restored 1 pin.')
    await ui.link('tagged').waitFor()
    expect(await api.allocation(cid)).toMatchObject(options)
  })

  it('keeps the focus while searching, and exports and copies what matches', async ({ ui, stage }) => {
    const cid = await stage.add('report', { name: '=Quarterly report, "final" \u202egpj.exe' })
    await stage.confirmed(cid, 1)
    await ui.open('pins')
    await ui.type('Search pins', 'quar')
    await ui.page.waitForURL(/search=quar$/)
    await ui.see(/^1 pin$/)
    await ui.page.keyboard.type('terly')
    await ui.page.waitForURL(/search=quarterly/)
    await ui.see('\\u202egpj.exe')
    expect(await ui.exportCsv()).toEqual([
      expect.stringContaining(`"${cid}","'=Quarterly report, ""final"" \\u202egpj.exe",6,`),
    ])
    await ui.press(/^Copy CID of =Quarterly/)
    await ui.see('Copied.')
    expect(await ui.clipboard()).toBe(cid)
  })

  it('sorts by size and by name, and exports the selection in that order', async ({ ui, stage }) => {
    const { page } = ui
    const sizes = { 'b.ogg': 900_000, 'c.ogg': 20, 'a.ogg': 10 }
    for (const [name, size] of Object.entries(sizes))
      await stage.confirmed(await stage.add('x'.repeat(size), { name }), 1)
    const names = () => page.locator('.pins .what a').allTextContents()
    await ui.open('pins')
    await ui.press('Size')
    await expect.poll(async () => (await names())[0]).toBe('b.ogg')
    await ui.expectAccessible()
    await ui.press('Name')
    await page.getByLabel('Search pins').fill('.ogg')
    await expect.poll(names).toEqual(['a.ogg', 'b.ogg', 'c.ogg'])
    await ui.press('Name')
    await expect.poll(names).toEqual(['c.ogg', 'b.ogg', 'a.ogg'])
    for (const name of ['a.ogg', 'c.ogg']) await page.getByLabel(`Select ${name}`).check()
    await expectFits(page, 'selection')
    const csv = String((await ui.download(ui.button('Export CSV'))).bytes)
    expect(csv.split('\r\n').map((row) => row.split(',')[1])).toEqual(['name', '"c.ogg"', '"a.ogg"', undefined])
  })

  it('shows the error of an edit in its dialog', async ({ ui, stage }) => {
    for (const name of ['invoice 1', 'invoice 2']) await stage.add(name, { name })
    await ui.open('pins?search=invoice')
    await ui.see(/^2 pins$/)
    await ui.page.getByLabel('Select all loaded pins').check()
    await ui.press('Edit')
    await ui.page.getByLabel('Expires').fill('2020-01-02')
    await ui.press('Save')
    await ui.dialog.getByText('is in the past').waitFor()
    await expectFits(ui.page, 'edit-selection')
  })

  it('unpins exactly the pins that matched, and undoes that from the history', async ({ ui, api, stage }) => {
    const { page } = ui
    const matches = async () =>
      (await Array.fromAsync(api.allocations(PinType.all, { search: 'postgres' }))).map(({ cid }) => cid)
    const logs = Array.from({ length: LOGS }, (_, n) => `log ${n}`)
    await stage.add(Object.fromEntries(logs.map((log) => [`logs/${log}`, log])), { name: 'all logs' })
    await Promise.all(logs.map((log, n) => api.pin(cidOf(log), { name: `postgres-wal-${n}.gz` })))
    await ui.open('pins?search=all%20logs')
    await ui.see(/^1 pin$/)
    await page.getByLabel('Select all loaded pins').check()
    await ui.see('1 selected')
    await page.getByLabel('Search pins').fill('postgres')
    await ui.see('100 pins so far')
    expect(await page.locator('.selection').count()).toBe(0)
    expect(await ui.exportCsv()).toHaveLength(LOGS)
    await page.getByLabel('Select all loaded pins').check()
    await ui.expectAccessible()
    await ui.press('Select all that match')
    await ui.see(`${LOGS} selected`)
    await ui.press('Unpin')
    await ui.see(`Unpin ${LOGS} pins?`)
    const late = await stage.add('late', { name: 'postgres-late' })
    await ui.confirm('Unpin')
    await ui.see(`Unpinned ${LOGS} pins.`)
    expect(await matches()).toEqual([late])

    await ui.follow('History')
    await ui.see('content kept until')
    await ui.expectAccessible()
    await ui
      .button(/^Undo operation/)
      .first()
      .click()
    await ui.see(`${LOGS} pins will be pinned again.`)
    await ui.expectAccessible()
    expect(await matches()).toEqual([late])
    await ui.confirm('Undo')
    await ui.see(`Restored ${LOGS} pins.`)
    const restored = await matches()
    expect(restored).toHaveLength(LOGS + 1)
    await Promise.all(restored.map((cid) => api.unpin(cid)))
  })
}
