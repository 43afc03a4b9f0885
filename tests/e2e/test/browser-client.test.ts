import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import type { StateAge } from '@cluster/interface'
import type { createClient } from '@cluster/rest-api/client'
import { build } from 'esbuild'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { NEEDS_CHROMIUM, openBrowser } from '../src/browser.ts'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'

const README = readFileSync(join(import.meta.dirname, '../../../packages/rest-api/README.md'), 'utf8')
const USER = { user: 'alice', password: 'correct horse' }
const DATA = 2

/** The global that the bundle defines in the page. */
declare const cluster: { readonly createClient: typeof createClient }

/** Runs in the page and resolves with the outcome of each call. */
const tryClient = async (options: { host: string; auth?: typeof USER; type: number }): Promise<object> => {
  const { type, ...where } = options
  const client = cluster.createClient(where)
  let cid = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
  let age: number | undefined
  const list = async () => {
    const onAge = ({ ageMs }: StateAge) => {
      age = ageMs
    }
    const pins = await Array.fromAsync(client.allocations(type, { onAge }))
    return pins.map(({ name }) => name)
  }
  const add = async () => {
    const content = new Blob(['hello from a page']).stream()
    for await (const added of client.add([{ type: 'file', path: 'hello', content }])) cid = added.cid ?? cid
    return cid
  }
  const outcome = <T>(work: Promise<T>) => work.catch((err: unknown) => String(err))
  return {
    added: await outcome(add()),
    pinned: await outcome(client.pin(cid, { name: 'from a page' }).then(({ name }) => name)),
    listed: await outcome(list()),
    unpinned: await outcome(client.unpin(cid).then(({ name }) => name)),
    knowsAge: age !== undefined,
  }
}

describe('the client in a cross-origin page', NEEDS_CHROMIUM, () => {
  const pages = createServer((_, response) =>
    response.setHeader('content-type', 'text/html').end('<title>A page</title>'),
  )
  let peers: TestCluster
  let peer: Peer
  let browser: Browser
  let page: Page
  let origin = ''

  beforeAll(async () => {
    peers = await TestCluster.create()
    peer = await peers.addPeer()
    peer.start()
    await once(pages.listen(0, '127.0.0.1'), 'listening')
    const address = pages.address()
    if (address === null || typeof address === 'string') expect.unreachable()
    origin = `http://127.0.0.1:${address.port}`
    const { outputFiles } = await build({
      stdin: { contents: "export { createClient } from '@cluster/rest-api/client'", resolveDir: import.meta.dirname },
      bundle: true,
      write: false,
      platform: 'browser',
      format: 'iife',
      globalName: 'cluster',
      conditions: ['@cluster/source'],
    })
    browser = await openBrowser()
    page = await browser.newPage()
    await page.goto(origin)
    await page.addScriptTag({ content: outputFiles[0]?.text ?? '' })
    await peer.ready()
  })

  afterAll(async () => {
    await browser?.close()
    pages.close()
    await peers?.[Symbol.asyncDispose]()
  })

  const reload = async (settings: Readonly<Record<string, unknown>>) => {
    await peer.configure(
      Object.fromEntries(Object.entries(settings).map(([key, value]) => [`api.restapi.${key}`, value])),
    )
    await peer.ctlOk('config', 'reload')
  }
  const use = (auth?: typeof USER) =>
    page.evaluate(tryClient, { host: peer.restUrl, type: DATA, ...(auth && { auth }) })

  it('is read-only by default, and reports a CORS error for other calls', async () => {
    const refused = expect.stringContaining(`CORS: the peer does not allow this request from origin ${origin}`)
    expect(await use()).toEqual({ added: refused, pinned: refused, listed: [], unpinned: refused, knowsAge: false })
  })

  it('has full access with the settings from the README, and distinguishes a wrong password from a CORS error', async () => {
    const [, lines = ''] = /```json\n("cors_allowed_origins"[\s\S]*?)```/.exec(README) ?? []
    await reload(JSON.parse(`{${lines.replace('https://page.example', origin)}}`))
    const [pinned, unpinned] = ['from a page', 'from a page']
    const done = { added: expect.stringMatching(/^Qm/), pinned, listed: [pinned], unpinned, knowsAge: true }
    expect(await use()).toEqual(done)

    await reload({ basic_auth_credentials: { [USER.user]: USER.password } })
    expect(await use(USER)).toEqual(done)
    expect(await use({ ...USER, password: 'wrong' })).toMatchObject({ listed: expect.stringContaining('nauthorized') })
  })
})
