import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Browser, BrowserContextOptions, Page } from 'playwright-core'
import { expect, onTestFinished } from 'vitest'
import { violationsOn } from './accessibility.ts'

export const USER = { user: 'alice', password: 'correct horse' }
/** The settings that let `USER` log in. */
export const WITH_USER = { 'api.restapi.basic_auth_credentials': { [USER.user]: USER.password } }

/** Opens a page for the current test, which fails if the page throws. */
export async function visit(browser: Browser, url: string, options: BrowserContextOptions = {}) {
  const page = await browser.newPage({ viewport: { width: 1280, height: 900 }, ...options })
  const errors: string[] = []
  onTestFinished(async () => {
    await page.close()
    expect(errors).toEqual([])
  })
  page.setDefaultTimeout(30_000)
  page.on('pageerror', (err) => errors.push(err.message))
  await page.goto(url)
  const press = (name: string) => page.getByRole('button', { name, exact: true }).last().click()
  const see = (text: string | RegExp) => page.getByText(text).first().waitFor()
  return {
    page,
    press,
    see,
    open: (path: string) => page.goto(new URL(`#/${path}`, page.url()).href),
    async logIn() {
      await page.getByLabel('Username').fill(USER.user)
      await page.getByLabel('Password').fill(USER.password)
      await press('Log in')
      await see(`Logged in as ${USER.user}`)
    },
    /** Uploads a file on the open Add page, and returns its new public link. */
    async share(name: string, buffer: Buffer): Promise<string> {
      await page.getByLabel('Choose files').setInputFiles({ name, mimeType: 'application/octet-stream', buffer })
      await press(`Share ${name}`)
      await press('Create link')
      const url = await page.getByRole('dialog').getByRole('link').getAttribute('href')
      await press('Done')
      return url ?? ''
    },
  }
}

/** Runs what starts a download, and reads the file. */
export async function saved(page: Page, start: () => Promise<unknown>): Promise<{ name: string; bytes: Buffer }> {
  const [download] = await Promise.all([page.waitForEvent('download'), start()])
  return { name: download.suggestedFilename(), bytes: readFileSync(await download.path()) }
}

const WIDTH_AND_CULPRIT = `[
  document.documentElement.scrollWidth,
  [...document.querySelectorAll('main *')].find((each) => each.getBoundingClientRect().right > innerWidth)?.outerHTML.slice(0, 200),
]`

/** Checks a view for overflow and accessibility. With SCREENSHOTS set to a directory, also saves it there. */
export async function expectTidy(page: Page, name: string): Promise<void> {
  for (const width of [320, 390, 1280]) {
    await page.setViewportSize({ width, height: 900 })
    if (process.env.SCREENSHOTS) await page.screenshot({ path: join(process.env.SCREENSHOTS, `${name}-${width}.png`) })
    const [scrollWidth, culprit] = await page.evaluate<[number, string | null]>(WIDTH_AND_CULPRIT)
    expect.soft(scrollWidth, `${name}: ${culprit}`).toBeLessThanOrEqual(width)
  }
  expect(await violationsOn(page), name).toEqual([])
}
