/** Verifies AWS Signature Version 4, in a header or in a presigned URL. */

import { createHmac, hash, timingSafeEqual } from 'node:crypto'
import {
  ALGORITHM_IDENTIFIER,
  createScope,
  getCanonicalHeaders,
  getCanonicalQuery,
  getSigningKey,
  MAX_PRESIGNED_TTL,
  UNSIGNED_PAYLOAD,
} from '@smithy/signature-v4'
import { quoted, S3Error } from './errors.ts'
import { decodePath, encodePath, fromHeaderBytes, type S3Request, splitAtFirst } from './request.ts'

const SKEW_MAX_MS = 15 * 60_000
const EMPTY_SHA256 = hash('sha256', '')

/** What a request says about its own signature. */
export interface Signature {
  readonly accessKeyId: string
  readonly region: string
  /** Such as `20130524T000000Z`. */
  readonly date: string
  readonly signedHeaders: ReadonlySet<string>
  /** The hash of the body, or the name of the way in which the body is sent. */
  readonly payloadHash: string
  readonly value: string
}

interface Texts {
  readonly credential: string | undefined
  readonly signedHeaders: string | undefined
  readonly value: string | undefined
  readonly date: string | undefined
  readonly payloadHash: string
}

const otherAlgorithm = (name: string): S3Error =>
  new S3Error(
    'InvalidRequest',
    `${name} is not supported. Please use ${ALGORITHM_IDENTIFIER} (Signature Version 4), which boto3 calls s3v4`,
  )

function textsInHeader({ sentHeaders }: S3Request, authorization: string): Texts {
  const [algorithm, rest] = splitAtFirst(authorization, ' ')
  if (algorithm !== ALGORITHM_IDENTIFIER)
    throw otherAlgorithm(algorithm === 'AWS' ? 'Signature Version 2' : 'this kind of Authorization header')
  const fields = new Map(rest.split(',').map((field) => splitAtFirst(field.trim(), '=')))
  const payloadHash = sentHeaders.get('x-amz-content-sha256')
  if (payloadHash === undefined)
    throw new S3Error(
      'InvalidRequest',
      `the header x-amz-content-sha256 is missing: send the body's hash, or ${UNSIGNED_PAYLOAD}`,
    )
  return {
    credential: fields.get('Credential'),
    signedHeaders: fields.get('SignedHeaders'),
    value: fields.get('Signature'),
    date: sentHeaders.get('x-amz-date'),
    payloadHash,
  }
}

function textsInQuery({ query, headers }: S3Request): Texts {
  const algorithm = query.get('X-Amz-Algorithm')
  if (algorithm === undefined && query.has('AWSAccessKeyId')) throw otherAlgorithm('Signature Version 2')
  if (algorithm === undefined)
    throw new S3Error(
      'AccessDenied',
      'the request is not signed, and all buckets are private. Get a key with `ipfs-cluster-ctl tokens create ACCOUNT --s3`',
    )
  if (algorithm !== ALGORITHM_IDENTIFIER) throw otherAlgorithm(quoted(algorithm))
  return {
    credential: query.get('X-Amz-Credential'),
    signedHeaders: query.get('X-Amz-SignedHeaders'),
    value: query.get('X-Amz-Signature'),
    date: query.get('X-Amz-Date'),
    payloadHash: headers.get('x-amz-content-sha256') ?? UNSIGNED_PAYLOAD,
  }
}

const DATE = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z$/
const timeOf = (date: string): number =>
  DATE.test(date) ? Date.parse(date.replace(DATE, '$1-$2-$3T$4:$5:$6Z')) : Number.NaN
const iso = (time: number): string => new Date(time).toISOString()

const skewed = (signedAt: number, now: number): S3Error =>
  new S3Error(
    'RequestTimeTooSkewed',
    `the request was signed at ${iso(signedAt)}, but the peer's time is ${iso(now)}. Set both clocks to within 15 minutes`,
  )

