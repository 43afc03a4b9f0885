import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { openBrowser } from '../src/browser.ts'
import { TestCluster } from '../src/cluster.ts'
import { runCommand, SERVICE } from '../src/command.ts'
import { untilIdle } from './clusters.ts'
import { cpuMs, seconds, timed } from './process-stats.ts'
import { checkImported } from './read-pins.ts'
import { writeState } from './state-file.ts'

/**
 * Benchmarks the dashboard with a large pinset: load time, scrolling, and the peer's CPU cost for an open page.
 * `node --conditions=@cluster/source tests/e2e/bench/dashboard.ts [--pins N]`. Needs a build and Chromium.
 */

const { values } = parseArgs({ options: { pins: { type: 'string', default: '1000000' } }, strict: false })
const PINS = Number(values.pins)
const VIEW = { viewport: { width: 1280, height: 900 } }
const VISITS = 7
/** Number of CPU measurements, each with and without an open page. */
const ROUNDS = 3
const WINDOW_MS = 20_000
const IMPORT_MS = 600_000

await using cluster = await TestCluster.create()
const peer = await cluster.addPeer({ ipfs: { kubo: '/ip4/127.0.0.1/tcp/1' } })
const file = join(cluster.folder, 'state.jsonl')
const step = async <T>(name: string, run: () => Promise<T>): Promise<T> => {
  const { ms, value } = await timed(run)
  console.log(`${name}: ${seconds(ms)}`)
  return value
}
// The pins are allocated to a non-member, so this peer has nothing to pin. Disable repinning to keep it that way.
await peer.configure({ 'cluster.disable_repinning': true })
await step('write the pins', () => writeState(file, PINS, '12D3KooWPwrYNj7VficHw5qYidepMGA85756kYgMdNmRM9A1ZHjN'))
const { code, stderr } = await step('import them', () =>
  runCommand(SERVICE, ['state', 'import', '-f', file], { env: peer.env, timeoutMs: IMPORT_MS }),
)
if (code !== 0) throw new Error(stderr)
peer.start()
await step('start', () => peer.ready(120_000))
// Wait for the pinset scan that the peer runs once after startup.
await step('become idle', () => untilIdle({ peers: [peer] }))

const get = async (path: string) => (await fetch(`${peer.restUrl}${path}`)).text()
for (const path of [
  '/overview',
  '/allocations?limit=100',
  `/allocations?limit=100&skip=${PINS / 2}`,
  `/allocations?limit=100&skip=${PINS - 100}`,
  '/allocations?limit=100&search=pin-77',
  '/allocations?limit=100&search=nowhere',
])
  console.log(`GET ${path}: ${(await timed(() => get(path))).ms.toFixed(0)} ms`)

/** Scrolls 40 pixels per frame and returns the frame times. */
const SCROLL = `(async () => {
  const box = document.querySelector('.virtual')
  const frames = []
  for (let last = performance.now(); frames.length < 300; ) {
    box.scrollTop += 40
    await new Promise(requestAnimationFrame)
    frames.push(performance.now() - last)
    last = performance.now()
  }
  return frames.sort((a, b) => a - b)
})()`
/** Jumps to a fraction of the list and resolves once it has been painted. */
const goTo = (part: number) => `(async () => {
  const box = document.querySelector('.virtual')
  box.scrollTop = (box.scrollHeight - box.clientHeight) * ${part}
  for (let frame = 0; frame < 3; frame++) await new Promise(requestAnimationFrame)
})()`

const median = (values: readonly number[]): number => values.toSorted((a, b) => a - b)[values.length >> 1] ?? 0

const browser = await openBrowser()
try {
  const visits: { paint: number; all: number }[] = []
  for (let visit = 0; visit < VISITS; visit++) {
    // Start each visit with an empty cache.
    const context = await browser.newContext(VIEW)
    const page = await context.newPage()
    await page.goto('about:blank')
    const { ms: all } = await timed(async () => {
      await page.goto(`${peer.restUrl}/ui/`)
      await page.getByText(PINS.toLocaleString('en')).first().waitFor()
    })
    const paint = await page.evaluate<number>("performance.getEntriesByName('first-contentful-paint')[0].startTime")
    visits.push({ paint, all })
    await context.close()
  }
  const [paint, all] = [median(visits.map((each) => each.paint)), median(visits.map((each) => each.all))]
  console.log(
    `overview of ${PINS} pins: first paint after ${paint.toFixed(0)} ms, fully loaded after ${all.toFixed(0)} ms`,
  )

  const page = await browser.newPage(VIEW)
  await page.goto(`${peer.restUrl}/ui/#/pins`)
  const hasRows = async () => {
    await page.locator('.virtual a').first().waitFor()
    await page.locator('.virtual .ghost').first().waitFor({ state: 'detached' })
  }
  await hasRows()
  const frames = await page.evaluate<number[]>(SCROLL)
  const slowest = frames[Math.floor(frames.length * 0.95)] ?? 0
  console.log(`scrolling: ${median(frames).toFixed(0)} ms per frame, p95 ${slowest.toFixed(0)} ms`)
  for (const part of [0.5, 0.51, 0.9, 1]) {
    const jump = await timed(async () => {
      await page.evaluate(goTo(part))
      await hasRows()
    })
    console.log(`jump to ${100 * part} % of the list: ${jump.ms.toFixed(0)} ms`)
  }

  const costs = { open: 0, closed: 0 }
  for (let round = 0; round < ROUNDS; round++) {
    for (const [kind, url] of [['open', `${peer.restUrl}/ui/`] as const, ['closed', 'about:blank'] as const]) {
      await page.goto(url)
      await sleep(2_000)
      const before = cpuMs(peer)
      await sleep(WINDOW_MS)
      const part = (100 * (cpuMs(peer) - before)) / WINDOW_MS
      console.log(`with the page ${kind} the peer uses ${part.toFixed(2)} % of a core`)
      costs[kind] += part / ROUNDS
    }
  }
  console.log(`an open page costs the peer ${(costs.open - costs.closed).toFixed(2)} % of a core`)
} finally {
  await browser.close()
}
await checkImported([peer], PINS)
