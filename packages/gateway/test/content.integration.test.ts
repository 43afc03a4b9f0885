import { malform } from '@cluster/exporter/harness'
import { importZeros } from '@cluster/importer/harness'
import * as dagCbor from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import { expect, it } from 'vitest'
import type { ResponseRecord } from '../src/index.ts'
import { startGateway } from './support.ts'

it('serves index.html after a redirect to the final slash, and revalidates it', async () => {
  const { source, get } = await startGateway()
  const docs = source.directory({ 'index.html': 'hello' })
  const root = source.directory({ dóc: docs })
  const path = `/ipfs/${root}/d%C3%B3c`
  expect(await get(`/${path}?a=1`)).toMatchObject({ status: 301, headers: { location: `${path}/?a=1` } })
  expect(await get(`${path}/`)).toMatchObject({
    text: 'hello',
    headers: {
      'content-type': 'text/html',
      etag: `"${docs}"`,
      'cache-control': 'public, max-age=29030400, immutable',
      'ipfs-uri': `ipfs://${root}/d%C3%B3c/`,
      'x-ipfs-roots': `${root},${docs}`,
      'access-control-allow-origin': '*',
    },
  })
  expect(await get(`${path}/`, { 'if-none-match': `"${docs}"` })).toMatchObject({ status: 304, text: '' })
})

it.each([
  ['a.mjs', '<html>', 'text/javascript; charset=utf-8'],
  ['a.MP4', '', 'video/mp4'],
  ['a.wasm', '', 'application/wasm'],
  ['html', 'words', 'text/plain; charset=utf-8'],
  ['page', '\ufeff\n<!DOCTYPE html><svg></svg>', 'text/html'],
  ['logo', '<?xml version="1.0"?>\n<svg></svg>', 'image/svg+xml'],
  ['data', '{"a":1}', 'application/json'],
  ['notes', 'BMW and MZ', 'text/plain; charset=utf-8'],
  ['image', 'GIF89a\x01\0\x01\0', 'image/gif'],
  ['paper', '%PDF-1.7\n', 'application/pdf'],
  ['blob', '\x01\x02\x03', 'application/octet-stream'],
])('gives %s with the content %j the type %s', async (name, content, type) => {
  const { source, get } = await startGateway()
  expect((await get(`/ipfs/${source.directory({ [name]: content })}/${name}`)).headers['content-type']).toBe(type)
})

it.each([
  ['/a.txt?format=raw', 200, '/a.txt', '/a.txt'],
  ['//d%2F..%2Fa%2etxt', 200, '/a.txt', '/a.txt'],
  ["/%23%20%25+!'(*)~", 200, '/%23%20%25%2B%21%27%28%2A%29~', "/# %+!'(*)~"],
  ['/%f0%9f%8c%8d', 200, '/%F0%9F%8C%8D', undefined],
  ['', 301, '', undefined],
  ['/missing%0A/', 404, '/missing%0A/', undefined],
])('names the content of %j in its response %i', async (path, status, uri, legacy) => {
  const { source, get } = await startGateway()
  const root = source.directory({ 'a.txt': 'a', "# %+!'(*)~": 'b', '🌍': 'c' })
  source.blocks.set(`${root.toV0()}`, source.blocks.get(`${root}`) ?? expect.unreachable())
  const { headers, ...response } = await get(`/ipfs/${root.toV0()}${path}`)
  expect([response.status, headers['ipfs-uri']]).toEqual([status, `ipfs://${root}${uri}`])
  expect(headers['x-ipfs-path']).toBe(legacy && `/ipfs/${root.toV0()}${legacy}`)
  expect(headers['access-control-expose-headers']).toContain('Ipfs-Uri')
})

it('names the same content before and after the redirect to its subdomain, unless the name is too long', async () => {
  const { source, get } = await startGateway()
  const root = source.directory({ a: 'a' })
  const named = { 'ipfs-uri': `ipfs://${root}/a` }
  expect(await get(`/ipfs/${root}/a`, { host: 'localhost' })).toMatchObject({ status: 301, headers: named })
  expect(await get('/a', { host: `${root}.ipfs.localhost` })).toMatchObject({ status: 200, headers: named })
  expect((await get(`/ipfs/${root}/${'!'.repeat(3_000)}`)).headers).not.toHaveProperty('ipfs-uri')
})

