import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { brotliCompressSync, gunzipSync, gzipSync, zstdCompressSync } from 'node:zlib'
import { ClusterError } from '@cluster/interface'
import type { CID } from 'multiformats/cid'
import { describe, expect, it } from 'vitest'
import { Decompressor } from '../src/codings.ts'
import { acceptsCoding, Compressor } from '../src/compression.ts'
import { startGateway } from './support.ts'

const host = 'own.example'
const GZIP = { host, 'accept-encoding': 'gzip, br' }
const textOf = (size: number) => Array.from({ length: size / 10 }, (_, n) => `${n}`.padEnd(10)).join('')

async function startSite(files: Record<string, string> = {}) {
  const gateway = await startGateway()
  const { source } = gateway
  const publish = (entries: Record<string, CID | string>) => source.sites.set(host, source.directory(entries))
  publish(files)
  return { ...gateway, publish }
}

describe('compression', () => {
  it.each([
    { size: 5_000, chunk: 2_000 },
    { size: 600_000, chunk: 100_000 },
    { size: 600_000, chunk: 256 << 10 },
    { size: 600_000, chunk: 1 << 20 },
  ])('compresses text, with its own ETag and without ranges: %o', async ({ size, chunk }) => {
    const { source, publish, begin, get } = await startSite()
    const text = textOf(size)
    const parts = Array.from({ length: Math.ceil(size / chunk) }, (_, n) =>
      source.leaf(text.slice(n * chunk, (n + 1) * chunk)),
    )
    publish({ 'a.js': source.file(parts) })
    const vary = expect.stringContaining('Accept-Encoding')
    const { date: _, ...head } = (await get('/a.js', GZIP, 'HEAD')).headers
    expect(head).toMatchObject({ 'content-encoding': 'gzip', vary })
    for (const res of [await begin('/a.js', GZIP), await begin('/a.js', GZIP)]) {
      const bytes = await buffer(res)
      expect(res.headers).toMatchObject(head)
      expect(bytes.length).toBeLessThan(size / 3)
      expect(gunzipSync(bytes).toString()).toBe(text)
    }
    const cached = { 'if-none-match': head.etag }
    expect(await get('/a.js', { ...GZIP, ...cached })).toMatchObject({ status: 304, headers: { vary } })
    expect(await get('/a.js', { host, ...cached })).toMatchObject({ status: 200, text, headers: { vary } })
    const range = { ...GZIP, range: 'bytes=10-11' }
    expect(await get('/a.js', range)).toMatchObject({ status: 206, text: '1 ' })
    expect(await get('/a.js', { ...range, 'if-range': head.etag })).toMatchObject({ status: 200, text })
    source.rules.add(`/ipfs/${parts.at(-1)}`)
    expect((await get('/a.js', GZIP)).status).toBe(410)
  })

  it('leaves images, no-transform files and CID hosts as they are', async () => {
    const text = textOf(5000)
    const _headers = '/b.js\n Cache-Control: no-transform\n/*\n A: 1'
    const { source, get } = await startSite({ 'a.png': text, 'a.js': text, 'b.js': text, _headers })
    for (const path of ['/a.png', '/b.js']) expect((await get(path, GZIP)).text).toBe(text)
    const byCid = await get('/a.js', { ...GZIP, host: `${source.sites.get(host)}.ipfs.example.net` })
    expect([byCid.text, 'a' in byCid.headers]).toEqual([text, false])
  })

  it('follows the weights of Accept-Encoding', () => {
    const accepted = ['GZIP', '*', 'br, gzip; q=0.1']
    const refused = ['', 'br', 'gzip;q=0, *', 'gzip;q=0.5, identity', 'gzip;q=x']
    expect([...accepted, ...refused].filter((header) => acceptsCoding('gzip', header))).toEqual(accepted)
  })

  it.each([5_000, 270_000])('only frames files of %i bytes once its queue is full', async (size) => {
    const bytes = Buffer.alloc(size, 'ab')
    async function* read() {
      yield bytes
    }
    const compressor = new Compressor()
    const compress = async (_: unknown, n: number) => {
      const result = await compressor.compress(`${n}`, { name: '', type: '', etag: '""', size, bytes, read })
      return result.bytes ?? buffer(result.read())
    }
    const results = await Promise.all(Array.from({ length: 40 }, compress))
    expect(results.filter(({ length }) => length < size / 2)).toHaveLength(32)
    expect(results.every((result) => gunzipSync(result).equals(bytes))).toBe(true)
  })
})

