import { PinKey, PinType } from '@cluster/interface'
import { eventually } from '@cluster/testkit'
import { beforeAll, expect } from 'vitest'
import { expectFits } from '../../src/layout.ts'
import { currentStage, it, PATIENT } from './stage.ts'

const VERSIONS = 7
const UPLOADS = ['letter.docx', 'tax return 2026.pdf', 'holiday.jpg']
/** With the site's one version. */
const PINS = UPLOADS.length + 1 + VERSIONS

/** Stores a version with the mark that `ipfs-cluster-ctl save` gives it, and waits until it is pinned. */
async function backUp(name: string, diary: string): Promise<string> {
  const { add, api } = currentStage()
  const options = { name, keep: VERSIONS, metadata: { [PinKey.savedFrom]: `laptop:/home/${name}` } }
  const cid = await add({ [`${name}/work/2026/diary.txt`]: diary }, options)
  await eventually(async () => (await api.requests({ cids: [cid] })).requests[0]?.status === 'pinned', PATIENT)
  return cid
}

export function namesSuite(): void {
  const pinset = async () => (await Array.fromAsync(currentStage().api.allocations(PinType.all))).map(({ cid }) => cid)

  beforeAll(async () => {
    const { add, api } = currentStage()
    for (const name of UPLOADS) await add(name, { name })
    await add({ 'blog/index.html': '<h1>Blog</h1>' }, { name: 'blog', keep: 3 })
    await api.setSite({ name: 'blog', label: 'blog' })
    for (let day = 0; day < VERSIONS; day++) await backUp('Documents', `day ${day}`)
  })

  it("does not count or list a site's record, and reports a backup in one line", async ({ ui, api, stage }) => {
    const count = () => ui.page.locator('.stat b').first().textContent()
    const activity = () =>
      ui.page
        .locator('.activity li')
        .evaluateAll((all) => all.map((li) => `${li.children[0].textContent} ${li.children[1].textContent}`))
    expect(await pinset()).toHaveLength(PINS + 1)
    await ui.load('pins')
    await ui.see(`${PINS} pins`)
    await ui.open('')
    await expect.poll(count).toBe(String(PINS))
    await expect.poll(activity).toHaveLength(10)
    const [before, oldest] = [await activity(), (await stage.versionsOf('Documents')).at(-1)]
    await backUp('Documents', `day ${VERSIONS}`)
    await expect.poll(pinset).not.toContain(oldest)
    await api.unpin(await stage.add('note', { name: 'note' }))
    await expect.poll(activity).toEqual(['Unpinned note', 'Pinned note', 'Pinned Documents', ...before].slice(0, 10))
    await expect.poll(count).toBe(String(PINS))
  })

  it.for([1280, 390])('lists each name once, above its dated versions, at %i pixels', async (width, { ui, stage }) => {
    const { page } = ui
    await page.setViewportSize({ width, height: 900 })
    await ui.open('pins')
    const links = page.locator('.pins .what a')
    await expect
      .poll(async () => (await links.allInnerTexts()).sort())
      .toEqual([...UPLOADS, 'blog', 'Documents'].sort())
    await ui.press(`${VERSIONS} versions of Documents`)
    const cids = await stage.versionsOf('Documents')
    const targets = () => links.evaluateAll((all) => all.map((a) => a.hash.split('/').at(-1)))
    await expect.poll(async () => (await targets()).slice(0, VERSIONS + 1)).toEqual([cids[0], ...cids])
    expect(await links.nth(1).textContent()).toMatch(/^\d+ \w+ \d{4}, \d\d:\d\d$/)
    await page.getByLabel('Select Documents', { exact: true }).check()
    await ui.see(`${VERSIONS} selected`)
    await page.getByLabel('Select Documents of').last().uncheck()
    await ui.see(`${VERSIONS - 1} selected`)
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(width)
    await ui.expectAccessible()
  })

  it('goes up one folder with the Back button', async ({ ui }) => {
    await ui.open('pins')
    await ui.follow('Documents')
    for (const folder of ['work', '2026']) await ui.press(folder)
    await ui.see('diary.txt')
    await ui.page.reload()
    await ui.see('diary.txt')
    for (const folder of ['2026', 'work']) {
      await ui.page.goBack()
      await ui.page.locator('.files').getByRole('button', { name: folder, exact: true }).waitFor()
    }
    await ui.page.goBack()
    await ui.see(`${PINS} pins`)
  })

  it.for([
    ['overview', '', '.stat b'],
    ['pins', 'pins', '.pins .badge'],
    ['add', 'add', '.drop'],
    ['public', 'public', '.public-url'],
    ['history', 'history', '.operations li'],
    ['peers', 'peers', 'tbody a'],
    ['peer', 'peers/PEER', '.settings dt'],
    ['tools', 'tools', '.tool'],
    ['no-accounts', 'accounts', '.empty:text("No accounts")'],
  ] as const)('fits the view %s on phones and desktops', async ([view, path, loaded], { ui, api, peer, stage }) => {
    if (view === 'history') await api.unpin(await stage.add('a draft', { name: 'draft of the annual report.docx' }))
    await ui.open(path.replace('PEER', peer.id))
    await ui.page.locator(loaded).first().waitFor()
    if (view === 'add') await ui.page.getByText(/^Options/).click()
    await expectFits(ui.page, view)
  })

  it('renames all versions of a backup from the page of one', async ({ ui, stage }) => {
    const [older, newer] = [await backUp('Letters', 'older'), await backUp('Letters', 'newer')]
    await ui.open(`pins/${newer}`)
    await ui.see('A version of Letters')
    await ui.press('Edit')
    await ui.page.getByLabel(/^Name/).fill('Papers')
    await ui.press('Save')
    await ui.dialog.waitFor({ state: 'detached' })
    await ui.heading('Papers').waitFor()
    expect(await stage.versionsOf('Papers')).toEqual([newer, older])
  })

  it.for(['list', 'page'])('unpins a name from its %s, and not its twin', async (place, { ui, api, stage }) => {
    const before = await stage.versionsOf('Documents')
    await api.setNamedPin('archive', String(before[0]))
    await ui.open('pins?search=archive')
    await ui.page.getByLabel('Select archive').waitFor()
    if (place === 'list') await ui.page.getByLabel('Select all loaded pins').check()
    else await ui.follow('archive')
    await ui.pressAndConfirm('Unpin')
    await expect.poll(() => stage.versionsOf('archive')).toEqual([])
    expect(await stage.versionsOf('Documents')).toEqual(before)
  })

  it('edits, removes and restores versions without mentioning accounts', async ({ ui, api, stage }) => {
    const [older, newer] = [await stage.add('home 1'), await stage.add('home 2')]
    for (const cid of [older, newer]) await api.setNamedPin('website', cid, {}, { keep: 2 })
    await api.unpin(newer)
    await ui.open(`pins/${newer}`)
    await ui.see('A version of website')
    await ui.press('Edit')
    await ui.page.getByLabel('Replication factor').selectOption('Custom')
    await ui.press('Save')
    await ui.see('Changed 1 pin.')
    expect(await api.allocation(newer)).toMatchObject({ name: 'website', replicationFactorMax: 1 })
    expect(await ui.page.locator('main').textContent()).not.toMatch(/request|admin|account/i)
    await ui.expectAccessible()
    await ui.page.getByRole('paragraph').getByRole('link', { name: 'website' }).click()
    await ui.see(/^2 pins$/)
    await ui.page.getByLabel('Select all loaded pins').check()
    await ui.pressAndConfirm('Unpin')
    await ui.see('Unpinned 2 pins.')
    for (const cid of [older, newer]) expect(await pinset()).not.toContain(cid)
    await ui.page.locator('.notice', { hasText: 'Unpinned 2 pins.' }).getByRole('button', { name: 'Undo' }).click()
    await ui.see(/^Restored/)
    expect(await stage.versionsOf('website')).toEqual([newer, older])
  })

  it('shares one file of a backup, which is refused as a whole', async ({ ui }) => {
    await ui.open(`pins/${await backUp('Journal', 'dear diary')}?path=work/2026`)
    await ui.press('Share Journal')
    await ui.press('Create link')
    await ui.see('This is a backup')
    await ui.page.keyboard.press('Escape')
    const link = await ui.share('diary.txt')
    expect([new URL(link).search, await (await fetch(link)).text()]).toEqual(['?filename=diary.txt', 'dear diary'])
    await ui.press('Done')
    expect(await ui.page.locator('.options').textContent()).not.toContain('pin-')
    await expectFits(ui.page, 'backup')
  })

  it("searches for a site, and leaves out the site's record", async ({ ui, api, stage }) => {
    await stage.add('a draft of a post', { name: 'blog-draft' })
    expect(await Array.fromAsync(api.allocations(PinType.all, { search: 'blog' }))).toHaveLength(3)
    await ui.open('pins?search=blog')
    await ui.see(/^2 pins$/)
  })
}
