import { randomBytes } from 'node:crypto'
import { mkdir, writeFile } from 'node:fs/promises'
import { get, type IncomingMessage } from 'node:http'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import { enableGateway } from '../src/gateway.ts'

const CLIENTS = 300
const BYTES_PER_SECOND = 32_000
const PAGES = 20
const textOf = (bytes: number) => randomBytes(bytes / 2).toString('hex')
const LARGE_FILES = {
  'film.mp4': randomBytes(32 << 20),
  'data.json': textOf(32 << 20),
  // This compresses so well that no client slows its download down.
  'table.csv': Array.from({ length: 6_000 }, (_, n) => String(n).padEnd(1000, ',')).join('\n'),
}
/** Each test has its own pages, so that it finds none in a cache. */
const pagesOf = (file: string) => Array.from({ length: PAGES }, (_, n) => `${file}-${n}.html`)

let cluster: TestCluster
let port: number

const request = (site: string, path: string) =>
  new Promise<IncomingMessage>((resolve, reject) => {
    const headers = { host: `${site}.localhost`, 'accept-encoding': 'gzip, deflate, br, zstd' }
    get(`http://127.0.0.1:${port}/${path}`, { headers, agent: false }, resolve).on('error', reject)
  })

beforeAll(async () => {
  cluster = await TestCluster.create()
  const front = await cluster.addPeer()
  const holder = await cluster.addPeer()
  port = await enableGateway(front, { serve: 'published' })
  await cluster.startFixed()
  const pages = ['index.html', ...Object.keys(LARGE_FILES).flatMap(pagesOf)]
  const sites = { media: LARGE_FILES, blog: Object.fromEntries(pages.map((page) => [page, textOf(20_000)])) }
  for (const [name, files] of Object.entries(sites)) {
    const folder = join(cluster.folder, name)
    await mkdir(folder)
    for (const [path, content] of Object.entries(files)) await writeFile(join(folder, path), content)
    await front.ctlOk('publish', folder, '--name', name, '--rmin', '1', '--rmax', '1', '--allocations', holder.id)
  }
})
afterAll(() => cluster?.[Symbol.asyncDispose]())

async function millisecondsOf(page: string): Promise<number> {
  const startedAt = performance.now()
  const response = await request('blog', page)
  await buffer(response)
  expect(response.statusCode).toBe(200)
  return Math.round(performance.now() - startedAt)
}

it.each(Object.keys(LARGE_FILES))(`another site stays fast while ${CLIENTS} slow clients read %s`, async (file) => {
  let isStarting = true
  const starting = Promise.all(Array.from({ length: CLIENTS }, () => request('media', file))).finally(() => {
    isStarting = false
  })
  const duringStart: number[] = []
  while (isStarting) duringStart.push(await millisecondsOf('index.html'))
  const downloads = await starting
  const reading = setInterval(() => {
    for (const download of downloads) download.read(BYTES_PER_SECOND)
  }, 1_000)
  onTestFinished(() => {
    clearInterval(reading)
    for (const download of downloads) download.destroy()
  })

  const times: number[] = []
  for (const page of pagesOf(file)) times.push(await millisecondsOf(page))
  expect(downloads.filter(({ statusCode, errored }) => statusCode === 200 && !errored).length).toBe(CLIENTS)
  // The first page waits behind the requests of all clients, which arrive at once.
  expect(Math.max(...duringStart, ...times)).toBeLessThan(5_000)
  expect(times.toSorted((a, b) => a - b)[PAGES / 2], times.join()).toBeLessThan(200)
})
