import { Readable } from 'node:stream'
import { parseRetention } from '@cluster/accounts/versions'
import { addressTypoHint, finderOf, parseDuration, parseTypedTime } from '@cluster/interface'
import { ROUTES, TAR_BODY_BYTES_MAX } from '@cluster/interface/api'
import { canonicalCid, cidFromBytes, parseMultiaddr, parsePeerId } from '@cluster/runtime/forms'
import {
  type CostCase,
  checkCost,
  distinct,
  filled,
  longCidV0,
  nested,
  unsortedMarks,
  VirtualClock,
} from '@cluster/testkit'
import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import { expect, test } from 'vitest'
import { headerParameters } from '../src/add/content-disposition.ts'
import { parseMultipart } from '../src/add/multipart.ts'
import { parseUploadParts } from '../src/add/upload-parts.ts'
import { FRAMES } from '../src/contract/upload-frames.ts'
import { BodyChunks } from '../src/http/body-chunks.ts'
import { parseCidText, parseIpfsPath } from '../src/http/ids.ts'
import { issuerOf } from '../src/http/json-web-token.ts'
import { parseAllocations } from '../src/http/peer-parameters.ts'
import { parseQuery } from '../src/http/query.ts'
import { parseRequestJson } from '../src/http/request-json.ts'
import type { RestRequest } from '../src/http/rest-request.ts'
import { parseTarget } from '../src/http/url.ts'
import { WriteParameters } from '../src/http/write-parameters.ts'
import { FILTER_PARAMETERS, parseFilter } from '../src/pinning-service/filter.ts'
import { BODY_LIMIT, parsePinRequest } from '../src/pinning-service/pin-body.ts'
import { cidWriter } from '../src/proxy/cid-base.ts'
import { Parameters } from '../src/proxy/parameters.ts'
import { bulkLinesOf } from '../src/rest/bulk-body.ts'
import { acceptedFormats } from '../src/rest/content-request.ts'
import { selectRange } from '../src/rest/download.ts'
import { bodyOf } from '../src/rest/json-body.ts'

/** Far above the default of `max_header_bytes`, which has no maximum, and above a field of a body. */
const TEXT = 256 << 10
const PEER = '12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN'
/** Integer keys make `JSON.stringify` call itself. */
const DEEP = nested(60_000, '{"1":', '}', '1')
const TOO_DEEP = /nested more than 100 levels/

const streamOf = (...chunks: (string | Uint8Array)[]) => Readable.from(chunks.map((chunk) => Buffer.from(chunk)))
const parts = (body: string) => Array.fromAsync(parseMultipart(streamOf(body), 'b'))
const requestWith = (text: string) =>
  ({ query: new Map(), body: async () => Buffer.from(text) }) as unknown as RestRequest
const edit = (text: string) => bodyOf(ROUTES.editPins, requestWith(text))
const write = new WriteParameters(ROUTES.pin.query)
const filter = (search: string) => parseFilter(FILTER_PARAMETERS.read(search))
const conditions = (headers: Record<string, string>) => selectRange({ etag: '"a"', size: 2 ** 40 }, headers, {})

async function bulk(body: string): Promise<void> {
  for await (const line of bulkLinesOf(streamOf(body), { clock: new VirtualClock(), resolve: async () => '' }))
    if (line.type === 'invalid') throw new Error(line.error)
}

function frames(name: keyof typeof FRAMES, payload: Uint8Array) {
  const header = Buffer.of(FRAMES[name].type, 0, 0, 0, 0)
  header.writeUInt32BE(payload.length, 1)
  return Array.fromAsync(parseUploadParts(streamOf(Buffer.of(FRAMES.start.type, 0, 0, 0, 0), header, payload)))
}

async function readByteByByte(count: number): Promise<void> {
  const stream = new Readable({ read() {} })
  const [chunks, byte] = [new BodyChunks(stream), Buffer.of(1)]
  for (let i = 0; i < count; i++) stream.emit('data', byte)
  stream.push(null)
  let size = 0
  for (let next = await chunks.next(); !next.done; next = await chunks.next()) size += next.value.length
  expect(size).toBe(count)
}

