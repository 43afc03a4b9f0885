import { hash } from 'node:crypto'
import { ClusterError, type UploadedPart } from '@cluster/interface'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { type Algorithm, combineChecksums, createDigester, loadHashers } from '../src/checksums.ts'
import { notModifiedBy } from '../src/conditions.ts'
import { S3Error, s3ErrorOf } from '../src/errors.ts'
import { headersToSend, headersToStore } from '../src/object-headers.ts'
import { chooseParts, listedPartsIn } from '../src/operations/completion.ts'
import { toHeaderBytes } from '../src/request.ts'
import { decodeXml, encodeXml, fieldsOf } from '../src/xml.ts'

const hashers = await loadHashers()
const fields = (record: Record<string, string> = {}) => new Map(Object.entries(record))

function codeOf(run: () => unknown): string {
  try {
    run()
    return 'accepted'
  } catch (err) {
    return err instanceof S3Error ? err.code : String(err)
  }
}

function checksumOf(algorithm: Algorithm, ...pieces: Uint8Array[]): string {
  const digester = createDigester(hashers, algorithm)
  for (const piece of pieces) digester.update(piece)
  return digester.end().checksum?.value ?? ''
}

describe('checksums', () => {
  it.each([
    ['CRC32', 'cbf43926'],
    ['CRC32C', 'e3069283'],
    ['CRC64NVME', 'ae8b14860a799888'],
  ] as const)('%s has its check value, also while another request uses it', (algorithm, hex) => {
    const digester = createDigester(hashers, algorithm)
    digester.update(Buffer.from('1234'))
    checksumOf(algorithm, Buffer.from('other'))
    digester.update(new Uint8Array())
    digester.update(Buffer.from('56789'))
    expect(digester.end().checksum?.value).toBe(Buffer.from(hex, 'hex').toString('base64'))
  })

  it('of parts combine into the CRC of the whole', async () => {
    const parts = fc.array(fc.uint8Array({ maxLength: 2_000, size: 'max' }), { minLength: 1 })
    await fc.assert(
      fc.property(fc.constantFrom('CRC32', 'CRC32C', 'CRC64NVME'), parts, (algorithm, all) => {
        const sums = all.map((part) => ({ value: checksumOf(algorithm, part), size: part.length }))
        expect(combineChecksums(hashers, { algorithm, type: 'FULL_OBJECT' }, sums).value).toBe(
          checksumOf(algorithm, Buffer.concat(all)),
        )
      }),
    )
  })
})

describe('XML', () => {
  const keyIn = (xml: string) => fieldsOf(decodeXml(Buffer.from(xml), 'Object'), ['Key']).get('Key')

  it('keeps every text that it can represent', async () => {
    const char = fc.oneof(
      fc.constantFrom(...' \t\r\n&<>"\'\u0085\u2028', '&amp;', ']]>', '007'),
      fc.string({ unit: 'grapheme', minLength: 1, maxLength: 1 }),
    )
    await fc.assert(fc.property(fc.string({ unit: char }), (Key) => keyIn(encodeXml('Object', { Key })) === Key))
  })

  it.each([
    ['an entity of a DTD', '<!DOCTYPE a [<!ENTITY e "x">]><Object><Key>&e;</Key></Object>', 'MalformedXML'],
    ['a document that is cut off', '<Object><Key>a</Key>', 'MalformedXML'],
    ['another root', '<Other/>', 'MalformedXML'],
    ['a repeated field', '<Object><Key>a</Key><Key>b</Key></Object>', 'MalformedXML'],
    ['endless nesting', '<Object>'.repeat(100_000), 'MalformedXML'],
    ['too many entities', `<Object>${'&lt;'.repeat(200_000)}</Object>`, 'MalformedXML'],
    ['too many tags', `<Object>${'<Key/>'.repeat(200_000)}</Object>`, 'MalformedXML'],
    ['an unknown field', '<Object><Key>a</Key><Size>1</Size></Object>', 'NotImplemented'],
  ])('refuses %s', (_what, xml, code) => {
    expect(codeOf(() => keyIn(xml))).toBe(code)
  })
})