function checkExpiry(expires: string, signedAt: number, now: number, accessTime: number): void {
  if (!/^-?\d+$/.test(expires) || Number(expires) > MAX_PRESIGNED_TTL)
    throw new S3Error(
      'AuthorizationQueryParametersError',
      `X-Amz-Expires is ${quoted(expires)}, but must be a number of seconds of at most ${MAX_PRESIGNED_TTL}, which is 7 days`,
    )
  if (signedAt - now > SKEW_MAX_MS) throw skewed(signedAt, now)
  const expiresAt = signedAt + Math.max(0, Number(expires)) * 1_000
  if (accessTime >= expiresAt)
    throw new S3Error('AccessDenied', `Request has expired at ${iso(expiresAt)}: get a new URL`)
}

/** Reads the signature of a request, and checks all that needs no secret. A presigned URL expires by `accessTime`. */
export function signatureOf(request: S3Request, now: number, accessTime = now): Signature {
  const authorization = request.sentHeaders.get('authorization')
  const isPresigned = authorization === undefined
  if (!isPresigned && request.query.has('X-Amz-Algorithm'))
    throw new S3Error('InvalidArgument', 'a presigned URL must be sent without an Authorization header')
  const texts = isPresigned ? textsInQuery(request) : textsInHeader(request, authorization)
  const malformed = (why: string) =>
    new S3Error(isPresigned ? 'AuthorizationQueryParametersError' : 'AuthorizationHeaderMalformed', why)

  const { credential = '', date = '', value = '', payloadHash } = texts
  const signedAt = timeOf(date)
  if (Number.isNaN(signedAt))
    throw malformed(`x-amz-date is ${quoted(date)}, but must be a time such as 20130524T000000Z`)
  const [, accessKeyId = '', day, region = ''] =
    /^([^/]+)\/(\d{8})\/([\w.-]{0,63})\/s3\/aws4_request$/.exec(credential) ?? []
  if (day !== date.slice(0, 8))
    throw malformed(
      `the credential is ${quoted(credential)}, but must be KEY/${date.slice(0, 8)}/REGION/s3/aws4_request`,
    )
  if (isPresigned) checkExpiry(request.query.get('X-Amz-Expires') ?? '', signedAt, now, accessTime)
  else if (Math.abs(signedAt - now) > SKEW_MAX_MS) throw skewed(signedAt, now)

  const signedHeaders = new Set(texts.signedHeaders?.split(';'))
  // The hash of the body is signed even if its header is not listed.
  const mustBeSigned = (name: string) => name.startsWith('x-amz-') && name !== 'x-amz-content-sha256'
  const unsigned = ['host', ...request.sentHeaders.keys().filter(mustBeSigned)].find((name) => !signedHeaders.has(name))
  if (unsigned !== undefined) throw new S3Error('AccessDenied', `the header ${unsigned} must be signed`)
  return { accessKeyId, region, date, signedHeaders, payloadHash, value }
}

/** Node's HMAC, in the form that the library takes. */
class Hmac {
  readonly #hmac: ReturnType<typeof createHmac>

  constructor(key: unknown) {
    this.#hmac = createHmac('sha256', key as string | Uint8Array)
  }

  update(data: unknown): void {
    this.#hmac.update(data as Uint8Array)
  }

  async digest(): Promise<Uint8Array> {
    return this.#hmac.digest()
  }
}

/** Verifies the signatures of a request, its chunks and its trailer. Each covers the one before it. */
export class SignatureChain {
  readonly #key: Uint8Array
  readonly #context: string
  #previous = ''

  constructor(key: Uint8Array, { date, region }: Signature) {
    this.#key = key
    this.#context = `${date}\n${createScope(date.slice(0, 8), region, 's3')}`
  }

  stringToSign(hashes: string, kind = ''): string {
    return `${ALGORITHM_IDENTIFIER}${kind}\n${this.#context}\n${hashes}`
  }

  #accepts(kind: string, hashes: string, claimed: string): boolean {
    const expected = createHmac('sha256', this.#key).update(this.stringToSign(hashes, kind))
    const isRight = /^[\da-f]{64}$/.test(claimed) && timingSafeEqual(expected.digest(), Buffer.from(claimed, 'hex'))
    if (isRight) this.#previous = claimed
    return isRight
  }

  acceptsRequest(sha256: string, claimed: string): boolean {
    return this.#accepts('', sha256, claimed)
  }

