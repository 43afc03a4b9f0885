import { expect, it } from 'vitest'
import { s3ErrorOf } from '../src/errors.ts'
import { parseRequest } from '../src/request.ts'
import { operationOf } from '../src/routes.ts'

/** The name of the operation, or the code and message of the refusal. */
function route(line: string, headers: object = {}): { name: string; message?: string } {
  const [method = '', url = ''] = line.split(' ')
  try {
    const request = parseRequest({ method, url, rawHeaders: Object.entries(headers).flat() }, [])
    return operationOf(request, { account: 'alice', scopes: ['admin'] })
  } catch (err) {
    const { code, message } = s3ErrorOf(err)
    return { name: code, message }
  }
}

const copy = { 'x-amz-copy-source': 'photos/b' }

it.each([
  ['PUT /photos/a?x-id=PutObject', { 'x-amz-acl': 'private', 'x-amz-object-lock-legal-hold': 'OFF' }, 'PutObject'],
  ['PUT /photos/a', { 'x-amz-storage-class': 'REDUCED_REDUNDANCY' }, 'PutObject'],
  ['PUT /photos/a', { 'x-amz-hint-of-next-year': 'yes', 'x-amz-tagging': '' }, 'PutObject'],
  ['PUT /photos/a', { 'x-amz-meta-import': 'tariffs', 'x-amz-meta-if-lost': 'call' }, 'PutObject'],
  ['PUT /photos/a?Content-Type=text/html&cache-control=no-store', {}, 'PutObject'],
  ['PUT /photos/a', { ...copy, 'x-amz-object-annotation-directive': 'EXCLUDE' }, 'CopyObject'],
  ['PUT /photos/a?uploadId=1&partNumber=1', copy, 'UploadPartCopy'],
  ['GET /photos/?list-type=2&metadata=true&marker=', {}, 'ListObjectsV2'],
  ['GET /photos?allow-unordered=true', { 'if-none-match': '*' }, 'ListObjects'],
  ['GET /photos/a?cache-buster=7', {}, 'GetObject'],
])('a hint is ignored: %s %j', (line, headers, operation) => {
  expect(route(line, headers).name).toBe(operation)
})

it.each([
  ['PUT /photos/a', { 'x-amz-acl': 'public-read' }, /"public-read".*default_acl/],
  ['PUT /photos/a?X-Amz-Acl=public-read', {}, /"public-read".*--acl/],
  ['PUT /photos', { 'x-amz-grant-read': 'id=bob' }, /--grants/],
  ['PUT /photos/a.tflock', { 'x-amz-server-side-encryption': 'AES256' }, /`encrypt` in OpenTofu/],
  ['GET /photos/a', { 'x-amz-server-side-encryption-customer-algorithm': 'AES256' }, /--sse/],
  ['POST /photos/a?uploads', { 'x-amz-object-lock-mode': 'COMPLIANCE' }, /object lock/],
  ['PUT /photos', { 'x-amz-bucket-object-lock-enabled': 'true' }, /--with-lock/],
  ['PUT /photos/a', { 'x-amz-meta-import': 'car' }, /add --format car/],
  ['POST /photos/a?uploads', { 'x-amz-meta-import': 'CAR' }, /metadata `import`/],
  ['PUT /photos/a', { 'x-amz-meta-snowball-auto-extract': 'true' }, /snowball-auto-extract/],
  ['PUT /photos/a', { 'x-amz-tagging': 'a=b' }, /tags/],
  ['PUT /photos/a', { 'x-amz-checksum-sha512': 'AAAA' }, /CRC32/],
  ['PUT /photos/a', { 'x-amz-write-offset-bytes': '5' }, /whole object/],
  ['PUT /photos/a', { 'content-range': 'bytes 5-9/10' }, /whole object/],
  ['PUT /photos/a', { ...copy, 'x-amz-copy-source-range': 'bytes=0-1' }, /whole object/],
  ['PUT /photos/a', { 'if-unmodified-since': 'Thu, 01 Jan 1970 00:00:00 GMT' }, /condition/],
  ['DELETE /photos/a', { 'x-amz-if-match-size': '1' }, /condition/],
])('a false promise is refused, with what to change: %s %j', (line, headers, advice) => {
  expect(route(line, headers)).toEqual({ name: 'NotImplemented', message: expect.stringMatching(advice) })
})

it('the refusal of a key for encryption does not repeat the key', () => {
  const refusal = route('PUT /photos/a', { 'x-amz-server-side-encryption-customer-key': 'hunter2' })
  expect(refusal).toEqual({ name: 'NotImplemented', message: expect.not.stringContaining('hunter2') })
})

it.each([
  ['PUT /photos/a?partNumber=1', 'NotImplemented'],
  ['PUT /photos/a?future', 'NotImplemented'],
  ['PUT /photos/a?append=true', 'NotImplemented'],
  ['PUT /photos?versioning', 'NotImplemented'],
  ['DELETE /photos?future=1', 'NotImplemented'],
  ['DELETE /photos/a?future', 'NotImplemented'],
  ['DELETE /photos/a?versionId=7', 'NotImplemented'],
  ['POST /photos', 'NotImplemented'],
  ['GET /photos/a?future', 'NotImplemented'],
  ['GET /photos/a?list-type=2', 'NotImplemented'],
  ['GET /photos?events=s3:ObjectCreated:*&ping=10', 'NotImplemented'],
  ['GET /photos?uploadId=1', 'NotImplemented'],
  ['GET /?list-type=2', 'InvalidRequest'],
  ['GET /?delimiter=/', 'InvalidRequest'],
])('a request that could be taken for another is refused: %s', (line, code) => {
  expect(route(line).name).toBe(code)
})

it.each([
  ['GET /photos/a', { 'x-amz-expected-bucket-owner': 'bob' }, 'AccessDenied'],
  ['GET //a', {}, 'InvalidBucketName'],
  ['GET /photos/%ff', {}, 'InvalidURI'],
  [`GET /photos/${'%C3%A9'.repeat(513)}`, {}, 'KeyTooLongError'],
])('a wrong name or owner is refused (%#)', (line, headers, code) => {
  expect(route(line, headers).name).toBe(code)
})
