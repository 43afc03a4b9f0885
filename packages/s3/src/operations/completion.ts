/** Checks the list of parts with which a client completes a multipart upload, and derives the object's digests. */

import { hash } from 'node:crypto'
import {
  CHECKSUM_ALGORITHMS,
  type Checksum,
  type ChooseParts,
  type MultipartUpload,
  PARTS_MAX,
  type UploadedPart,
} from '@cluster/interface'
import type { XmlElement } from '@rgrove/parse-xml'
import { badDigest, checksumTypeIn, claimedAlgorithm, combineChecksums, headerOf, multipartKind } from '../checksums.ts'
import { bareEtag } from '../conditions.ts'
import { quoted, S3Error } from '../errors.ts'
import { type Fields, integerIn } from '../request.ts'
import { childrenOf, fieldsOf, malformedXml } from '../xml.ts'
import type { Call } from './call.ts'

const PART_BYTES_MIN = 5 << 20
const PART_FIELDS = ['PartNumber', 'ETag', ...CHECKSUM_ALGORITHMS.map((algorithm) => `Checksum${algorithm}`)]

interface ListedPart {
  readonly number: number
  readonly etag: string
  readonly fields: Fields
}

type Context = Pick<Call, 'headers' | 'hashers'>

export function listedPartsIn(root: XmlElement | undefined): readonly ListedPart[] {
  const elements = root === undefined ? [] : childrenOf(root, ['Part'])
  if (elements.length === 0) throw malformedXml('it lists no part')
  let previous = 0
  return elements.map((element) => {
    const fields = fieldsOf(element, PART_FIELDS)
    const number = integerIn(fields, 'PartNumber', 1, PARTS_MAX)
    const etag = fields.get('ETag')
    if (number === undefined || etag === undefined) throw malformedXml('each <Part> needs a <PartNumber> and an <ETag>')
    if (number <= previous)
      throw new S3Error(
        'InvalidPartOrder',
        `part ${number} follows part ${previous}: list each once, in ascending order`,
      )
    previous = number
    return { number, etag: bareEtag(etag), fields }
  })
}

function matching({ number, etag, fields }: ListedPart, part: UploadedPart | undefined): UploadedPart {
  const invalid = (why: string) => new S3Error('InvalidPart', `part ${number} ${why}. Upload it again`)
  if (part === undefined) throw invalid('has not been uploaded')
  if (part.etag !== etag) throw invalid(`has the ETag ${part.etag}, not ${quoted(etag)}`)
  for (const algorithm of CHECKSUM_ALGORITHMS) {
    const value = fields.get(`Checksum${algorithm}`)
    if (value && (part.checksum?.algorithm !== algorithm || part.checksum.value !== value))
      throw invalid(`does not have the ${algorithm} checksum ${quoted(value)}`)
  }
  return part
}

function checksumOf(
  { headers, hashers }: Context,
  upload: MultipartUpload,
  parts: readonly UploadedPart[],
): Checksum | undefined {
  const claimed = claimedAlgorithm(headers)
  const kind = upload.checksum ?? multipartKind(claimed, headers)
  if (kind === undefined) return undefined
  const { algorithm, type } = kind
  if ((claimed ?? algorithm) !== algorithm || (checksumTypeIn(headers) ?? type) !== type)
    throw new S3Error('BadDigest', `the upload was started with another kind of checksum: ${type} ${algorithm}`)
  const sums = parts.map(({ number, size, checksum }) => {
    if (checksum?.algorithm === algorithm) return { value: checksum.value, size }
    throw new S3Error(
      'InvalidRequest',
      `part ${number} has no ${algorithm} checksum: name it when you start the upload`,
    )
  })
  const checksum = combineChecksums(hashers, kind, sums)
  const value = headers.get(headerOf(algorithm))
  // Clients send a composite checksum with or without the number of parts.
  if (value !== undefined && value !== checksum.value && `${value}-${parts.length}` !== checksum.value)
    throw badDigest(headerOf(algorithm), value, checksum.value)
  return checksum
}

export const multipartEtag = (parts: readonly { readonly etag: string }[]): string =>
  `${hash('md5', Buffer.concat(parts.map(({ etag }) => Buffer.from(etag, 'hex'))))}-${parts.length}`

export const chooseParts =
  (context: Context, listed: readonly ListedPart[]): ChooseParts =>
  (upload, uploaded) => {
    const byNumber = new Map(uploaded.map((part) => [part.number, part]))
    const parts = listed.map((each) => matching(each, byNumber.get(each.number)))
    const small = parts.slice(0, -1).find(({ size }) => size < PART_BYTES_MIN)
    if (small !== undefined)
      throw new S3Error(
        'EntityTooSmall',
        `part ${small.number} has ${small.size} bytes, but each part except the last needs ${PART_BYTES_MIN}`,
      )
    const size = parts.reduce((sum, part) => sum + part.size, 0)
    const announced = integerIn(context.headers, 'x-amz-mp-object-size') ?? size
    if (announced !== size)
      throw new S3Error('InvalidRequest', `x-amz-mp-object-size is ${announced}, but the parts have ${size} bytes`)
    return { parts, etag: multipartEtag(parts), checksum: checksumOf(context, upload, parts) }
  }
