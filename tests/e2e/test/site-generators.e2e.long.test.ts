import { mkdir, rm, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { NEEDS_CHROMIUM, openBrowser } from '../src/browser.ts'
import { TestCluster } from '../src/cluster.ts'
import { runCommand } from '../src/command.ts'
import { enableGateway } from '../src/gateway.ts'
import type { Peer } from '../src/peer.ts'

/* Publishes the unchanged output of real site generators, which come from the npm registry. */

/** `--before` also fixes the versions of the generators' dependencies. */
const INSTALL = ['install', '--before=2026-12-31', '--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund']

type Files = Record<string, string>

/** The page declares no charset, and loads the report's script and style only when it shows the report. */
const appFiles = (version: number): Files => ({
  'index.html':
    '<!doctype html><p>café</p><h1></h1><button>Report</button><script type="module" src="/main.js"></script>',
  'main.js': `const render = async () => {
      const title = location.pathname === '/' ? 'Home ${version}' : (await import('./report.js')).title
      document.querySelector('h1').textContent = title
    }
    document.querySelector('button').onclick = () => {
      history.pushState(null, '', '/reports/latest?format=raw')
      render()
    }
    render()`,
  'report.js': `import './report.css'; export const title = 'Report ${version}'`,
  'report.css': `h1 { color: rgb(0, 0, ${version}) }`,
  'public/_redirects': '/* /index.html 200\n',
  'public/_headers': '/assets/*\n  Cache-Control: public, max-age=31536000, immutable\n',
})

/** `guide` is both a page and a directory. Without prefetching, a page's script is requested on the click. */
const docsFiles = (version: number): Files => ({
  '.vitepress/config.js': 'export default { cleanUrls: true, outDir: "dist", router: { prefetchLinks: false } }',
  'index.md': `# Home ${version}\n\n[Start](/guide/start)`,
  'guide.md': `# Guide ${version}`,
  'guide/start.md': `# Start ${version}`,
  'api/index.md': `# API ${version}`,
})

let cluster: TestCluster
let peer: Peer
let browser: Browser

async function run(cwd: string, program: string, args: readonly string[]): Promise<void> {
  // Vitest sets NODE_ENV to `test`, with which Vite makes a development build.
  const options = { cwd, env: { NODE_ENV: 'production' }, timeoutMs: 240_000 }
  const { code, stdout, stderr } = await runCommand(program, args, options)
  expect(code, stdout + stderr).toBe(0)
}

/** Installs a generator. The returned function builds and publishes a version of its site, and returns the URL. */
async function install(generator: string, version: string): Promise<(files: Files) => Promise<string>> {
  const folder = join(cluster.folder, generator)
  const sources = join(folder, 'site')
  await mkdir(folder)
  await writeFile(join(folder, 'package.json'), '{ "type": "module" }')
  await run(folder, 'npm', [...INSTALL, `${generator}@${version}`])
  return async (files) => {
    await rm(sources, { recursive: true, force: true })
    for (const [path, text] of Object.entries(files)) {
      await mkdir(dirname(join(sources, path)), { recursive: true })
      await writeFile(join(sources, path), text)
    }
    await run(sources, join(folder, 'node_modules/.bin', generator), ['build'])
    return (await peer.ctlOk('publish', join(sources, 'dist'), '--name', generator)).trim()
  }
}

/** Each tab has its own cache, so that it cannot use the files that another has loaded. */
async function visit(url: string): Promise<Page> {
  const tab = await browser.newPage()
  expect((await tab.goto(url))?.status(), url).toBe(200)
  return tab
}

const expectHeading = (tab: Page, text: string) =>
  expect.poll(async () => (await tab.locator('h1').allTextContents()).join()).toContain(text)

async function expectAfterReload(tab: Page, heading: string): Promise<void> {
  const url = tab.url()
  expect((await tab.reload())?.status(), url).toBe(200)
  await expectHeading(tab, heading)
  expect(tab.url()).toBe(url)
}

describe('in Chromium', NEEDS_CHROMIUM, () => {
  beforeAll(async () => {
    cluster = await TestCluster.create()
    peer = await cluster.addPeer()
    await enableGateway(peer, { serve: 'published' })
    await cluster.startFixed()
    browser = await openBrowser()
  })

  afterAll(async () => {
    await browser?.close()
    await cluster?.[Symbol.asyncDispose]()
  })

  it('a Vite app works through reloads and a redeploy', async () => {
    const deploy = await install('vite', '8.4.6')
    const url = await deploy(appFiles(1))
    const colorIn = (tab: Page) => tab.evaluate('getComputedStyle(document.querySelector("h1")).color')
    await using idle = await visit(url)
    await using tab = await visit(url)
    expect.soft(await tab.textContent('p')).toBe('café')
    const [script] = await Promise.all([tab.waitForResponse(/report.*\.js$/), tab.click('button')])
    expect.soft(script.headers()['cache-control']).toContain('immutable')
    await expectHeading(tab, 'Report 1')
    await expectAfterReload(tab, 'Report 1')

    await deploy(appFiles(2))
    await idle.click('button')
    await expectHeading(idle, 'Report 1')
    expect(await colorIn(idle)).toBe('rgb(0, 0, 1)')
    await expectAfterReload(tab, 'Report 2')
    expect(await colorIn(tab)).toBe('rgb(0, 0, 2)')
  })

  it('VitePress with clean URLs works through reloads and a redeploy', async () => {
    const deploy = await install('vitepress', '1.6.4')
    const url = await deploy({ ...docsFiles(1), 'draft.md': '# Draft' })
    await using idle = await visit(url)
    // Until the app is mounted, a click loads a new document.
    await idle.waitForFunction('document.querySelector("#app").__vue_app__ !== undefined')
    const isCompressed = `performance.getEntriesByType('resource')
      .some((entry) => entry.name.includes('/framework.') && entry.encodedBodySize < entry.decodedBodySize / 2)`
    expect.soft(await idle.evaluate(isCompressed), 'the framework is compressed').toBe(true)
    await using tab = await visit(url)
    await tab.click('a[href="/guide/start"]')
    await expectHeading(tab, 'Start 1')
    await expectAfterReload(tab, 'Start 1')
    for (const [path, heading] of Object.entries({ guide: 'Guide 1', api: 'API 1', draft: 'Draft' })) {
      expect((await tab.goto(url + path))?.status(), path).toBe(200)
      await expectHeading(tab, heading)
    }

    await deploy(docsFiles(2))
    await idle.click('a[href="/guide/start"]')
    await expectHeading(idle, 'Start 1')
    await expectAfterReload(idle, 'Start 2')
    expect((await tab.reload())?.status(), 'the removed page').toBe(404)
    await expectHeading(tab, 'PAGE NOT FOUND')
  })
})
