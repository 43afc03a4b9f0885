import { startSharing } from '@cluster/rest-api/client'
import { expect } from 'vitest'
import { DESKTOP, PHONE } from '../../src/dashboard-tab.ts'
import { expectImage, PNG } from '../../src/images.ts'
import { expectFits } from '../../src/layout.ts'
import { it } from './stage.ts'

const SVG = '<svg xmlns="http://www.w3.org/2000/svg" onload="document.title=1"><circle r="9"/></svg>'

export function contentSuite(): void {
  it('previews images and text, shows SVG as its source, and downloads a directory', async ({ ui, stage }) => {
    const { page } = ui
    const long = `${'word '.repeat(15)}\n`.repeat(1_000)
    const files = { 'dot #1': PNG, 'drawing.png': SVG, 'long.txt': long, 'zeros.txt': '\0\0' }
    const paths = Object.entries(files).map(([name, content]) => [`site/a/b c/${name}`, content])
    await ui.open(`pins/${await stage.add(Object.fromEntries(paths), { name: 'album' })}`)
    for (const name of ['a', 'b c', ...Object.keys(files).map((file) => `Preview ${file}`)]) await ui.press(name)
    await expectImage(page, 'dot #1')
    await ui.see(SVG, 'Showing the first 64 kB.', 'Only images and UTF-8 text have a preview.')
    expect(await page.locator('.preview :is(svg, img)').count()).toBe(1)
    expect(await page.locator('.preview pre').last().textContent()).toHaveLength(64_000)
    await ui.expectAccessible()
    const archive = async (link: string) => (await ui.download(ui.link(link))).bytes.toString('latin1')
    const inner = await archive('Download as tar')
    expect(inner).toContain(SVG)
    expect(inner).toContain('b c/drawing.png')
    expect(inner).not.toContain('a/b c/')
    // On a phone, the main navigation is a bar at the bottom of the screen, which the path must not join.
    await page.setViewportSize(PHONE)
    const path = page.getByRole('navigation', { name: 'Path' })
    // The page may still scroll after the resize, so both are measured in one step.
    const gap = await path.evaluate(
      (nav) => nav.ownerDocument.querySelector('.files').getBoundingClientRect().y - nav.getBoundingClientRect().y,
    )
    expect(gap).toBeGreaterThan(0)
    await page.setViewportSize(DESKTOP)
    await path.getByRole('button', { name: 'album' }).click()
    expect(await archive('Download a as tar')).toContain('b c/drawing.png')
  })

  it('offers nothing for a directory entry whose name would lead elsewhere', async ({ ui, stage }) => {
    const cid = await stage.add({ 'folder/file': 'content' })
    const entry = (await (await ui.request(`/folder/ipfs/${cid}/file`)).json()) as object
    await ui.page.route('**/folder/**', (route) => route.fulfill({ json: { ...entry, name: '../../../id' } }))
    await ui.open(`pins/${cid}`)
    await ui.see('this name is not valid in a path')
    expect(await ui.page.locator('.files :is(a, button)').count()).toBe(0)
  })

  it('reaches any entry of a large folder, by page and by name', async ({ ui, stage }) => {
    const { page } = ui
    const scans = Array.from({ length: 520 }, (_, n) => [`Scans/scan ${1_000 + n}.txt`, 'scan'])
    await ui.open(`pins/${await stage.add(Object.fromEntries(scans))}`)
    // A search by role would compute the names of a thousand buttons.
    await page.locator('button:text-is("Next")').click()
    await ui.see('Entries 501 to 520')
    await ui.link('scan 1519.txt').waitFor()
    await expectFits(page, 'large-folder')
    await ui.type('Find in this directory', 'N 1234')
    await expect.poll(() => page.locator('.files a').allTextContents()).toEqual(['scan 1234.txt'])
  })

  it('lists a link as soon as it is shared elsewhere, and until its pin is removed', async ({ ui, api, stage }) => {
    const cid = await stage.add('shared elsewhere', { name: 'shared' })
    await Promise.all([ui.page.waitForResponse(/\/shares/), ui.open('public')])
    await startSharing(api, cid, {})
    const link = ui.page.locator(`.public-url[href*="${cid}"]`)
    // The view's own poll would take a minute.
    const url = await link.getAttribute('href', { timeout: 40_000 })
    expect(await (await fetch(String(url))).text()).toBe('shared elsewhere')
    await api.unpin(cid)
    await link.waitFor({ state: 'detached', timeout: 40_000 })
  })

  it("shows the error of a dialog's button in that dialog", async ({ ui, stage }) => {
    await ui.open(`pins/${await stage.add('to be copied', { name: 'leaflet' })}`)
    await ui.share('leaflet')
    ui.discardAfterTest()
    // As on a page without HTTPS.
    await ui.page.evaluate(`Object.defineProperty(navigator, 'clipboard', { value: undefined })`)
    await ui.dialog.getByRole('button', { name: /^Copy/ }).click()
    await ui.dialog.getByText('Cannot copy').waitFor()
    await expectFits(ui.page, 'dialog-error')
  })
}
