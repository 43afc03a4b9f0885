import { hash } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempDisposable, readFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { DeleteObjectsCommand, GetObjectCommand, ListObjectsV2Command, PutObjectCommand } from '@aws-sdk/client-s3'
import { getSignedUrl } from '@aws-sdk/s3-request-presigner'
import { CHECKSUM_ALGORITHMS, ClusterError } from '@cluster/interface'
import { systemClock } from '@cluster/runtime'
import { VirtualClock } from '@cluster/testkit'
import { fastify } from 'fastify'
import { expect, it } from 'vitest'
import { s3 } from '../src/index.ts'
import { toHeaderBytes } from '../src/request.ts'
import { s3Section } from '../src/section.ts'
import { CID, startEndpoint } from './support.ts'

const Bucket = 'photos'

it('the SDK on its defaults writes, lists, reads and deletes odd keys', async () => {
  const { client, objects } = await startEndpoint()
  const keys = ['a//b', '../x', './', '+ %2F', 'end ', 'cr\r\nlf', '<&>"\'', '007', 'é😀', '/?#']
  for (const Key of keys)
    await client.send(new PutObjectCommand({ Bucket, Key, Body: Key, Metadata: { cid: 'x', a: 'b' } }))
  const { Contents = [] } = await client.send(new ListObjectsV2Command({ Bucket }))
  expect(Contents.map(({ Key }) => Key)).toEqual(keys)
  for (const Key of keys) {
    const { Body, Metadata, ETag } = await client.send(new GetObjectCommand({ Bucket, Key }))
    expect([await Body?.transformToString(), Metadata, ETag]).toEqual([
      Key,
      { a: 'b', cid: CID },
      `"${hash('md5', Key)}"`,
    ])
  }
  expect(objects.get('007')?.by).toEqual({ user: 'alice:key', address: '127.0.0.1' })
  await client.send(new DeleteObjectsCommand({ Bucket, Delete: { Objects: keys.map((Key) => ({ Key })) } }))
  expect(objects.size).toBe(0)
})

it.each([
  ['photos/my+report', 'my report'],
  ['/photos/my%20report', 'my report'],
  ['photos%2Fmy%2Breport?versionId=null', 'my+report'],
])('the source %s of a copy is the object %j', async (source, key) => {
  const { send } = await startEndpoint()
  for (const body of ['my report', 'my+report']) await send('PUT', `/photos/${encodeURIComponent(body)}`, { body })
  await send('PUT', '/photos/copy', { headers: { 'x-amz-copy-source': source } })
  expect((await send('GET', '/photos/copy')).text).toBe(key)
})

it.each(CHECKSUM_ALGORITHMS)('a stream with a trailing %s comes back with that checksum', async (ChecksumAlgorithm) => {
  const { client } = await startEndpoint()
  const pieces = [1, 2, 3].map((fill) => Buffer.alloc(70_001, fill))
  const name = { Bucket, Key: 'stream' }
  await client.send(
    new PutObjectCommand({ ...name, Body: Readable.from(pieces), ContentLength: 210_003, ChecksumAlgorithm }),
  )
  const got = await client.send(new GetObjectCommand(name))
  expect(got[`Checksum${ChecksumAlgorithm}`]).toBeDefined()
  expect(got.ContentEncoding).toBeUndefined()
  expect(Buffer.concat(pieces).equals((await got.Body?.transformToByteArray()) ?? new Uint8Array())).toBe(true)
})

