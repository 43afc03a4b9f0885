import { readFileSync } from 'node:fs'
import type { Browser, BrowserContextOptions, Locator, Page } from 'playwright-core'
import { expect } from 'vitest'
import { violationsOn } from './accessibility.ts'
import { expectFits } from './layout.ts'

export const USER = { user: 'root', password: 'correct horse' }
/** The settings that let `USER` log in. */
export const WITH_USER = { 'api.restapi.basic_auth_credentials': { [USER.user]: USER.password } }
export const AS_USER = `Basic ${btoa(`${USER.user}:${USER.password}`)}`

export const DESKTOP = { width: 1280, height: 900 }
export const PHONE = { width: 390, height: 844 }

/** This timeout only catches hangs. */
const TIMEOUT_MS = 60_000
/** A route without a view. Going there ends the previous view, with its dialogs and its polls. */
const NO_VIEW = 'nowhere'

export interface File {
  readonly name: string
  readonly bytes: Buffer
}

export const textFile = (name: string, text = name): File => ({ name, bytes: Buffer.from(text) })

/**
 * A browser tab with the dashboard, and what a user does in it. Loading the dashboard costs more CPU than most tests, so
 * one test after another can use the same loaded page, with `reset` in between.
 */
export class DashboardTab implements AsyncDisposable {
  readonly page: Page
  readonly dialog: Locator
  readonly #viewport: typeof DESKTOP
  /** Script errors, and requests that the page should have known to be forbidden. */
  #faults: string[] = []
  #url = ''
  #authorization: string | undefined
  #isLoaded = false
  #isReusable = true

