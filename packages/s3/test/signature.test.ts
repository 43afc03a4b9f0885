import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { AwsChunkedDecoder } from '../src/aws-chunked.ts'
import { S3Error } from '../src/errors.ts'
import { encodePath, parseRequest } from '../src/request.ts'
import { signatureOf, verifySignature } from '../src/signature.ts'
import { credentials, signer } from './support.ts'

const NOW = Date.parse('2013-05-24T00:00:00Z')
const signingDate = new Date(NOW)
const text = fc.string({ unit: 'binary', minLength: 1 })

interface Message {
  readonly method: string
  readonly path: string
  readonly query?: Record<string, unknown>
  readonly headers: Record<string, string>
}

async function verify({ method, path, query = {}, headers }: Message, now = NOW, secret = credentials.secretAccessKey) {
  const url = `${path}?${new URLSearchParams(query as Record<string, string>)}`
  const request = parseRequest({ method, url, rawHeaders: Object.entries(headers).flat() }, ['localhost'])
  return { request, chain: await verifySignature(request, signatureOf(request, now), secret) }
}

const message = (path = '/photos/cat', query: Record<string, string> = {}, host = 'example.net') => ({
  method: 'PUT',
  protocol: 'http:',
  hostname: '',
  path,
  query,
  headers: { host, 'x-amz-content-sha256': 'UNSIGNED-PAYLOAD', 'x-amz-meta-note': 'a   b' },
})

const codeOf = (result: Promise<unknown>) =>
  result.then(
    () => 'accepted',
    (err) => err.code,
  )

describe('a signed request', () => {
  it('keeps any key and query, in both styles, with a header or presigned', async () => {
    await fc.assert(
      fc.asyncProperty(text, text, fc.boolean(), fc.boolean(), async (key, prefix, isInHost, isPresigned) => {
        const plain = isInHost
          ? message(`/${encodePath(key)}`, { prefix }, 'my.photos.localhost:9099')
          : message(`/my.photos/${encodePath(key)}`, { prefix })
        const signed = await (isPresigned
          ? signer.presign(plain, { signingDate })
          : signer.sign(plain, { signingDate }))
        const { request } = await verify(signed)
        expect(request.name).toEqual({ bucket: 'my.photos', key })
        expect(request.query.get('prefix')).toBe(prefix)
        expect(request.headers.get('x-amz-meta-note')).toBe('a   b')
      }),
    )
  })

  it('has expired once the access time has passed its end, although the system clock was set back', async () => {
    const { method, path, query, headers } = await signer.presign(message(), { signingDate, expiresIn: 60 })
    const url = `${path}?${new URLSearchParams(query as Record<string, string>)}`
    const request = parseRequest({ method, url, rawHeaders: Object.entries(headers).flat() }, [])
    expect(() => signatureOf(request, NOW, NOW + 59_000)).not.toThrow()
    expect(() => signatureOf(request, NOW, NOW + 60_000)).toThrow('Request has expired')
  })

  it('is refused if any part of it has changed', async () => {
    const signed = await signer.sign(message(), { signingDate })
    const withHeader = (name: string, value: string) => ({ ...signed, headers: { ...signed.headers, [name]: value } })
    const changed = [
      { ...signed, method: 'DELETE' },
      { ...signed, path: '/photos//cat' },
      { ...signed, query: { uploadId: '1' } },
      withHeader('host', 'other.localhost'),
      withHeader('x-amz-meta-note', 'c'),
      withHeader('x-amz-content-sha256', '0'.repeat(64)),
    ]
    for (const each of changed) expect(await codeOf(verify(each))).toBe('SignatureDoesNotMatch')
    expect(await codeOf(verify(signed, NOW, 'another secret'))).toBe('SignatureDoesNotMatch')
    expect(await codeOf(verify(withHeader('x-amz-copy-source', 'photos/private')))).toBe('AccessDenied')
  })

  it('may have a signed header only in its query, as version 2 of the SDK for JavaScript sends it', async () => {
    const moved = { 'Cache-Control': 'no-store', 'x-amz-acl': 'private' }
    const plain = { ...message('/photos/cat', moved), headers: { ...message().headers, ...moved } }
    const options = {
      signingDate,
      unhoistableHeaders: new Set(['x-amz-acl']),
      signableHeaders: new Set(['cache-control']),
    }
    const { query = {} } = await signer.presign(plain, options)
    expect(query['X-Amz-SignedHeaders']).toBe('cache-control;host;x-amz-acl')
    const sentWith = (more: object) => codeOf(verify({ ...plain, query, headers: { host: 'example.net', ...more } }))
    expect(await Promise.all([{}, moved, { 'x-amz-acl': 'public-read' }].map(sentWith))).toEqual([
      'accepted',
      'accepted',
      'SignatureDoesNotMatch',
    ])
  })

  it('is valid for 15 minutes around its time, and a presigned one until it expires', async () => {
    const signed = await signer.sign(message(), { signingDate })
    const url = await signer.presign(message(), { signingDate, expiresIn: 3_600 })
    const at = (each: Message, minutes: number) => codeOf(verify(each, NOW + minutes * 60_000))
    const skewed = 'RequestTimeTooSkewed'
    expect(await Promise.all([-16, -15, 15, 16].map((m) => at(signed, m)))).toEqual([
      skewed,
      'accepted',
      'accepted',
      skewed,
    ])
    expect(await Promise.all([-16, 59, 60].map((m) => at(url, m)))).toEqual([skewed, 'accepted', 'AccessDenied'])
    const long = { ...url, query: { ...url.query, 'X-Amz-Expires': '604801' } }
    expect(await at(long, 0)).toBe('AuthorizationQueryParametersError')
  })

  it('must use version 4', async () => {
    await expect(verify({ ...message(), headers: { authorization: 'AWS KEY:c2ln' } })).rejects.toThrow('Version 2')
    await expect(verify(message('/photos/cat', { AWSAccessKeyId: 'KEY' }))).rejects.toThrow('Version 2')
    await expect(verify(message())).rejects.toThrow('is not signed')
  })

  it('is refused with an error of S3, whatever its path and its authorization are', async () => {
    const signed = await signer.sign(message(), { signingDate })
    const { authorization = '' } = signed.headers
    await fc.assert(
      fc.asyncProperty(fc.string(), fc.nat(authorization.length), fc.string(), async (path, at, inserted) => {
        const headers = { ...signed.headers, authorization: authorization.slice(0, at) + inserted }
        await expect(verify({ ...signed, path: `/x${path}`, headers })).rejects.toBeInstanceOf(S3Error)
      }),
    )
  })
})