describe('a file that is stored compressed', () => {
  const text = textOf(600_000)

  it.each([
    ['gzip', 'a.js.gz', gzipSync(text)],
    ['br', 'a.js.br', brotliCompressSync(text.slice(0, 50_000))],
    ['zstd', 'a.js', zstdCompressSync(text)],
  ])('is sent as %s to a client that accepts it, and decompressed for any other', async (coding, name, stored) => {
    const { source, publish, begin, get } = await startSite()
    const file = source.file([source.leaf(stored.subarray(0, 1)), source.leaf(stored.subarray(1))])
    publish({ [name]: file, _headers: `/${name}\n Content-Encoding: ${coding}` })
    const [path, accepting] = [`/${name}`, { host, 'accept-encoding': 'gzip, br, zstd' }]
    const common = { 'content-type': 'text/javascript; charset=utf-8', vary: 'Accept, Accept-Encoding' }
    const res = await begin(path, accepting)
    expect(res.headers).toMatchObject({ ...common, 'content-encoding': coding })
    expect((await buffer(res)).equals(stored)).toBe(true)
    const resumed = { range: 'bytes=5-9', 'if-range': res.headers.etag }
    const part = await begin(path, { ...accepting, ...resumed })
    expect([part.headers['content-encoding'], await buffer(part)]).toEqual([coding, stored.subarray(5, 10)])
    expect((await get(path, { ...accepting, 'if-none-match': res.headers.etag })).status).toBe(304)

    const plain = await get(path, { host, ...resumed, 'if-none-match': res.headers.etag })
    expect(plain).toMatchObject({ status: 200, headers: { ...common, 'accept-ranges': 'none' } })
    expect(plain.text === (coding === 'br' ? text.slice(0, 50_000) : text)).toBe(true)
    expect(plain.headers).not.toHaveProperty('content-encoding')
    expect((await get(path, { host, 'if-none-match': plain.headers.etag })).status).toBe(304)
  })

  it.each(['gzip', 'br', 'zstd'])('is told from a plain file that is declared as %s', async (coding) => {
    const files = { 'a.js': text, 'b.js': ';(() => {})()', '404.html': 'sorry' }
    const { get, begin } = await startSite({ ...files, _headers: `/*\n Content-Encoding: ${coding}` })
    const accepting = { host, 'accept-encoding': 'gzip, br, zstd' }
    expect(gunzipSync(await buffer(await begin('/a.js', accepting))).toString() === text).toBe(true)
    for (const path of ['/b.js', '/missing'])
      expect((await get(path, accepting)).headers).not.toHaveProperty('content-encoding')
  })

  it('fails if it is damaged or taken down, and frees its decoder', async () => {
    const { source, publish, get } = await startSite()
    const stored = gzipSync('abc')
    const [start, end] = [source.leaf(stored.subarray(0, 12)), source.leaf(stored.subarray(12))]
    publish({ cut: start, whole: source.file([start, end]), _headers: '/*\n Content-Encoding: gzip' })
    for (let n = 0; n < 20; n++) expect((await get('/cut', { host })).status).toBe(500)
    expect((await get('/whole', { host })).text).toBe('abc')
    source.rules.add(`/ipfs/${end}`)
    expect((await get('/whole', { host })).status).toBe(410)
  })

  it('is decompressed for a limited number of clients at once', async () => {
    const decompressor = new Decompressor()
    const open = () => decompressor.decode('gzip', 'a', Readable.from([gzipSync(text)]))[Symbol.asyncIterator]()
    const running = Array.from({ length: 16 }, open)
    for (const one of running) await one.next()
    await expect(open().next()).rejects.toMatchObject({ code: 'BUSY' })
    for (const one of running) await one.return?.()
    expect(Buffer.concat(await Array.fromAsync({ [Symbol.asyncIterator]: open }))).toHaveLength(text.length)
  })
})

