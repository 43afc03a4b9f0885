/** When a new SDK fails one of these tests, decide whether to honour, ignore or refuse what it has added. */

import * as sdk from '@aws-sdk/client-s3'
import { expect, it } from 'vitest'
import { S3Error } from '../src/errors.ts'
import { parseRequest } from '../src/request.ts'
import { operationOf } from '../src/routes.ts'

interface Member {
  readonly httpQuery?: string
  readonly httpHeader?: string
}
type Structure = readonly [3, string, string, unknown, string[], (number | [unknown, Member])[], required?: number]
type Action = readonly [9, string, string, { http: [method: string, uri: string] }, () => Structure]

const isAction = (value: unknown): value is Action => Array.isArray(value) && value[0] === 9

function route(method: string, url: string, headers: readonly string[]) {
  const rawHeaders = headers.flatMap((name) => [name, 'alice'])
  try {
    return operationOf(parseRequest({ method, url, rawHeaders }, []), { account: 'alice', scopes: ['admin'] })
  } catch (err) {
    if (err instanceof S3Error && ['NotImplemented', 'InvalidBucketName'].includes(err.code)) return undefined
    throw err
  }
}

const actions = Object.values<unknown>(sdk)
  .filter(isAction)
  .map(([, , name, { http }, input]) => {
    const [method, uri] = http
    const [, , , , fields, members, required = 0] = input()
    const traits = members.map((member): Member => (Array.isArray(member) ? member[1] : {}))
    const queryOf = (some: Member[]) => some.flatMap(({ httpQuery }) => httpQuery ?? [])
    const headersOf = (some: Member[]) => some.flatMap(({ httpHeader }) => httpHeader?.toLowerCase() ?? [])
    const [path = '', search] = uri.replace('{Key+}', 'key').split('?')
    const query = [search, ...queryOf(traits.slice(0, required)).map((each) => `${each}=1`)].filter(Boolean).join('&')
    const url = `${fields.includes('Bucket') ? '/bucket' : ''}${path}?${query}`
    const routeWith = (...more: string[]) => route(method, url, [...headersOf(traits.slice(0, required)), ...more])
    return { name, operation: routeWith(), routeWith, query: queryOf(traits), headers: headersOf(traits) }
  })
const served = actions.filter(({ name, operation }) => operation?.name === name)

it('no action is taken for another', () => {
  expect(served.map(({ name }) => name)).toEqual(expect.arrayContaining(['PutObject', 'UploadPartCopy', 'ListParts']))
  const mistaken = actions.filter(({ name, operation }) => operation !== undefined && operation.name !== name)
  // It differs only in the endpoint, and in a parameter that is optional.
  expect(mistaken.map(({ name }) => name)).toEqual(['ListDirectoryBuckets'])
})

it('every action that reads or deletes a setting is answered, except for these', () => {
  const refused = actions.filter(({ name, operation }) => /^(Get|List|Delete)/.test(name) && operation === undefined)
  expect(refused.map(({ name }) => name).sort()).toEqual([
    'DeleteBucketMetadataConfiguration',
    'DeleteBucketMetadataTableConfiguration',
    // They cannot be removed: the owner has all objects.
    'DeleteBucketOwnershipControls',
    'DeleteObjectAnnotation',
    'GetBucketMetadataConfiguration',
    'GetBucketMetadataTableConfiguration',
    'GetObjectTorrent',
    'GetPart',
  ])
})

it('an action that is served knows all its parameters', () => {
  const unknown = served.flatMap(({ name, operation, query }) => {
    const known = [...(operation?.when ?? []), ...(operation?.query ?? [])]
    return query.filter((each) => !known.includes(each)).map((each) => `${name}: ${each}`)
  })
  expect(unknown).toEqual([])
})

const HONOURED = [
  ...['cache-control', 'expires', 'range'],
  ...['disposition', 'encoding', 'language', 'length', 'md5', 'type'].map((name) => `content-${name}`),
  ...['match', 'none-match', 'modified-since', 'unmodified-since'].flatMap((name) => [
    `if-${name}`,
    `x-amz-copy-source-if-${name}`,
  ]),
  ...['algorithm', 'mode', 'type', 'crc32', 'crc32c', 'crc64nvme', 'sha1', 'sha256'].map(
    (name) => `x-amz-checksum-${name}`,
  ),
  'x-amz-copy-source',
  'x-amz-copy-source-range',
  'x-amz-expected-bucket-owner',
  'x-amz-max-parts',
  'x-amz-metadata-directive',
  'x-amz-mp-object-size',
  'x-amz-object-attributes',
  'x-amz-part-number-marker',
  'x-amz-sdk-checksum-algorithm',
  'x-amz-source-expected-bucket-owner',
]

const IGNORED = {
  'x-amz-bucket-namespace': 'each account has its own names',
  'x-amz-bypass-governance-retention': 'no object is locked',
  'x-amz-mfa': 'no bucket needs it',
  'x-amz-object-annotation-directive': 'no object has annotations',
  'x-amz-object-ownership': 'only the owner can write',
  'x-amz-optional-object-attributes': 'no object is being restored',
  'x-amz-request-payer': 'nobody pays',
  'x-amz-server-side-encryption-bucket-key-enabled': 'it only tunes an encryption that another header asks for',
  'x-amz-storage-class': 'it is about price, and the object is as safe as any other',
  'x-amz-tagging-directive': 'no object has tags',
}

it('every header of an action that is served is honoured, refused, or ignored for a reason', () => {
  const accepted = served.flatMap(({ headers, routeWith }) => headers.filter((name) => routeWith(name) !== undefined))
  expect([...new Set(accepted)].sort()).toEqual([...HONOURED, ...Object.keys(IGNORED)].sort())
})