it('presigned URLs write and read, and a stored page is sandboxed', async () => {
  const { client } = await startEndpoint()
  const name = { Bucket, Key: 'a page.html' }
  const put = await getSignedUrl(client, new PutObjectCommand({ ...name, Metadata: { by: 'Zoë' } }))
  expect((await fetch(put, { method: 'PUT', body: '<script>', headers: { 'content-type': 'text/html' } })).status).toBe(
    200,
  )
  const disposition = 'inline; filename="é😀"'
  const page = await fetch(
    await getSignedUrl(client, new GetObjectCommand({ ...name, ResponseContentDisposition: disposition })),
  )
  expect(await page.text()).toBe('<script>')
  expect(Object.fromEntries(page.headers)).toMatchObject({
    'content-type': 'text/html',
    'content-disposition': toHeaderBytes(disposition),
    'content-security-policy': 'sandbox',
    'x-content-type-options': 'nosniff',
    'x-amz-meta-by': toHeaderBytes('Zoë'),
  })
})

it('the headers in the query of an upload count, whichever headers come with it', async () => {
  const { send } = await startEndpoint()
  const query = { 'Content-Type': 'image/png', 'Cache-Control': 'no-store', 'Content-MD5': hash('md5', 'a', 'base64') }
  const changed = { 'content-type': 'text/html', 'content-md5': hash('md5', 'b', 'base64') }
  expect((await send('PUT', '/photos/a', { query, changed, body: 'b' })).code).toBe('BadDigest')
  await send('PUT', '/photos/a', { query, changed, body: 'a' })
  expect(await send('GET', '/photos/a')).toMatchObject({
    text: 'a',
    headers: { 'content-type': 'image/png', 'cache-control': 'no-store' },
  })
})

it.each([
  ['bytes=2-4', 206, '234'],
  ['bytes=8-99', 206, '89'],
  ['bytes=-3', 206, '789'],
  ['bytes=-99', 206, '0123456789'],
  ['bytes=0-1,5-6', 200, '0123456789'],
  ['bytes=10-', 416, expect.stringContaining('InvalidRange')],
])('the range %s gets status %i', async (range, status, text) => {
  const { send } = await startEndpoint()
  await send('PUT', '/photos/a', { body: '0123456789' })
  expect(await send('GET', '/photos/a', { headers: { range } })).toMatchObject({ status, text })
})

it('a range of an empty object is refused with the size, by which clients recognize it', async () => {
  const { send } = await startEndpoint()
  await send('PUT', '/photos/a', { body: '' })
  expect(await send('GET', '/photos/a', { headers: { range: 'bytes=0-7' } })).toMatchObject({
    status: 416,
    text: expect.stringContaining('<RangeRequested>bytes=0-7</RangeRequested><ActualObjectSize>0</ActualObjectSize>'),
  })
})

it('the names of headers are spelled as in S3', async () => {
  const { send } = await startEndpoint()
  const put = await send('PUT', '/photos/a', { headers: { 'x-amz-meta-by': 'me' }, body: 'a' })
  expect(put.rawHeaders).toContain('ETag')
  expect((await send('GET', '/photos/a')).rawHeaders).toEqual(
    expect.arrayContaining(['ETag', 'Last-Modified', 'Content-Length', 'Content-Type', 'x-amz-meta-by']),
  )
})

it('the refusal of an upload that waits for 100 Continue says that the connection closes', async () => {
  const { open, revoke } = await startEndpoint()
  revoke()
  const changed = { connection: 'keep-alive', expect: '100-continue' }
  const { response } = await open('PUT', '/photos/a', { headers: { 'content-length': '1' }, changed })
  expect(await response).toMatchObject({ status: 403, headers: { connection: 'close' } })
})

it.each(['identity', 'gzip'])('a proxy may change a signed Accept-Encoding: %s', async (encoding) => {
  const { send } = await startEndpoint()
  const sent = { headers: { 'accept-encoding': encoding }, changed: { 'accept-encoding': 'gzip, br' } }
  expect((await send('GET', '/photos', sent)).status).toBe(200)
})

