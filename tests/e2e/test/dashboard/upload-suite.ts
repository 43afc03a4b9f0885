import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { PinType } from '@cluster/interface'
import { eventually } from '@cluster/testkit'
import { expect } from 'vitest'
import { textFile } from '../../src/dashboard-tab.ts'
import { cidOf } from '../../src/pins.ts'
import { it } from './stage.ts'

const XSS = '<img src=x onerror=document.title=1>'

export function uploadSuite(): void {
  it('adds files, shows their replication, and renders HTML in names as text', async ({ ui }) => {
    const large = { name: '100% ü+.txt', bytes: Buffer.alloc(100_000, 1) }
    await ui.openUploadForm()
    await ui.page.getByLabel('Pin name').fill(XSS)
    await ui.upload(textFile('a file.txt'), large)
    await ui.see('Added', /^Pinned$/)
    await ui.expectAccessible()
    await ui.follow('View pin')
    await ui.heading(XSS).waitFor()
    expect(await ui.page.locator('img[src=x]').count()).toBe(0)
    expect((await ui.download(ui.link(large.name))).bytes.equals(large.bytes)).toBe(true)
    await ui.expectAccessible()
  })

  it('preserves the structure of a dropped or selected directory', async ({ ui, stage }) => {
    const { page } = ui
    const folder = join(stage.cluster.folder, 'photos')
    await mkdir(join(folder, 'summer'), { recursive: true })
    await writeFile(join(folder, 'all.txt'), 'all')
    await writeFile(join(folder, 'summer/sea.txt'), 'sea')
    const added = async () => {
      await ui.see('Added', 'photos/summer/sea.txt')
      await ui.follow('View pin')
      await ui.heading('photos').waitFor()
      return page.url()
    }
    await ui.openUploadForm()
    await page.getByLabel('Choose a directory').setInputFiles(folder)
    const chosen = await added()
    await ui.press('summer')
    await ui.link('sea.txt').waitFor()

    await ui.openUploadForm()
    const { x, y } = (await page.getByText('Drop files or directories here').boundingBox()) ?? { x: 0, y: 0 }
    const devtools = await page.context().newCDPSession(page)
    const data = { items: [], files: [folder], dragOperationsMask: 1 }
    for (const type of ['dragEnter', 'dragOver', 'drop'] as const)
      await devtools.send('Input.dispatchDragEvent', { type, x: x + 5, y: y + 5, data })
    expect(await added()).toBe(chosen)

    await ui.openUploadForm()
    await ui.upload(textFile('photos', 'other photos'))
    await ui.see('Added', /The name “photos” goes to this upload/)
  })

  it("names unrelated uploads of two files differently, and finds one by a file's name", async ({ ui, api }) => {
    for (const names of [
      ['a', 'b'],
      ['Résumé.pdf', 'portrait.jpg'],
    ]) {
      await ui.openUploadForm()
      await ui.upload(...names.map((name) => textFile(name)))
      await ui.link('View pin').waitFor()
    }
    const pins = await Array.fromAsync(api.allocations(PinType.all, { search: '2 files' }))
    expect(new Set(pins.map(({ name }) => name)).size).toBe(2)
    await ui.open('pins?search=resume')
    await ui.see(/^1 pin$/)
    await ui.page.locator('.pins .what a').click()
    await ui.link('Résumé.pdf').waitFor()
  })

  it('keeps the name of a CID that is pinned or uploaded again', async ({ ui, api, stage }) => {
    const options = { name: 'Minutes', metadata: { team: 'web' } }
    const cid = await stage.add('minutes', options)
    await ui.open('pins')
    await ui.press('Pin')
    await ui.page.getByLabel(/^Content/).fill(cid)
    // Submit before the preview has arrived.
    await ui.page.keyboard.press('Enter')
    await ui.see('This CID is already pinned as Minutes')
    await ui.expectAccessible()
    await ui.press('Cancel')
    await ui.openUploadForm()
    await ui.upload(textFile('a.txt', 'minutes'))
    await ui.see(/^This content was pinned already, and keeps its name "Minutes/)
    expect(await api.allocation(cid)).toMatchObject(options)
  })

  it('makes a direct pin recursive when its content is uploaded', async ({ ui, api }) => {
    await api.pin(cidOf('direct'), { mode: 'direct', name: 'direct' })
    await ui.openUploadForm()
    await ui.upload(textFile('a.txt', 'direct'))
    await ui.link('View pin').waitFor()
    await expect.poll(() => api.allocation(cidOf('direct'))).toMatchObject({ name: 'direct', mode: 'recursive' })
  })

  it('replaces an expired pin when its content is uploaded', async ({ ui, api }) => {
    const cid = cidOf('expired')
    await ui.request(`/pins/${cid}?name=expired&expire-in=1s`, 'POST')
    const expiry = Date.now() + 1_000
    await ui.openUploadForm()
    await eventually(() => Date.now() > expiry)
    await ui.upload(textFile('a.txt', 'expired'))
    await ui.link('View pin').waitFor()
    expect(await (await ui.request(`/allocations/${cid}`)).json()).toMatchObject({
      name: 'a.txt',
      expire_at: '0001-01-01T00:00:00Z',
    })
    await api.unpin(cid)
  })

  it('asks before a reload ends an upload', async ({ ui }) => {
    const { page } = ui
    await ui.openUploadForm()
    const held = Promise.withResolvers<void>()
    await page.route('**/add?*', (route) => held.promise.then(() => route.continue()))
    // Browsers ask only after a user has acted in the page.
    await page.getByLabel('Pin name').click()
    await ui.upload(textFile('slow'))
    await ui.button('Cancel').waitFor()
    const asked = page.waitForEvent('dialog')
    await page.evaluate('setTimeout(() => location.reload())')
    expect((await asked).type()).toBe('beforeunload')
    await (await asked).dismiss()
    held.resolve()
    await ui.link('View pin').waitFor()
  })

  it('uploads to the same CID as ctl, with a hash function, a chunker, a layout and a wrapper', async ({
    ui,
    stage,
  }) => {
    const file = join(stage.cluster.folder, 'notes.txt')
    // Each option must change the CID. The layouts differ only if a file has more than 174 chunks.
    await writeFile(file, Buffer.alloc(200 * 100, 'note'))
    ui.discardAfterTest()
    await ui.openUploadForm()
    await ui.page.getByText(/^Options/).click()
    await ui.type('Hash function', 'sha2-512')
    await ui.type('Chunker', 'size-100')
    for (const label of ['trickle layout', 'Wrap in a directory']) await ui.page.getByLabel(label).check()
    await ui.page.getByLabel('Choose files').setInputFiles(file)
    const [shown] = String(await ui.page.locator('.result .mono').textContent()).split(/\s/)
    const flags = ['--hash=sha2-512', '--chunker=size-100', '--layout=trickle', '--wrap-with-directory']
    expect(await stage.ctl('add', '-Q', '--cid-version=1', ...flags, file)).toBe(`${shown}\n`)
  })
}