it('lets ?filename choose the type only of a file without a name', async () => {
  const { source, get } = await startGateway()
  const root = source.directory({ upload: 'text' })
  expect((await get(`/ipfs/${source.leaf('text')}?filename=%22%C3%A9%0A.css&download=true`)).headers).toMatchObject({
    'content-type': 'text/css; charset=utf-8',
    'content-disposition': `attachment; filename="___.css"; filename*=UTF-8''%22%C3%A9%0A.css`,
  })
  expect((await get(`/ipfs/${root}/upload?filename=a.html`)).headers['content-type']).toContain('text/plain')
})

it('serves a large file that 1.3.0 has stored malformed', async () => {
  const { source, get } = await startGateway()
  const store = {
    put: async (cid: CID, bytes: Uint8Array) => void source.blocks.set(`${cid}`, bytes),
    get: async (cid: CID) => source.blocks.get(`${cid}`) ?? expect.unreachable(),
  }
  const size = 8_000_000_000 + 2 ** 31
  const right = await importZeros(size, { cidVersion: 1 }, store.put, (chunk) => chunk.fill(0x61))
  const film = await malform(store, right, () => Uint8Array.of(0x12, 0x02, 0x41, 0x41))
  expect(film).not.toEqual(right)
  expect(await get(`/ipfs/${source.directory({ 'a.mp4': film })}/a.mp4`, { range: 'bytes=-3' })).toMatchObject({
    status: 206,
    text: 'aaa',
    headers: { 'content-range': `bytes ${size - 3}-${size - 1}/${size}` },
  })
})

it('serves a range from the blocks that hold it, and only the first of several', async () => {
  const { source, get } = await startGateway()
  const parts = ['ab', 'cd', 'ef'].map((text) => source.leaf(text))
  const path = `/ipfs/${source.directory({ 'a.mp4': source.file(parts) })}/a.mp4`
  source.blocks.delete(String(parts[0]))
  expect(await get(path, { range: 'bytes=3-' })).toMatchObject({
    status: 206,
    text: 'def',
    headers: { 'content-range': 'bytes 3-5/6' },
  })
  expect(await get(path, { range: 'bytes=4-4,2-2' })).toMatchObject({ status: 206, text: 'e' })
  expect(await get(path, { range: 'bytes=6-' })).toMatchObject({
    status: 416,
    headers: { 'cache-control': 'no-store' },
  })
  expect(await get(path, {}, 'HEAD')).toMatchObject({ status: 200, headers: { 'content-length': '6' } })
})