test.each<CostCase>([
  ['a body in chunks of one byte', () => readByteByByte(400_000), 'read'],
  ['a JSON body that is nested', () => edit(`{"set":${nested(TAR_BODY_BYTES_MAX, '[', ']')}}`), TOO_DEEP],
  ['a JSON body of empty objects', () => edit(`[${filled(TAR_BODY_BYTES_MAX, '{},')}0]`), /more than 500000 values/],
  [
    'a JSON body with many faults',
    () => edit(`{"set":{},"cids":[${'0,'.repeat(50_000)}0]}`),
    /^.{0,999}and 49991 more$/,
  ],
  ['a JSON body with many unknown keys', () => edit(`{${distinct(TEXT, (id) => `"${id}":0`, ',')}}`), /^.{0,999}$/],
  ['an ignored body that is nested', () => write.rejectInBody(`{"a":${DEEP}}`), TOO_DEEP],
  ['an ignored form', () => write.rejectInBody(distinct(64 << 10, (id) => `x${id}x`, '&')), 'read'],
  ['a pin request that is nested', () => parsePinRequest(Buffer.from(`{"a":${DEEP}}`)), TOO_DEEP],
  [
    'a pin request with many keys',
    () =>
      parsePinRequest(Buffer.from(`{"cid":"bafkqaaa","meta":{${distinct(BODY_LIMIT, (id) => `"${id}":""`, ',')}}}`)),
    'read',
  ],
  ['a bulk line that is nested', () => bulk(`{"type":"pin","name":${DEEP}}\n`), TOO_DEEP],
  ['a bulk line that never closes', () => bulk(filled(4 << 20, '{"a":')), /line exceeds 65536 bytes/],
  ['a bulk body on one line', () => bulk(filled(1 << 20, '{"type":"unpin","cid":"bafkqaaa"}')), /lacks its last line/],
  ['multipart with near boundaries', () => parts(`--b\r\n\r\n${filled(1 << 20, '\r\n--bb')}\r\n--b--`), 'read'],
  ['multipart with many parts', () => parts(`${filled(TEXT, '--b\r\n\r\n')}--b--`), 'read'],
  ['multipart with endless headers', () => parts(`--b\r\n${filled(TEXT, 'a:\n')}`), /line too long/],
  ['multipart with an endless preamble', () => parts(filled(TEXT, '\n')), /no boundary found/],
  ['Content-Disposition with open quotes', () => headerParameters(filled(TEXT, '; a="\\')), 'read'],
  ['Content-Disposition with spaces', () => headerParameters(`;${filled(TEXT, ' ')};a${filled(TEXT, ' ')}`), 'read'],
  ['an upload with a long CIDv0', () => frames('block', longCidV0(TEXT)), /a CIDv0 has a digest of 262144 bytes/],
  ['a path of slashes', () => parseIpfsPath('ipns', `a${filled(TEXT, '/')}b`), 'read'],
  ['a URL with dot segments', () => parseTarget(`/pins/${filled(TEXT, 'a/../%2f')}`), 'read'],
  ['a pasted URL', () => parseCidText(`http://${filled(TEXT, 'a@.')}/${filled(TEXT, '%ff/')}`), /too long/],
  ['a query with many names', () => write.read(parseQuery(distinct(TEXT / 4, (id) => `meta.${id}=%ff`, '&'))), 'read'],
  ['a filter with a repeated name', () => filter(`status=queued${filled(TEXT, '&status=pinned')}`), 'read'],
  ['a filter that is nested', () => filter(`meta=${DEEP}`), TOO_DEEP],
  ['arguments of the proxy', () => new Parameters(filled(TEXT, 'arg=a&')).check(), 'read'],
  ['a list of peers', () => parseAllocations([PEER, ...filled(16 << 10, ',').split(',')], () => []), 'read'],
  ['Accept', () => acceptedFormats(filled(TEXT, 'a; q=1 ,'), ['a'], { a: 'a' }), 'read'],
  [
    'Range',
    () => conditions({ range: `bytes=${distinct(TEXT, (id) => `${2 * Number.parseInt(id, 36)}-`, ',')}` }),
    'read',
  ],
  ['If-None-Match', () => conditions({ 'if-none-match': `${filled(TEXT, 'W/" ,')}${filled(TEXT, ' ')}a` }), 'read'],
  ['a JWT that is nested', () => issuerOf(`e30.${Buffer.from(DEEP).toString('base64url')}.a`), 'read'],
  ['a CID in base58', () => canonicalCid(`z${filled(TEXT, 'z')}`), /too long/],
  ['a CID in base36', () => canonicalCid(`k${filled(TEXT, 'z')}`), /too long/],
  ['a CIDv0 in binary', () => cidFromBytes(longCidV0(TEXT)), /a CIDv0 has a digest/],
  [
    'an inline CID that the proxy formats',
    () => cidWriter(new Parameters('cid-base=base36'))(`${CID.createV1(0x55, identity.digest(Buffer.alloc(TEXT)))}`),
    'read',
  ],
  ['a peer ID', () => parsePeerId(`1${filled(TEXT, 'z')}`), /too long/],
  ['a multiaddress', () => parseMultiaddr(`/p2p/1${filled(TEXT, 'z')}`), /too long/],
  ['a mistyped address', () => addressTypoHint(`${filled(TEXT, ':1')}!`, ''), 'read'],
  ['a duration of digits', () => expect(parseDuration(filled(TEXT, '1'))).toBeUndefined(), 'read'],
  ['a duration of many parts', () => expect(parseDuration('1ms'.repeat(80_000))).toBe(80_000), 'read'],
  ['a time', () => parseTypedTime(`2030-01-01T00:00:00.${filled(TEXT, '0')}!`, 'utc'), 'read'],
  ['a retention policy', () => parseRetention(`1${filled(TEXT, ' ')}x${filled(TEXT, ', ')}`), /must be a number/],
  ['a search among combining marks', () => expect(finderOf('a')(unsortedMarks(TEXT))).toBe(true), 'read'],
])('%s costs no more than its size', checkCost)

test('the limits of JSON count no brackets or commas in strings', () => {
  const text = `\\"${'[{,'.repeat(200_000)}\\`
  expect(parseRequestJson(nested(200, '[', ']', JSON.stringify(text)))).toEqual(
    JSON.parse(nested(200, '[', ']', JSON.stringify(text))),
  )
  expect(() => parseRequestJson(`["\\\\",${nested(200, '[', ']')}]`)).toThrow(TOO_DEEP)
})

test('the largest edit is within the limits of JSON', async () => {
  const pins = Array(100_000).fill({ cid: 'a', name: '' })
  const body = { pins, cids: Array(100_000).fill('a'), names: Array(1_000).fill('a'), set: { name: 'b' } }
  expect((await edit(JSON.stringify(body))).pins).toHaveLength(100_000)
})
