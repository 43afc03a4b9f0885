import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { eventually } from '@cluster/testkit'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { NEEDS_CHROMIUM, openBrowser } from '../src/browser.ts'
import { TestCluster } from '../src/cluster.ts'
import { enableGateway } from '../src/gateway.ts'
import type { Peer } from '../src/peer.ts'
import { freePorts } from '../src/ports.ts'
import { greyRampVideo } from '../src/video.ts'

const page = (title: string) => `<!doctype html><link rel="stylesheet" href="style.css">
<h1>${title}</h1><video src="film.webm" preload="metadata" muted></video><script type="module" src="app.js"></script>`

/** Seeks, and returns the number of the frame that the video then shows. */
const APP = `const video = document.querySelector('video')
const next = (event) => new Promise((resolve, reject) => {
  video.addEventListener(event, resolve, { once: true })
  video.addEventListener('error', () => reject(new Error(video.error.message)))
})
window.frameAt = async (seconds) => {
  if (video.readyState === 0) await next('loadedmetadata')
  const shown = new Promise(function watch(resolve) {
    video.requestVideoFrameCallback((_, { mediaTime }) => (mediaTime === Math.floor(seconds) ? resolve() : watch(resolve)))
  })
  video.currentTime = seconds
  await Promise.all([next('seeked'), shown])
  const context = new OffscreenCanvas(32, 32).getContext('2d')
  context.drawImage(video, 0, 0)
  return context.getImageData(8, 8, 1, 1).data[0] / 2
}`

describe('a published site in Chromium', NEEDS_CHROMIUM, () => {
  let cluster: TestCluster
  let browser: Browser
  let tab: Page
  /** Has the gateway and no content. */
  let front: Peer
  let holders: Peer[]
  let port: number
  let metricsPort: number
  let folder: string
  let url: string

  const publish = async () => {
    const allocations = holders.map(({ id }) => id).join()
    const flags = ['--name', 'blog', '--rmin', '2', '--rmax', '2', '--allocations', allocations]
    return (await front.ctlOk('publish', folder, ...flags)).trim()
  }
  const expectFrame = async (n: number) =>
    expect(Math.abs((await tab.evaluate<number>(`frameAt(${n + 0.5})`)) - n)).toBeLessThanOrEqual(2)
  const heading = async () => {
    await tab.goto('about:blank')
    await tab.goto(url)
    return tab.evaluate('(document.querySelector("h1") ?? document.body).textContent')
  }

  beforeAll(async () => {
    cluster = await TestCluster.create()
    front = await cluster.addPeer()
    holders = await cluster.addPeers(2)
    port = await enableGateway(front)
    metricsPort = (await freePorts(1))[0] ?? 0
    await front.configure({
      'observations.metrics': { enable_stats: true, prometheus_endpoint: `/ip4/127.0.0.1/tcp/${metricsPort}` },
    })
    await cluster.startFixed()
    browser = await openBrowser()
    tab = await browser.newPage()
    folder = join(cluster.folder, 'site')
    mkdirSync(folder)
    writeFileSync(join(folder, 'index.html'), page('first'))
    writeFileSync(join(folder, 'style.css'), 'h1 { color: rgb(1, 2, 3) }')
    writeFileSync(join(folder, 'app.js'), APP)
    writeFileSync(join(folder, 'film.webm'), await greyRampVideo(tab, 120))
    url = await publish()
  })

  afterAll(async () => {
    await browser?.close()
    await cluster?.[Symbol.asyncDispose]()
  })

  it('works with its script, style and video through a peer that holds none of it', async () => {
    expect(url).toBe(`http://blog.localhost:${port}/`)
    expect(await heading()).toBe('first')
    expect(await tab.evaluate('getComputedStyle(document.querySelector("h1")).color')).toBe('rgb(1, 2, 3)')
    await expectFrame(110)
    const metrics = await (await fetch(`http://127.0.0.1:${metricsPort}/metrics`)).text()
    expect(metrics).toMatch(/^ipfscluster_gateway_requests_total\{kind="file",status="200"\} [1-9]/m)
    expect(metrics).toMatch(/^ipfscluster_gateway_sent_bytes_total\{kind="file"\} [1-9]/m)
    expect(metrics).toMatch(/^ipfscluster_gateway_first_byte_seconds_count\{kind="file"\} [1-9]/m)
  })

  it('shows a new version, and the former one after a rollback, despite the cache of the browser', async () => {
    writeFileSync(join(folder, 'index.html'), page('second'))
    await publish()
    expect(await heading()).toBe('second')
    await front.ctlOk('sites', 'rollback', 'blog')
    expect(await heading()).toBe('first')
  })

  it('cannot make the browser write to any API, from its host name or from the path gateway', async () => {
    const cid = (await front.ctlOk('pin', 'get', 'blog')).trim()
    const { rest, proxy, pinsvc } = front.setup.ports
    const before = await front.ctlOk('pin', 'ls')
    const wanted = 'bafkqabtimvwgy3yk'
    for (const origin of [url, `http://127.0.0.1:${port}/ipfs/${cid}/`]) {
      await tab.goto(origin)
      const statuses: number[] = []
      const session = await tab.context().newCDPSession(tab)
      session.on('Network.responseReceivedExtraInfo', ({ statusCode }) => statuses.push(statusCode))
      await session.send('Network.enable')
      await tab.evaluate(`Promise.allSettled(['127.0.0.1', location.hostname].flatMap((host) => {
        const send = (port, path, init) => fetch('http://' + host + ':' + port + path, { credentials: 'include', ...init })
        const simple = { method: 'POST', mode: 'no-cors' }
        return [
          send(${rest}, '/pins/${wanted}', simple),
          send(${rest}, '/pins/${cid}', { method: 'DELETE' }),
          send(${proxy}, '/api/v0/pin/add?arg=${wanted}', simple),
          send(${pinsvc}, '/pins', { ...simple, body: '{"cid":"${wanted}"}' }),
        ]
      }))`)
      // Shows that the requests arrived, so that it was the peer that refused them.
      await eventually(() => statuses.filter((status) => status === 403).length >= 6)
      await session.detach()
    }
    expect(await front.ctlOk('pin', 'ls')).toBe(before)
    // The path gateway has the host of the dashboard, and so its cookies.
    await expect(tab.evaluate('document.cookie = "a=b"')).rejects.toThrow('SecurityError')
  })

  it('goes on when either holder is killed', async () => {
    const [first, second] = holders
    if (first === undefined || second === undefined) throw new Error('the site needs two holders')
    await tab.goto(url)
    await first.kill()
    await expectFrame(40)
    first.start()
    await first.ready()
    await second.kill()
    await expectFrame(75)
  })

  it('is served by a restarted peer only once a quorum has told it what it missed', async () => {
    const [last] = holders
    if (last === undefined) throw new Error('the site needs a holder')
    const own = await enableGateway(last)
    await Promise.all(cluster.peers.map((peer) => peer.kill()))
    last.start()
    url = `http://blog.localhost:${own}/`
    const probe = async () => (await fetch(`http://127.0.0.1:${own}/ipfs/bafkqaaa`).catch(() => undefined))?.status
    await expect.poll(probe, { timeout: 30_000 }).toBe(503)
    for (const peer of cluster.peers) if (peer !== last) peer.start()
    await expect.poll(heading, { timeout: 30_000 }).toBe('first')
  })
})