function decode(decoder: AwsChunkedDecoder, encoded: Buffer, step = encoded.length) {
  const pieces: Uint8Array[] = []
  for (let at = 0; at < encoded.length; at += step) pieces.push(...decoder.decode(encoded.subarray(at, at + step)))
  return { content: Buffer.concat(pieces), trailer: Object.fromEntries(decoder.end()) }
}

describe('an aws-chunked body', () => {
  const chunks = fc.array(fc.uint8Array({ minLength: 1, maxLength: 300 }))
  const framed = (all: Uint8Array[]) =>
    Buffer.concat(all.flatMap((chunk) => [Buffer.from(`${chunk.length.toString(16)}\r\n`), chunk, Buffer.from('\r\n')]))

  it('is decoded, however the network splits it', async () => {
    await fc.assert(
      fc.property(chunks, fc.integer({ min: 1, max: 500 }), (all, step) => {
        const encoded = Buffer.concat([framed(all), Buffer.from('0\r\nX-Amz-Checksum-Crc32: AAAA\r\n\r\n')])
        expect(decode(new AwsChunkedDecoder(undefined), encoded, step)).toEqual({
          content: Buffer.concat(all),
          trailer: { 'x-amz-checksum-crc32': 'AAAA' },
        })
      }),
    )
  })

  it('is refused if it ends before its last chunk', async () => {
    await fc.assert(
      fc.property(chunks, fc.nat(), (all, cut) => {
        const encoded = framed(all)
        const part = encoded.subarray(0, cut % (encoded.length + 1))
        expect(() => decode(new AwsChunkedDecoder(undefined), part)).toThrow('ends before its last chunk')
      }),
    )
  })

  it.each([
    ['2\r\nabc\r\n0\r\n\r\n', 'longer than its header says'],
    ['-1\r\n', 'is not the header of a chunk'],
    ['1'.repeat(2_000), 'exceeds 1024 bytes'],
    [`0\r\n${'a:b\r\n'.repeat(2)}`, 'repeats a field'],
  ])('is refused if its framing is wrong: %#', (encoded, why) => {
    expect(() => decode(new AwsChunkedDecoder(undefined), Buffer.from(encoded))).toThrow(why)
  })

  describe('with signatures', () => {
    const scope = '20130524T000000Z\n20130524/mars-1/s3/aws4_request'
    const sha256 = async (data: string) =>
      Buffer.from(await crypto.subtle.digest('SHA-256', Buffer.from(data))).toString('hex')

    async function signedBody() {
      const signed = await signer.sign(message(), { signingDate })
      let previous = signed.headers.authorization?.slice(-64)
      const next = async (kind: string, hashes: string) => {
        previous = await signer.sign(`AWS4-HMAC-SHA256-${kind}\n${scope}\n${previous}\n${hashes}`, { signingDate })
        return previous
      }
      const lines: string[] = []
      for (const data of ['first', 'other', '']) {
        const signature = await next('PAYLOAD', `${await sha256('')}\n${await sha256(data)}`)
        lines.push(`${data.length};chunk-signature=${signature}\r\n${data && `${data}\r\n`}`)
      }
      const field = 'x-amz-checksum-crc32c:AAAA\n'
      lines.push(`${field}\r\nx-amz-trailer-signature:${await next('TRAILER', await sha256(field))}\r\n\r\n`)
      const read = async (parts: (string | undefined)[]) =>
        decode(new AwsChunkedDecoder((await verify(signed)).chain), Buffer.from(parts.join('')), 7)
      return { lines, read }
    }

    it('is decoded', async () => {
      const { lines, read } = await signedBody()
      expect(await read(lines)).toEqual({
        content: Buffer.from('firstother'),
        trailer: { 'x-amz-checksum-crc32c': 'AAAA' },
      })
    })

    it('is refused if a chunk or the trailer is changed, moved, left out or unsigned', async () => {
      const { lines, read } = await signedBody()
      const [first, other, last, trailer] = lines
      for (const parts of [
        [first?.replace('first', 'First'), other, last, trailer],
        [other, first, last, trailer],
        [first, last, trailer],
        [first, other, '0\r\n', trailer],
        [first, other, last, trailer?.replace('AAAA', 'BBBB')],
        [first, other, last, 'x-amz-checksum-crc32c:AAAA\r\n\r\n'],
      ])
        expect(await codeOf(read(parts))).toBe('SignatureDoesNotMatch')
    })
  })
})