it('a wrong signature is answered with what the peer has checked', async () => {
  const { send } = await startEndpoint()
  const changed = { host: 'backend:9099' }
  const { code, text } = await send('GET', '/photos/a%20b', { query: { versionId: 'null' }, changed })
  const field = (name: string) => new RegExp(`<${name}>(.*)</${name}>`).exec(text)?.[1]?.replaceAll('&#xa;', '\n')
  expect(code).toBe('SignatureDoesNotMatch')
  expect(field('Message')).toContain('host: &quot;backend:9099&quot;')
  expect(field('CanonicalRequest')).toMatch(/^GET\n\/photos\/a%20b\nversionId=null\nhost:backend:9099\n/)
  expect(field('StringToSign')?.split('\n').at(-1)).toBe(hash('sha256', field('CanonicalRequest') ?? ''))
})

it.each(['cookie', 'x-origin-secret', 'x-amz-server-side-encryption-customer-key'])(
  'a wrong signature does not reveal the header %s',
  async (name) => {
    const { send } = await startEndpoint()
    const { code, text } = await send('GET', '/photos', {
      headers: { [name]: 'guess' },
      changed: { [name]: 'hunter2' },
    })
    expect([code, text]).toEqual(['SignatureDoesNotMatch', expect.stringContaining(`${name}:REDACTED`)])
    expect(text).not.toMatch(/hunter2|StringToSign/)
  },
)

const chunked = {
  'x-amz-content-sha256': 'STREAMING-UNSIGNED-PAYLOAD-TRAILER',
  'x-amz-trailer': 'x-amz-checksum-crc32',
  'x-amz-decoded-content-length': '9',
}
const chunks = (data: string, trailer = 'x-amz-checksum-crc32:y/Q5Jg==') =>
  `${data.length}\r\n${data}\r\n0\r\n${trailer}\r\n\r\n`

it.each([
  [undefined, chunked, chunks('123456789')],
  ['BadDigest', chunked, chunks('123456780')],
  ['IncompleteBody', chunked, chunks('12345678')],
  ['IncompleteBody', { ...chunked, 'x-amz-decoded-content-length': '8' }, chunks('123456789')],
  ['IncompleteBody', chunked, '9\r\n123456789\r\n'],
  ['MalformedTrailerError', chunked, chunks('123456789', '')],
  ['InvalidRequest', { ...chunked, 'x-amz-content-sha256': 'UNSIGNED-PAYLOAD' }, chunks('123456789')],
  ['XAmzContentSHA256Mismatch', { 'x-amz-content-sha256': hash('sha256', 'a') }, 'b'],
  [
    'XAmzContentSHA256Mismatch',
    { 'x-amz-content-sha256': hash('sha256', 'a'), 'x-amz-checksum-sha256': hash('sha256', 'b', 'base64') },
    'b',
  ],
  ['BadDigest', { 'content-md5': hash('md5', 'a', 'base64') }, 'b'],
  ['InvalidDigest', { 'content-md5': 'short' }, 'b'],
  ['BadDigest', { 'x-amz-checksum-sha1': hash('sha1', 'a', 'base64') }, 'b'],
])('a body is stored only if it is what its headers claim: %s (%#)', async (code, headers, body) => {
  const { send, objects } = await startEndpoint()
  expect((await send('PUT', '/photos/a', { headers, body })).code).toBe(code)
  expect(objects.get('a')?.bytes.toString()).toBe(code === undefined ? '123456789' : undefined)
})

/** Starts an upload of 10 bytes, and returns once the cluster is reading it. */
async function halfUpload({ open, buckets }: Awaited<ReturnType<typeof startEndpoint>>) {
  const outcome = Promise.withResolvers<unknown>()
  const started = Promise.withResolvers<void>()
  buckets.put = async (_name, body) => {
    try {
      for await (const _ of body.chunks) started.resolve()
      throw new Error('the body has ended')
    } catch (err) {
      outcome.resolve(err)
      throw err
    }
  }
  const { req, response } = await open('PUT', '/photos/a', { headers: { 'content-length': '10' } })
  req.write('01234')
  await started.promise
  return { req, response, failure: outcome.promise }
}

