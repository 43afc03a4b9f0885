import { createHash } from 'node:crypto'
import { crc32 } from 'node:zlib'
import { CHECKSUM_ALGORITHMS, type Checksum, type ChecksumKind, type Digests } from '@cluster/interface'
import { createCRC32, createCRC64, type IHasher } from 'hash-wasm'
import { CRCS, combineCrcs } from './crc.ts'
import { notImplemented, quoted, S3Error } from './errors.ts'
import { type Fields, oneOf } from './request.ts'

export type Algorithm = ChecksumKind['algorithm']

interface Hasher {
  update(bytes: Uint8Array): unknown
  digest(): Buffer
}

function zlibCrc32(): Hasher {
  let sum = 0
  return {
    update: (bytes) => {
      // zlib starts over if it is given no memory, as an empty view may have.
      if (bytes.length > 0) sum = crc32(bytes, sum)
    },
    digest: () => Buffer.from(sum.toString(16).padStart(8, '0'), 'hex'),
  }
}

/** All requests share one WebAssembly instance, and keep only its few bytes of state. */
function sharedHasher(shared: IHasher): Hasher {
  let state = shared.init().save()
  return {
    update: (bytes) => {
      state = shared.load(state).update(bytes).save()
    },
    digest: () => Buffer.from(shared.load(state).digest('binary')),
  }
}

export type Hashers = Readonly<Record<Algorithm, () => Hasher>>

export async function loadHashers(): Promise<Hashers> {
  const crc32c = await createCRC32(Number(CRCS.CRC32C.polynomial))
  const crc64 = await createCRC64(CRCS.CRC64NVME.polynomial.toString(16))
  return {
    CRC32: zlibCrc32,
    CRC32C: () => sharedHasher(crc32c),
    CRC64NVME: () => sharedHasher(crc64),
    SHA1: () => createHash('sha1'),
    SHA256: () => createHash('sha256'),
  }
}

/** Computes the ETag of content, and its checksum if there is an algorithm. */
export function createDigester(hashers: Hashers, algorithm: Algorithm | undefined) {
  const md5 = createHash('md5')
  const hasher = algorithm && hashers[algorithm]()
  let digests: Digests | undefined
  return {
    update(bytes: Uint8Array): void {
      md5.update(bytes)
      hasher?.update(bytes)
    },
    end(): Digests {
      digests ??= {
        etag: md5.digest('hex'),
        checksum: algorithm && hasher && { algorithm, type: 'FULL_OBJECT', value: hasher.digest().toString('base64') },
      }
      return digests
    },
  }
}

export const headerOf = (algorithm: Algorithm): string => `x-amz-checksum-${algorithm.toLowerCase()}`

export const CHOOSE_CHECKSUM = `Set the client's checksum algorithm, such as --checksum-algorithm in the AWS CLI, to one of ${CHECKSUM_ALGORITHMS.join(', ')}`

/** The algorithm that a header names. */
export function algorithmIn(headers: Fields, name: string): Algorithm | undefined {
  const text = headers.get(name)
  const algorithm = CHECKSUM_ALGORITHMS.find((each) => each === text?.toUpperCase())
  if (text && algorithm === undefined) throw notImplemented(`the checksum algorithm ${quoted(text)}`, CHOOSE_CHECKSUM)
  return algorithm
}

/** The algorithm of the checksum that a request has in a header, or announces for its trailer. */
export function claimedAlgorithm(headers: Fields): Algorithm | undefined {
  const trailer = headers.get('x-amz-trailer')?.toLowerCase()
  const claimed = CHECKSUM_ALGORITHMS.filter((each) => headers.has(headerOf(each)) || headerOf(each) === trailer)
  if (trailer !== undefined && !claimed.some((each) => headerOf(each) === trailer))
    throw notImplemented(`the trailer ${quoted(trailer)}`, CHOOSE_CHECKSUM)
  if (claimed.length > 1) throw new S3Error('InvalidRequest', `send one checksum, not ${claimed.join(' and ')}`)
  return claimed[0]
}

/** The algorithm of the checksum that the content of a request gets. */
export const requestedAlgorithm = (headers: Fields): Algorithm | undefined =>
  claimedAlgorithm(headers) ??
  algorithmIn(headers, 'x-amz-sdk-checksum-algorithm') ??
  algorithmIn(headers, 'x-amz-checksum-algorithm')

export const badDigest = (name: string, claimed: string, actual: string | undefined): S3Error =>
  new S3Error('BadDigest', `${name} is ${quoted(claimed)}, but the content has ${actual}. Send the content again`)

const isCrc = (algorithm: Algorithm): algorithm is keyof typeof CRCS => algorithm in CRCS

export const checksumTypeIn = (headers: Fields) => oneOf(headers, 'x-amz-checksum-type', ['COMPOSITE', 'FULL_OBJECT'])

/** The kind of checksum that a multipart upload gets. Only CRCs can be combined into that of the full object. */
export function multipartKind(algorithm: Algorithm | undefined, headers: Fields): ChecksumKind | undefined {
  if (algorithm === undefined) return undefined
  const type = checksumTypeIn(headers) ?? (algorithm === 'CRC64NVME' ? 'FULL_OBJECT' : 'COMPOSITE')
  if (type === 'FULL_OBJECT' && !isCrc(algorithm))
    throw new S3Error('InvalidRequest', `a multipart upload has no FULL_OBJECT checksum with ${algorithm}: use a CRC`)
  return { algorithm, type }
}

/** Derives the checksum of an object from those of its parts, without reading content. */
export function combineChecksums(
  hashers: Hashers,
  { algorithm, type }: ChecksumKind,
  parts: readonly { value: string; size: number }[],
): Checksum {
  const sums = parts.map(({ value, size }) => ({ sum: Buffer.from(value, 'base64'), size }))
  if (type === 'FULL_OBJECT' && isCrc(algorithm))
    return { algorithm, type, value: combineCrcs(CRCS[algorithm], sums).toString('base64') }
  const hasher = hashers[algorithm]()
  for (const { sum } of sums) hasher.update(sum)
  return { algorithm, type, value: `${hasher.digest().toString('base64')}-${parts.length}` }
}

export const checksumHeaders = (checksum: Checksum | undefined): Record<string, string> =>
  checksum === undefined ? {} : { [headerOf(checksum.algorithm)]: checksum.value, 'x-amz-checksum-type': checksum.type }

export const checksumField = (checksum: Pick<Checksum, 'algorithm' | 'value'> | undefined): Record<string, string> =>
  checksum === undefined ? {} : { [`Checksum${checksum.algorithm}`]: checksum.value }