describe("an object's headers", () => {
  it('are stored as text, and come back as the same bytes', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'grapheme' }), (text) => {
        const stored = headersToStore(fields({ 'x-amz-meta-a': toHeaderBytes(text), 'x-amz-meta-cid': 'stale' }))
        expect(stored).toEqual({ 'x-amz-meta-a': text })
        expect(headersToSend(stored, fields())['x-amz-meta-a']).toBe(toHeaderBytes(text))
      }),
    )
  })

  it.each([
    [{ 'x-amz-meta-a': 'x'.repeat(2_047) }, 'accepted'],
    [{ 'x-amz-meta-a': 'x'.repeat(2_048) }, 'MetadataTooLarge'],
    [{ 'content-type': 'x'.repeat(8_192) }, 'MetadataTooLarge'],
    [{ 'x-amz-meta-a': 'a\r\nset-cookie: b' }, 'InvalidArgument'],
    [{ 'x-amz-meta-a b': 'c' }, 'InvalidArgument'],
    [{ 'x-amz-meta-a': '\xff' }, 'InvalidArgument'],
  ])('have limits: %#', (headers, code) => {
    expect(codeOf(() => headersToStore(fields(headers)))).toBe(code)
  })
})

it.each([
  [{ 'if-match': '"x", "e"', 'if-unmodified-since': 'Thu, 01 Jan 1970 00:00:00 GMT' }, undefined],
  [{ 'if-match': 'W/"e"' }, 'PreconditionFailed'],
  [{ 'if-unmodified-since': 'Thu, 01 Jan 1970 00:00:01 GMT' }, undefined],
  [{ 'if-unmodified-since': 'Thu, 01 Jan 1970 00:00:00 GMT' }, 'PreconditionFailed'],
  [{ 'if-none-match': 'W/"e"' }, 'if-none-match'],
  [{ 'if-none-match': 'x', 'if-modified-since': 'Thu, 01 Jan 1970 00:00:01 GMT' }, undefined],
  [{ 'if-modified-since': 'Thu, 01 Jan 1970 00:00:01 GMT' }, 'if-modified-since'],
])('the conditions %j of a read give %s', (headers, expected) => {
  const run = () => notModifiedBy({ key: 'k', cid: '', size: 0, etag: 'e', modifiedAt: 1_999 }, fields(headers))
  expect(codeOf(run) === 'accepted' ? run() : codeOf(run)).toBe(expected)
})

describe('the completion of an upload', () => {
  const upload = { bucket: 'photos', key: 'a', uploadId: '1', createdAt: 0, expiresAt: 1, headers: {} }
  const etagOf = (number: number) => hash('md5', String(number))
  const uploaded = [5 << 20, 1, 2].map(
    (size, index): UploadedPart => ({
      number: index + 1,
      size,
      etag: etagOf(index + 1),
      modifiedAt: 0,
      checksum: { algorithm: 'CRC32', type: 'FULL_OBJECT', value: 'AAAAAQ==' },
    }),
  )
  const part = (PartNumber: number, more = {}) => ({ PartNumber, ETag: `"${etagOf(PartNumber)}"`, ...more })
  const complete = (Part: ReturnType<typeof part>[], headers = {}) => {
    const listed = listedPartsIn(decodeXml(Buffer.from(encodeXml('C', { Part })), 'C'))
    return chooseParts({ headers: fields(headers), hashers }, listed)(upload, uploaded)
  }

  it('takes the listed parts', () => {
    expect(complete([part(1), part(3)])).toEqual({
      parts: [uploaded[0], uploaded[2]],
      etag: `${hash('md5', Buffer.from(etagOf(1) + etagOf(3), 'hex'))}-2`,
    })
  })

  it.each([
    ['MalformedXML', [], {}],
    ['InvalidPartOrder', [part(1), part(1)], {}],
    ['InvalidPart', [part(4)], {}],
    ['InvalidPart', [part(1, { ETag: etagOf(2) })], {}],
    ['InvalidPart', [part(1, { ChecksumCRC32: 'AAAAAg==' })], {}],
    ['EntityTooSmall', [part(2), part(3)], {}],
    ['InvalidRequest', [part(3)], { 'x-amz-mp-object-size': '3' }],
    ['InvalidRequest', [part(3)], { 'x-amz-checksum-sha1': 'AAAA' }],
    ['BadDigest', [part(3)], { 'x-amz-checksum-crc32': 'AAAAAg==' }],
  ])('fails with %s (%#)', (code, parts, headers) => {
    expect(codeOf(() => complete(parts, headers))).toBe(code)
  })
})

it.each([
  [new ClusterError('UNKNOWN_OUTCOME', {}), 503],
  [new ClusterError('STARTING', {}), 503],
  [new ClusterError('CONTENT_NOT_FOUND', { cid: 'bafy' }), 503],
  [new ClusterError('PEER_FULL', { why: 'full' }), 507],
  [new ClusterError('SCOPE_MISSING', { scope: 'unpin' }), 403],
  [new ClusterError('ACCOUNTS_UNSUPPORTED', { why: 'crdt' }), 400],
])('%s gets status %i, with its fix', (err, status) => {
  expect(s3ErrorOf(err)).toMatchObject({ status, message: `${err.message}. Fix: ${err.fix}` })
})