  acceptsChunk(sha256: string, claimed: string): boolean {
    return this.#accepts('-PAYLOAD', `${this.#previous}\n${EMPTY_SHA256}\n${sha256}`, claimed)
  }

  acceptsTrailer(sha256: string, claimed: string): boolean {
    return this.#accepts('-TRAILER', `${this.#previous}\n${sha256}`, claimed)
  }
}

/** The values of the signed headers. */
type Signed = Readonly<Record<string, string>>

/** The library's own signer would add headers, and would hash a header's bytes as if they were text. */
function canonicalRequest(request: S3Request, path: string, sent: Signed, signature: Signature): Buffer {
  const { signedHeaders, payloadHash } = signature
  const parts = { ...request, protocol: '', hostname: '', headers: sent, query: Object.fromEntries(request.query) }
  const headers = getCanonicalHeaders(parts, undefined, new Set(signedHeaders))
  const names = Object.keys(headers).sort()
  const lines = names.map((name) => `${name}:${headers[name]}\n`).join('')
  return fromHeaderBytes(
    [request.method, path, getCanonicalQuery(parts), lines, names.join(';'), payloadHash].join('\n'),
  )
}

/**
 * The SDK for Go, and so rclone and Terraform, signs one of these values of Accept-Encoding, and CDNs replace it. The
 * header has no effect here, so the request means the same with any value.
 */
const withFormerEncodings = (sent: Signed): Signed[] =>
  'accept-encoding' in sent ? ['identity', 'gzip'].map((value) => ({ ...sent, 'accept-encoding': value })) : []

/** Anyone can name a header as signed. Any other than these may be a secret that a browser or a proxy has added, and clients log the message. */
const SHOWN_HEADERS =
  /^(?!.*-(key|token)$)((x-amz|amz-sdk|content|accept|if)-.*|host|accept|range|date|expect|expires|cache-control|user-agent)$/

function mismatch(
  request: S3Request,
  path: string,
  sent: Signed,
  signature: Signature,
  chain: SignatureChain,
): S3Error {
  const shown = Object.entries(sent).map(
    ([name, value]) => [name, SHOWN_HEADERS.test(name) ? value : 'REDACTED'] as const,
  )
  const canonical = canonicalRequest(request, path, Object.fromEntries(shown), signature)
  const list = shown.map(([name, value]) => `${name}: ${quoted(fromHeaderBytes(value).toString())}`).join(', ')
  const isWhole = shown.every(([name]) => SHOWN_HEADERS.test(name))
  const fields = {
    AWSAccessKeyId: signature.accessKeyId,
    ...(isWhole && { StringToSign: chain.stringToSign(hash('sha256', canonical)) }),
    SignatureProvided: signature.value,
    CanonicalRequest: canonical.toString(),
  }
  return new S3Error(
    'SignatureDoesNotMatch',
    `the signature does not match the request. Check the secret key, and that no proxy changes the path or a signed header. The peer has checked ${request.method} ${quoted(path)} with ${list}`,
    { fields },
  )
}

export async function verifySignature(
  request: S3Request,
  signature: Signature,
  secret: string,
): Promise<SignatureChain> {
  const { accessKeyId, date, region, value } = signature
  // The library caches the key.
  const key = await getSigningKey(Hmac, { accessKeyId, secretAccessKey: secret }, date.slice(0, 8), region, 's3')
  const chain = new SignatureChain(key, signature)
  // Version 2 of the SDK for JavaScript still lists the headers that it has moved into the query.
  const signedValue = (name: string) => request.sentHeaders.get(name) ?? request.headers.get(name) ?? ''
  const sent = Object.fromEntries([...signature.signedHeaders].map((name) => [name, signedValue(name)]))
  const canonicalPath = encodePath(decodePath(request.path))
  // Some clients sign the path as they send it, and some proxies change its escapes. Both forms name the same object.
  for (const headers of [sent, ...withFormerEncodings(sent)])
    for (const path of new Set([canonicalPath, request.path]))
      if (chain.acceptsRequest(hash('sha256', canonicalRequest(request, path, headers, signature)), value)) return chain
  throw mismatch(request, canonicalPath, sent, signature, chain)
}