  private constructor(page: Page) {
    this.page = page
    this.dialog = page.getByRole('dialog')
    this.#viewport = page.viewportSize() ?? DESKTOP
    page.setDefaultTimeout(TIMEOUT_MS)
    page.on('pageerror', (err) => this.#faults.push(err.message))
    page.on('console', (entry) => {
      // The browser itself logs every failed request.
      if (entry.type() === 'error' && !entry.text().startsWith('Failed to load resource'))
        this.#faults.push(entry.text())
    })
    page.on('response', (response) => {
      // A refused request is the only way for the page to learn of a suspension.
      if (response.status() === 403 && response.headers()['x-cluster-error'] !== 'ACCOUNT_SUSPENDED')
        this.#faults.push(`forbidden: ${response.url()}`)
    })
  }

  static async create(browser: Browser, options: BrowserContextOptions = {}): Promise<DashboardTab> {
    return new DashboardTab(await browser.newPage({ viewport: DESKTOP, ...options }))
  }

  /** Chooses the REST API whose dashboard `open` and `load` show, and the header with which they log in. */
  connect(url: string, authorization?: string): this {
    if (url !== this.#url || authorization !== this.#authorization) this.#isLoaded = false
    this.#url = url
    this.#authorization = authorization
    return this
  }

  /** Goes to a view. If the page is loaded already, its overview of the cluster can be one poll old. */
  async open(path: string): Promise<void> {
    if (this.#isLoaded) await this.page.goto(`${this.#url}/ui/#/${path}`)
    else await this.load(path)
  }

  /** Starts a new session, and loads the page. */
  async load(path: string): Promise<void> {
    const authorization = this.#authorization
    await this.unload()
    await this.page.context().clearCookies()
    if (authorization !== undefined)
      await this.page.request.post(`${this.#url}/login`, { headers: { authorization }, failOnStatusCode: true })
    await this.page.goto(`${this.#url}/ui/#/${path}`)
    this.#isLoaded = true
  }

  async unload(): Promise<void> {
    this.#isLoaded = false
    if (this.page.url() !== 'about:blank') await this.page.goto('about:blank')
  }

  /** Makes the next test load the page again, because this one leaves state in it. */
  discardAfterTest(): void {
    this.#isReusable = false
  }

  /** Prepares the tab for the next test. Throws if the page has had a fault. */
  async reset(): Promise<void> {
    const { page } = this
    await page.unrouteAll({ behavior: 'ignoreErrors' })
    if (this.#isLoaded && this.#isReusable)
      await page.evaluate(`
        location.hash = '#/${NO_VIEW}'
        for (const close of document.querySelectorAll('.notice .plain')) close.click()
        new Promise((done) => requestAnimationFrame(() => setTimeout(done)))`)
    else await this.unload()
    if (page.viewportSize()?.width !== this.#viewport.width) await page.setViewportSize(this.#viewport)
    this.#isReusable = true
    expect(this.#faults.splice(0)).toEqual([])
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.page.close()
    expect(this.#faults).toEqual([])
  }

  /** Changes each overview that the page receives during this test. Call it before `load`. */
  async editOverview(edit: (overview: Record<string, unknown>) => object): Promise<void> {
    this.discardAfterTest()
    const real = await (await this.request('/overview')).json()
    await this.page.route('**/overview', (route) => route.fulfill({ json: edit(real as Record<string, unknown>) }))
  }

  /** Sends a request from the test, with the tab's credentials. */
  request(path: string, method = 'GET'): Promise<Response> {
    const authorization = this.#authorization
    return fetch(`${this.#url}${path}`, { method, headers: authorization === undefined ? {} : { authorization } })
  }

  /** Waits for each text. */
  async see(...texts: readonly (string | RegExp)[]): Promise<void> {
    for (const text of texts) await this.page.getByText(text).first().waitFor()
  }

  button(name: string | RegExp): Locator {
    return this.page.getByRole('button', { name, exact: true })
  }

  link(name: string | RegExp): Locator {
    return this.page.getByRole('link', { name, exact: true })
  }

  heading(name: string): Locator {
    return this.page.getByRole('heading', { name })
  }

  row(text: string): Locator {
    return this.page.getByRole('row').filter({ hasText: text })
  }

  press(name: string | RegExp): Promise<void> {
    return this.button(name).click()
  }

  /** Presses a button of the open dialog. */
  confirm(name: string): Promise<void> {
    return this.dialog.getByRole('button', { name, exact: true }).click()
  }

  /** Presses a button, and then the button with the same name in the dialog that it opens. */
  async pressAndConfirm(name: string): Promise<void> {
    await this.press(name)
    await this.confirm(name)
  }

  follow(name: string | RegExp): Promise<void> {
    return this.link(name).first().click()
  }

  /** Replaces a field's text key by key. The keys go wherever the focus is, so a lost focus loses keys. */
  async type(label: string, text: string): Promise<void> {
    await this.page.getByLabel(new RegExp(`^${label}`)).clear()
    await this.page.keyboard.type(text)
  }

  async logIn(password = USER.password): Promise<void> {
    const form = this.page.getByRole('dialog', { name: 'Log in' })
    await form.getByLabel('Username').fill(USER.user)
    await form.getByLabel('Password').fill(password)
    await this.press('Log in')
  }

  /** The login dialog remembers the last choice. */
  async chooseTokenLogin(): Promise<void> {
    const choose = this.button('Use an access token')
    await this.page.getByLabel('Access token').or(choose).waitFor()
    if (await choose.isVisible()) await choose.click()
  }

  async logInWithToken(token: string): Promise<void> {
    await this.chooseTokenLogin()
    await this.page.getByLabel('Access token').fill(token)
    await this.press('Log in')
  }

  /** Opens the form for an upload, and dismisses the result of the previous one. */
  async openUploadForm(): Promise<void> {
    await this.open('add')
    const more = this.button('Add more')
    await this.page.locator('.drop').or(more).waitFor()
    if (await more.isVisible()) await more.click()
  }

  upload(...files: readonly File[]): Promise<void> {
    const chosen = files.map(({ name, bytes }) => ({ name, mimeType: 'application/octet-stream', buffer: bytes }))
    return this.page.getByLabel('Choose files').setInputFiles(chosen)
  }

  /** Creates a public link, and returns it. The dialog stays open. */
  async share(name: string): Promise<string> {
    await this.press(`Share ${name}`)
    await this.press('Create link')
    return String(await this.page.locator('dialog .public-url').getAttribute('href'))
  }

  /** Clicks what starts a download, and reads the file. */
  async download(control: Locator): Promise<File> {
    const [download] = await Promise.all([this.page.waitForEvent('download'), control.click()])
    return { name: download.suggestedFilename(), bytes: readFileSync(await download.path()) }
  }

  /** Returns the lines of the exported CSV file, without the header. */
  async exportCsv(): Promise<string[]> {
    const { bytes } = await this.download(this.button('Export CSV'))
    return String(bytes).trimEnd().split('\r\n').slice(1)
  }

  clipboard(): Promise<string> {
    return this.page.evaluate<string>('navigator.clipboard.readText()')
  }

  async expectAccessible(): Promise<void> {
    expect(await violationsOn(this.page)).toEqual([])
  }

  /** Checks that a view is accessible, and that it fits phones and desktops. */
  async expectTidy(view: string): Promise<void> {
    await this.expectAccessible()
    await expectFits(this.page, view)
  }
}
