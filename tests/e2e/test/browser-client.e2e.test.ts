import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import type { StateAge } from '@cluster/interface'
import { createClient, type RestClient } from '@cluster/rest-api/client'
import { build } from 'esbuild'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { NEEDS_CHROMIUM, openBrowser } from '../src/browser.ts'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf } from '../src/pins.ts'

const README = readFileSync(join(import.meta.dirname, '../../../packages/rest-api/README.md'), 'utf8')
const USER = { user: 'alice', password: 'correct horse' }
const DATA = 2

/** The global that the bundle defines in the page. */
declare const cluster: { readonly createClient: typeof createClient }

/** Runs in the page and resolves with the outcome of each call. */
const tryClient = async (options: { host: string; auth?: typeof USER | undefined; type: number }): Promise<object> => {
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

/** Runs in the page, and sends a request with plain `fetch`. With `size`, its body is a form with a file of zeros. */
const tryFetch = async (request: { method: string; url: string; token: string; size: number | undefined }) => {
  const { method, url, token, size } = request
  const form = new FormData()
  form.append('file', new Blob([new Uint8Array(size ?? 0)]), 'photo')
  const headers = { authorization: `Bearer ${token}` }
  const response = await fetch(url, { method, headers, body: size === undefined ? null : form })
  return `${response.status} ${await response.text()}`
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
    await peer.ctlOk('--basic-auth', `${USER.user}:${USER.password}`, '--force-http', 'config', 'reload')
  }
  const use = (auth?: typeof USER) => page.evaluate(tryClient, { host: peer.restUrl, type: DATA, auth })

  it('can do nothing by default, and reports the cause', async () => {
    const refused = expect.stringContaining(`CORS: the peer does not allow this request from origin ${origin}`)
    const listed = expect.stringContaining(`from ${origin} are not allowed unless the origin is listed`)
    expect(await use()).toEqual({ added: refused, pinned: refused, listed, unpinned: refused, knowsAge: false })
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

  describe('with an upload token', () => {
    const MAX_BYTES = 1_000
    const CID = cidOf(Buffer.alloc(MAX_BYTES))
    /** The server of the site, which holds the account's real token. */
    let backend: RestClient

    const newToken = async (expiresAt?: number) =>
      (await backend.createUploadToken({ maxBytes: MAX_BYTES, expiresAt })).token
    const send = (token: string, line: string, size?: number) => {
      const [method = '', path] = line.split(' ')
      return page.evaluate(tryFetch, { method, url: `${peer.restUrl}${path}`, token, size })
    }
    const upload = (token: string, size: number) => send(token, 'POST /upload?cid-version=1', size)
    const requested = async () => (await backend.requests({})).requests.map(({ cid }) => cid)

    beforeAll(async () => {
      const admin = createClient({ host: peer.restUrl, auth: USER })
      await admin.createAccount('site')
      const { token } = await admin.createToken({ account: 'site', scopes: ['read', 'pin', 'unpin', 'add'] })
      backend = createClient({ host: peer.restUrl, auth: { token } })
    })

    it('can use no other route, even from an origin that CORS allows', async () => {
      const token = await newToken()
      const reads = ['GET /pins', 'GET /requests', 'GET /account', 'GET /tokens']
      const writes = [`POST /pins/${CID}`, `DELETE /pins/${CID}`, 'POST /tokens', 'POST /tokens/upload', 'POST /login']
      for (const line of [...reads, ...writes]) expect(await send(token, line), line).toMatch(/^403 .*upload token/)
      expect(await send(token, 'POST /add', 1)).toMatch(/^403 .*upload token/)
      expect(await requested()).toEqual([])
    })

    it('uploads once, from an origin that the settings do not allow', async () => {
      await reload({ cors_allowed_origins: ['https://page.example'] })
      const token = await newToken()
      await expect(send(token, 'GET /pins')).rejects.toThrow('Failed to fetch')
      expect(await upload(token, MAX_BYTES)).toMatch(new RegExp(`^200 .*${CID}`))
      expect(await upload(token, 1)).toMatch(/^401 .*already been used/)
      expect(await requested()).toEqual([CID])
    })

    it.each([MAX_BYTES + 1, 20_000_000])('is told that %i bytes exceed the limit', async (size) => {
      expect(await upload(await newToken(), size)).toMatch(/^413 .*allows 1000 bytes/)
      expect(await requested()).toEqual([CID])
    })

    it('is told that the token has expired', async () => {
      const expiresAt = Date.now() + 2_000
      const token = await newToken(expiresAt)
      await expect.poll(Date.now, { timeout: 10_000 }).toBeGreaterThan(expiresAt)
      expect(await upload(token, 1)).toMatch(/^401 .*has expired/)
      expect(await requested()).toEqual([CID])
    })

    it("uploads a File with the client's upload", async () => {
      const { cid } = await page.evaluate(
        ([host, uploadToken]) =>
          cluster.createClient({ host, auth: { uploadToken } }).upload(new File(['a photo'], 'a.jpg')),
        [peer.restUrl, await newToken()] as const,
      )
      expect(`${await buffer(backend.cat(`/ipfs/${cid}`))}`).toBe('a photo')
    })
  })
})