it('an upload fails if its client disconnects', async () => {
  const { req, response, failure } = await halfUpload(await startEndpoint())
  req.destroy()
  await expect(response).rejects.toThrow()
  expect(String(await failure)).toMatch(/disconnected|aborted/)
})

it('an upload fails if its client stops sending', async () => {
  const clock = new VirtualClock()
  const { response } = await halfUpload(await startEndpoint(clock))
  await clock.advance(40_000)
  expect((await response).text).toContain('RequestTimeout')
})

it('the revocation of a key ends its upload', async () => {
  const endpoint = await startEndpoint()
  const { req, response } = await halfUpload(endpoint)
  endpoint.revoke()
  expect(await response).toMatchObject({ status: 403, text: expect.stringContaining('was revoked') })
  req.destroy()
})

it('the revocation of a key ends its download', async () => {
  const { send, open, buckets, revoke } = await startEndpoint()
  await send('PUT', '/photos/a', { body: '0123456789' })
  buckets.read = async function* () {
    yield Buffer.from('01234')
    await new Promise(() => {})
  }
  const { req, response } = await open('GET', '/photos/a')
  await once(req.end(), 'response')
  revoke()
  await expect(response).rejects.toThrow('aborted')
})

it('100 Continue is sent only for an upload that the cluster starts to read', async () => {
  const { open, revoke } = await startEndpoint()
  const upload = async () => {
    const { req, response } = await open('PUT', '/photos/a', {
      headers: { expect: '100-continue', 'content-length': '1' },
    })
    req.on('continue', () => req.end('a'))
    return [(await response).status, req.writableEnded]
  }
  expect(await upload()).toEqual([200, true])
  revoke()
  expect(await upload()).toEqual([403, false])
})

it.each([
  ['PUT', '/photos', {}, 'add'],
  ['POST', '/photos', { delete: '' }, 'unpin'],
  ['PUT', '/photos/a', {}, 'add'],
  ['POST', '/photos/a', { uploadId: '1' }, 'add'],
])('a key that may only read is refused before its body is read: %s %s %j', async (method, path, query, scope) => {
  const { open, key } = await startEndpoint()
  key.scopes = ['read']
  const { req, response } = await open(method, path, {
    query,
    headers: { expect: '100-continue', 'content-length': '1' },
  })
  req.on('continue', () => req.end('<'))
  expect(await response).toMatchObject({ status: 403, text: expect.stringContaining(`the scope &quot;${scope}&quot;`) })
  expect(req.writableEnded).toBe(false)
})

it('a key that was just created on another peer works', async () => {
  const { send, key, accounts } = await startEndpoint()
  key.problem = 'unknown'
  expect((await send('GET', '/photos')).code).toBe('InvalidAccessKeyId')
  accounts.catchUp = async () => {
    key.problem = undefined
  }
  expect((await send('GET', '/photos')).status).toBe(200)
})

it("a request over its account's rate is told when to retry", async () => {
  const { send, accounts } = await startEndpoint()
  accounts.admit = () => Promise.reject(new ClusterError('RATE_LIMITED', { limit: 1, retryAfterMs: 1_500 }))
  expect(await send('GET', '/photos')).toMatchObject({ status: 503, code: 'SlowDown', headers: { 'retry-after': '2' } })
})

it('a slow completion keeps its connection alive, and reports a late failure in its body', async () => {
  const clock = new VirtualClock()
  const { send, buckets } = await startEndpoint(clock)
  buckets.completeUpload = async () => {
    await clock.advance(45_000)
    throw new ClusterError('UNKNOWN_OUTCOME', {})
  }
  const body =
    '<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>00</ETag></Part></CompleteMultipartUpload>'
  const { status, text } = await send('POST', '/photos/a', { query: { uploadId: '1' }, body })
  expect([status, text]).toEqual([200, expect.stringMatching(/^<\?xml .*\?>\n <Error><Code>ServiceUnavailable</)])
})