it('lists names as text, without reading the entries', async () => {
  const { source, get } = await startGateway()
  const root = source.directory({ '<script>"': 'a', '//evil.example': 'b' })
  const { text, headers } = await get(`/ipfs/${root}/`)
  expect(text).toContain(`<a href="/ipfs/${root}/%3Cscript%3E%22">&#60;script&#62;&#34;</a>`)
  expect(text).not.toMatch(/<script|href="\/\//)
  expect(headers['content-security-policy']).toMatch(/^sandbox .*; default-src 'none'/)
  expect(new Set(source.reads)).toEqual(new Set([String(root)]))
})

it('ends the listing of a huge sharded directory', async () => {
  const { source, get } = await startGateway()
  const shard = (suffix: string, entry: CID) =>
    source.directory(Object.fromEntries(Array.from({ length: 90 }, (_, i) => [`${10 + i}${suffix}`, entry])), {
      type: 'hamt-sharded-directory',
      fanout: 256n,
    })
  const { text } = await get(`/ipfs/${shard('', shard('', shard('name', source.leaf(''))))}/`)
  expect(text.match(/>name</g)).toHaveLength(10_000)
  expect(text).toContain('Only the first 10000 entries')
})

it('negotiates formats, and converts no codecs', async () => {
  const { source, get } = await startGateway()
  const root = `/ipfs/${source.put(dagCbor.code, dagCbor.encode({ a: { file: source.leaf('text') } }))}`
  const typeOf = async (path: string, accept = '*/*') => {
    const { status, headers } = await get(root + path, { accept })
    return status === 200 ? headers['content-type'] : status
  }
  expect(await typeOf('')).toBe('application/vnd.ipld.dag-cbor')
  expect(await typeOf('', 'application/json, */*')).toBe('application/vnd.ipld.dag-cbor')
  expect(await typeOf('?format=cbor', 'application/vnd.ipld.raw')).toBe('application/cbor')
  expect(await typeOf('', 'text/html')).toBe('text/html; charset=utf-8')
  expect(await typeOf('?car-dups=y', 'application/vnd.ipld.car; dups=n')).toMatch(/car;.*dups=y/)
  expect(await typeOf('/a/file', 'application/json')).toContain('text/plain')
  expect(await typeOf('/a/file?format=tar')).toBe('application/x-tar')
  const refused = ['?format=dag-json', '?format=tar', '/a/file?format=dag-cbor', '/a', '/b', '?format=zip']
  expect(await Promise.all(refused.map((path) => typeOf(path)))).toEqual([406, 406, 406, 501, 404, 400])
})

it('decodes inline CIDs below a root, but as a root only the probe and an empty CAR', async () => {
  const { source, get } = await startGateway()
  const inline = CID.createV1(0x55, identity.digest(Buffer.from('<html>')))
  expect(await get(`/ipfs/${source.directory({ a: inline })}/a`)).toMatchObject({ status: 200, text: '<html>' })
  expect(await get(`/ipfs/${inline}`)).toMatchObject({ status: 404 })
  expect(await get(`/ipfs/${inline}?format=raw`)).toMatchObject({ status: 404 })
  expect(await get(`/ipfs/${inline}?format=car`)).toMatchObject({ status: 200 })
  expect(await get('/ipfs/bafkqaaa?format=raw')).toMatchObject({ status: 200, text: '' })
})

it('asks the source again for a path that it has resolved before', async () => {
  const { source, get } = await startGateway()
  const root = source.directory({ a: 'text' })
  expect((await get(`/ipfs/${root}/a`)).status).toBe(200)
  source.remote.add(String(root))
  expect((await get(`/ipfs/${root}/a`, { 'cache-control': 'only-if-cached' })).status).toBe(412)
  source.blocks.delete(String(root))
  expect((await get(`/ipfs/${root}/a`)).status).toBe(404)
})

it('reports an early failure in plain text without internals, and breaks the connection for a late one', async () => {
  const { source, get } = await startGateway()
  const [large, lost] = [source.leaf(Buffer.alloc(1 << 20)), source.leaf('lost')]
  const [early, late] = [source.file([source.leaf('a'), lost]), source.file([large, lost])]
  source.blocks.delete(String(lost))
  expect(await get(`/ipfs/${early}`)).toMatchObject({
    status: 504,
    text: expect.not.stringContaining('10.0.0.7'),
    headers: {
      'content-type': 'text/plain; charset=utf-8',
      'x-content-type-options': 'nosniff',
      'cache-control': 'no-store',
    },
  })
  for (const query of ['', '?format=car', '?format=tar'])
    await expect(get(`/ipfs/${late}${query}`)).rejects.toMatchObject({ code: 'ECONNRESET' })
})

it('allows only reads, and does not wait for the body of a write', async () => {
  const { get } = await startGateway()
  for (const method of ['POST', 'PUT', 'DELETE', 'PROPFIND'])
    expect(
      await get('/ipfs/bafkqaaa', { 'content-type': 'application/json', 'content-length': 2 }, method),
    ).toMatchObject({
      status: 405,
      headers: { allow: 'GET, HEAD, OPTIONS' },
    })
  expect(await get('/', {}, 'OPTIONS')).toMatchObject({ status: 204, headers: { 'access-control-allow-origin': '*' } })
})

it('reports each response', async () => {
  const records: ResponseRecord[] = []
  const { source, get } = await startGateway({}, { onResponse: (record) => records.push(record) })
  await get(`/ipfs/${source.file([source.leaf('ab'), source.leaf('c')])}`)
  await get('/ipns/example.org')
  await expect
    .poll(() => records)
    .toMatchObject([
      { status: 200, kind: 'file', bytes: 3 },
      { status: 501, kind: 'error' },
    ])
})

it('unpacks an archive under the name that its link gives, and otherwise under its CID', async () => {
  const { source, get } = await startGateway()
  const inner = source.directory({ 'a.txt': 'a' })
  const folder = `/ipfs/${source.directory({ 'R&D 2026': inner })}/R%26D%202026/`
  const pathsIn = async (query: string) => (await get(folder + query)).text.match(/[^\0]+\/a\.txt/g)
  const [, link = ''] = /href="([^"]*)">tar</.exec((await get(folder)).text) ?? []
  expect(await pathsIn(link.replace(/&(amp|#38);/g, '&'))).toEqual(['R&D 2026/a.txt'])
  expect(await pathsIn('?format=tar')).toEqual([`${inner}/a.txt`])
  expect(await pathsIn('?format=tar&filename=../up.tar')).toEqual(['.._up/a.txt'])
})