it.each([
  ['a.html', '<p>', 'text/html; charset=utf-8'],
  ['a.html', '<!-- <meta charset=gbk> --><meta name=a content="charset=gbk">', 'text/html; charset=utf-8'],
  ['a.html', `${' '.repeat(2_000)}<meta charset=gbk>`, 'text/html'],
  ['a.html', '<meta charset=utf-16>', 'text/html; charset=utf-8'],
  ['a.html', '<META CHARSET="shift_jis">', 'text/html'],
  ['a.html', '<meta content="text/html; charset=latin1" http-equiv=Content-Type>', 'text/html'],
  ['a.html', '<?xml version="1.0" encoding="gbk"?>', 'text/html'],
  ['a.xml', '<?xml version="1.0" encoding="gbk"?>', 'application/xml'],
  ['a.css', '@charset "iso-8859-15";', 'text/css'],
  ['a.txt', '\xff\xfea\0', 'text/plain'],
  ['a.txt', '<meta charset=gbk>', 'text/plain; charset=utf-8'],
  ['old.txt', 'a', 'text/plain; charset=koi8-r'],
  ['dates', 'a', 'text/calendar; charset=utf-8'],
])('labels %s with %j as %s', async (name, content, type) => {
  const { source, publish, get } = await startSite()
  const _headers = '/old.txt\n Content-Type: text/plain; charset=koi8-r\n/dates\n Content-Type: text/calendar'
  publish({ [name]: source.leaf(Buffer.from(content, 'latin1')), _headers })
  expect((await get(`/${name}`, { host })).headers['content-type']).toBe(type)
})

describe('_headers', () => {
  const _headers = `/*
    X-Frame-Options: DENY
    cache-control: max-age=999
    CDN-Cache-Control: max-age=999
    Set-Cookie: a=1
    Set-Cookie: b=2
    Vary: Origin
    ! Access-Control-Allow-Origin`

  it('adds, replaces and removes headers, and is not served', async () => {
    const { get } = await startSite({ 'a.js': textOf(2000), _headers })
    const { headers } = await get('/a.js', { host })
    const expected = { 'x-frame-options': 'DENY', 'cache-control': 'max-age=999', 'set-cookie': ['a=1', 'b=2'] }
    expect(headers).toMatchObject({ ...expected, vary: 'Accept, Accept-Encoding, Origin' })
    expect(headers).not.toHaveProperty('access-control-allow-origin')
    expect(await get('/a.js', { host, 'if-none-match': headers.etag })).toMatchObject({
      status: 304,
      headers: expected,
    })
    expect((await get('/_headers', { host })).status).toBe(404)
  })

  it.each([
    ['/missing', 404, {}],
    ['/old', 301, {}],
    ['/app/page', 200, {}],
    ['/', 416, { range: 'bytes=99-' }],
  ])('does not let %s with status %i be cached for long', async (path, status, more) => {
    const _redirects = '/old / 301\n/app/* /index.html 200'
    const { get } = await startSite({ 'index.html': 'home', '404.html': 'missing', _redirects, _headers })
    const response = await get(path, { host, ...more })
    expect(response).toMatchObject({ status, headers: { 'x-frame-options': 'DENY' } })
    expect(JSON.stringify(response.headers)).not.toContain('max-age')
  })

  it('replaces a cached file when only its headers have changed', async () => {
    const { publish, get } = await startSite({ 'a.js': 'a', _headers })
    const { etag } = (await get('/a.js', { host })).headers
    publish({ 'a.js': 'a' })
    expect((await get('/a.js', { host, 'if-none-match': etag })).status).toBe(200)
  })

  it('stops applying after its takedown, and leaves the site up', async () => {
    const { source, get } = await startSite({ 'a.js': 'a', _headers })
    expect((await get('/a.js', { host })).headers).toHaveProperty('x-frame-options')
    source.rules.add(`/ipns/${host}/_headers`)
    const { status, headers } = await get('/a.js', { host })
    expect([status, headers['x-frame-options']]).toEqual([200, undefined])
  })
})

it.each(['all', 'published'] as const)('answers the probe on any host while it can serve %s content', async (serve) => {
  const { source, get } = await startGateway({ serve })
  source.sites.set(host, source.directory({}))
  for (const name of [host, 'example.net', 'unknown.example.net', 'unknown', '127.0.0.1', '*'])
    expect(await get('/ipfs/bafkqaaa', { host: name })).toMatchObject({
      status: 200,
      headers: { 'cache-control': 'no-store' },
    })
  source.denylist = () => Promise.reject(new ClusterError('CONTENT_UNAVAILABLE', { cid: 'list', why: 'no copy' }))
  expect((await get('/ipfs/bafkqaaa')).status).toBe(504)
})