it('a bucket may be named in the host, under the domains of the latest configuration', async () => {
  const { send, server, objects } = await startEndpoint()
  await send('PUT', '/one/a', { headers: { host: 'photos.localhost:9099' }, body: 'a' })
  await server.configure(s3Section.parse({ domains: ['example.net', 's3.example.net'] }))
  await send('PUT', '/two/a', { headers: { host: 'photos.s3.example.net' }, body: 'a' })
  await send('PUT', '/photos/three/a', { headers: { host: 's3.example.net' }, body: 'a' })
  expect([...objects.values()]).toMatchObject(['one/a', 'two/a', 'three/a'].map((key) => ({ bucket: 'photos', key })))
})

it.each<[string, string, string, Record<string, string>?]>([
  ['PUT', 'app.s3.example.net', '/photos/cat.jpg'],
  ['PUT', 'App.s3.example.net.:9099', '/done.flag'],
  ['DELETE', 'my.files.example.net', '/photos'],
  ['DELETE', 'photos.example.net', '/photos/cat.jpg'],
  ['PUT', 'new.example.net', '/new'],
  ['GET', 'app.example.net', '/'],
  ['PUT', 'new.example.net', '/'],
  ['PUT', 'new.example.net', '/cat.jpg', { 'x-id': 'PutObject' }],
])(
  'a bucket in a host that is not listed is not taken for another: %s %s%s',
  async (method, host, path, query = {}) => {
    const { send, objects } = await startEndpoint()
    const { code, text } = await send(method, path, { headers: { host }, query })
    expect([code, text]).toEqual(['InvalidRequest', expect.stringMatching(/path-style.*api\.s3\.domains/)])
    expect(objects.size).toBe(0)
  },
)

it.each([
  ['names no bucket', 'storage.example.net', []],
  ['is listed', 'app.example.net', ['app.example.net']],
])('the path has the bucket if the host %s', async (_why, host, domains) => {
  const { send, objects } = await startEndpoint(systemClock, { domains })
  await send('PUT', '/photos/a', { headers: { host }, body: 'a' })
  expect([...objects.values()]).toMatchObject([{ bucket: 'photos', key: 'a' }])
})

it('a page may upload only once its method is allowed', async () => {
  const { send, server } = await startEndpoint()
  const headers = { origin: 'https://app.example', 'access-control-request-method': 'PUT' }
  const allowed = async () => (await send('OPTIONS', '/photos/a', { headers })).headers['access-control-allow-methods']
  expect(await allowed()).toBeUndefined()
  await server.configure(s3Section.parse({ cors_allowed_methods: ['PUT'] }))
  expect(await allowed()).toBe('PUT')
})

it('the access log names the key of a presigned URL, and hides its signature', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 's3-'))
  const file = join(folder.path, 'access.log')
  const { client, server } = await startEndpoint(systemClock, { http_log_file: file })
  await (await fetch(await getSignedUrl(client, new GetObjectCommand({ Bucket, Key: 'a' })))).text()
  await server.stop()
  expect(await readFile(file, 'utf8')).toMatch(/ alice:key .*X-Amz-Signature=REDACTED[& ].* 404 /)
})

it("the plugin serves under a prefix, beside an application's own routes", async () => {
  const { api, clientWith } = await startEndpoint()
  await using app = fastify({ forceCloseConnections: true })
  app.get('/hello', async () => 'hello').register(s3, { cluster: api, prefix: '/s3' })
  const url = await app.listen({ host: '127.0.0.1', port: 0 })
  const client = clientWith({ endpoint: `${url}/s3` })
  await client.send(new PutObjectCommand({ Bucket, Key: 'a/b', Body: 'content' }))
  const { Body } = await client.send(new GetObjectCommand({ Bucket, Key: 'a/b' }))
  expect([await Body?.transformToString(), (await app.inject('/hello')).body]).toEqual(['content', 'hello'])
})
