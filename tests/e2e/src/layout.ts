import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { expect } from 'vitest'

const WIDTHS = [320, 390, 1280]

/**
 * Runs in the page. Finds what leaves the window or its dialog, what scrolls sideways, and labels that are cut off. Logs
 * may scroll, and a long name in a row of fixed height may end in an ellipsis.
 */
const OVERFLOWS = `[...document.querySelectorAll('html, body *')].flatMap((element) => {
  const box = element.getBoundingClientRect()
  if (box.width <= 1 || element.closest('.skip, .log, pre, textarea, svg *') || !element.checkVisibility()) return []
  const frame = element.parentElement?.closest('dialog, .panel')?.getBoundingClientRect()
  const isInside = !element.matches('dialog') && frame
  const [left, right] = isInside ? [frame.left, frame.right] : [0, innerWidth]
  const isCut = element.scrollWidth > element.clientWidth + 1 &&
    (element.matches('html, .badge, .button, nav a') || /auto|scroll/.test(getComputedStyle(element).overflowX))
  return isCut || box.left < left - 1 || box.right > right + 1 ? [element.outerHTML.slice(0, 140)] : []
}).slice(0, 5)`

/** Checks that nothing overflows on a small phone, a usual one and a desktop. With SCREENSHOTS set to a directory, saves each there. */
export async function expectFits(page: Page, view: string): Promise<void> {
  const before = page.viewportSize()
  const folder = process.env.SCREENSHOTS
  for (const width of WIDTHS) {
    await page.setViewportSize({ width, height: 844 })
    // Charts and lists measure themselves after a resize.
    await page.evaluate('new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))')
    const fullPage = folder !== undefined && (await page.locator('dialog[open], .files li:nth-child(30)').count()) === 0
    if (folder) await page.screenshot({ path: join(folder, `${view}-${width}.png`), fullPage })
    expect.soft(await page.evaluate(OVERFLOWS), `${view} at ${width} pixels`).toEqual([])
  }
  if (before !== null) await page.setViewportSize(before)
}
