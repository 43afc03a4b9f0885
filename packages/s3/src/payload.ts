import { createHash } from 'node:crypto'
import { addAbortListener } from 'node:events'
import type { ServerResponse } from 'node:http'
import type { Body, Clock, Digests } from '@cluster/interface'
import { BodyChunks } from '@cluster/rest-api/serving'
import type { XmlElement } from '@rgrove/parse-xml'
import type { Caller } from './access.ts'
import { AwsChunkedDecoder } from './aws-chunked.ts'
import { type Algorithm, badDigest, claimedAlgorithm, createDigester, type Hashers, headerOf } from './checksums.ts'
import { quoted, S3Error } from './errors.ts'
import { type Fields, integerIn, type S3Request } from './request.ts'
import { decodeXmlInTurn, XML_BYTES_MAX } from './xml.ts'

/** As in S3. It is shorter than the limit of all uploads, whose error a client would not retry. */
const STALL_MS = 20_000

/** The values of `x-amz-content-sha256` for `aws-chunked`, and whether their chunks are signed. */
const STREAMING: ReadonlyMap<string, boolean> = new Map([
  ['STREAMING-AWS4-HMAC-SHA256-PAYLOAD', true],
  ['STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER', true],
  ['STREAMING-UNSIGNED-PAYLOAD-TRAILER', false],
])

interface PayloadDeps extends Pick<Caller, 'signature' | 'chain' | 'read'> {
  readonly clock: Clock
  readonly hashers: Hashers
  readonly sendsContinue: boolean
}

/** What the headers say about the body. */
interface Claims {
  readonly size: number | undefined
  readonly sha256: string | undefined
  readonly md5: string | undefined
  readonly decoder: AwsChunkedDecoder | undefined
}

function claimsOf(headers: Fields, { signature: { payloadHash }, chain }: PayloadDeps): Claims {
  const isSigned = STREAMING.get(payloadHash)
  const sha256 = /^[\da-f]{64}$/i.test(payloadHash) ? payloadHash.toLowerCase() : undefined
  if (isSigned === undefined && sha256 === undefined && payloadHash !== 'UNSIGNED-PAYLOAD')
    throw new S3Error(
      'InvalidArgument',
      `x-amz-content-sha256 is ${quoted(payloadHash)}, but must be a hash, UNSIGNED-PAYLOAD or ${[...STREAMING.keys()].join(' or ')}`,
    )
  // Otherwise the framing of the chunks would be stored as content.
  if (isSigned === undefined && (headers.has('x-amz-decoded-content-length') || headers.has('x-amz-trailer')))
    throw new S3Error('InvalidRequest', 'an aws-chunked body needs a STREAMING value in x-amz-content-sha256')
  const md5 = headers.get('content-md5')
  if (md5 !== undefined && !/^[A-Za-z\d+/]{22}==$/.test(md5))
    throw new S3Error('InvalidDigest', `Content-MD5 is ${quoted(md5)}, but must be 16 bytes in base64`)
  const decoder = isSigned === undefined ? undefined : new AwsChunkedDecoder(isSigned ? chain : undefined)
  return { size: integerIn(headers, decoder ? 'x-amz-decoded-content-length' : 'content-length'), sha256, md5, decoder }
}

const wrongSize = (actual: string, size: number | undefined): S3Error =>
  new S3Error('IncompleteBody', `the body has ${actual} bytes, but ${size} were announced`)

/** The body of a request. It can be read once, and fails before its end unless it is all that the headers claim. */
export class Payload {
  readonly #headers: Fields
  readonly #res: ServerResponse
  readonly #deps: PayloadDeps
  #chunks: BodyChunks | undefined

  constructor({ headers }: S3Request, res: ServerResponse, deps: PayloadDeps) {
    this.#headers = headers
    this.#res = res
    this.#deps = deps
  }

  /** The content of an object or a part. Its checksum has `algorithm`, which must be the one that the request claims. */
  content(algorithm: Algorithm | undefined): Body {
    if (!this.#headers.has('content-length') && !this.#headers.has('transfer-encoding'))
      throw new S3Error('MissingContentLength', 'the header Content-Length is missing: send 0 for an empty object')
    return this.#body(algorithm)
  }

  /** Returns undefined for an empty body. `isChecksummed` is false if the checksum in the headers is not the body's. */
  async xml(root: string, { isChecksummed = true } = {}): Promise<XmlElement | undefined> {
    const { chunks, size: announced = 0 } = this.#body(isChecksummed ? claimedAlgorithm(this.#headers) : undefined)
    const checkSize = (bytes: number) => {
      if (bytes > XML_BYTES_MAX)
        throw new S3Error('MaxMessageLengthExceeded', `the XML body exceeds the limit of ${XML_BYTES_MAX} bytes`)
    }
    checkSize(announced)
    const pieces: Uint8Array[] = []
    let size = 0
    for await (const chunk of chunks) {
      size += chunk.length
      checkSize(size)
      pieces.push(chunk)
    }
    return size === 0 ? undefined : decodeXmlInTurn(this.#deps.clock, Buffer.concat(pieces), root)
  }

  /** Ignores the rest. Many clients read a refusal only once they have sent their whole request. */
  discard(): void {
    this.#chunks?.fail(new S3Error('IncompleteBody', 'the request has ended'))
  }

  #body(algorithm: Algorithm | undefined): Body {
    const claims = claimsOf(this.#headers, this.#deps)
    let digests: Digests | undefined
    return {
      size: claims.size,
      chunks: this.#verified(claims, algorithm, (result) => {
        digests = result
      }),
      digests: () => {
        if (digests === undefined) throw new Error('the body has not been read to its end')
        return digests
      },
    }
  }

  async *#verified(claims: Claims, algorithm: Algorithm | undefined, onEnd: (digests: Digests) => void) {
    const { decoder } = claims
    const digester = createDigester(this.#deps.hashers, algorithm)
    const sha256 = claims.sha256 !== undefined && algorithm !== 'SHA256' ? createHash('sha256') : undefined
    let size = 0
    for await (const input of this.#received())
      for (const chunk of decoder?.decode(input) ?? [input]) {
        size += chunk.length
        if (size > (claims.size ?? size)) throw wrongSize(`at least ${size}`, claims.size)
        digester.update(chunk)
        sha256?.update(chunk)
        yield chunk
      }
    const trailer = decoder?.end() ?? new Map()
    if (size !== (claims.size ?? size)) throw wrongSize(String(size), claims.size)
    const digests = digester.end()
    const actual = sha256?.digest() ?? Buffer.from(digests.checksum?.value ?? '', 'base64')
    if (claims.sha256 !== undefined && claims.sha256 !== actual.toString('hex'))
      throw new S3Error('XAmzContentSHA256Mismatch', 'the body does not have the hash in x-amz-content-sha256')
    this.#checkDigests(claims, trailer, digests)
    onEnd(digests)
  }

  #checkDigests({ md5 }: Claims, trailer: Fields, { etag, checksum }: Digests): void {
    const actualMd5 = Buffer.from(etag, 'hex').toString('base64')
    if (md5 !== undefined && md5 !== actualMd5) throw badDigest('Content-MD5', md5, actualMd5)
    const announced = this.#headers.get('x-amz-trailer')?.toLowerCase() ?? ''
    const sent = [...trailer.keys()].join(',')
    if (sent !== announced)
      throw new S3Error(
        'MalformedTrailerError',
        `the trailer has ${quoted(sent)}, but x-amz-trailer is ${quoted(announced)}`,
      )
    if (checksum === undefined) return
    const name = headerOf(checksum.algorithm)
    for (const claimed of [this.#headers.get(name), trailer.get(name)])
      if (claimed !== undefined && claimed !== checksum.value) throw badDigest(name, claimed, checksum.value)
  }

  async *#received(): AsyncGenerator<Uint8Array> {
    const { clock, read, sendsContinue } = this.#deps
    const res = this.#res
    const chunks = new BodyChunks(res.req)
    this.#chunks = chunks
    if (sendsContinue && /100-continue/i.test(this.#headers.get('expect') ?? '')) res.writeContinue()
    using _ = addAbortListener(read.signal, () => chunks.fail(read.signal.reason))
    let waitingSince: number | undefined
    const watch = () => {
      const waited = clock.monotonic() - (waitingSince ?? clock.monotonic())
      if (waited < STALL_MS) timer = clock.schedule(STALL_MS - waited, watch)
      else {
        res.shouldKeepAlive = false
        chunks.fail(new S3Error('RequestTimeout', `no byte of the body has arrived for ${STALL_MS / 1_000} s`))
      }
    }
    let timer = clock.schedule(STALL_MS, watch)
    try {
      for (;;) {
        waitingSince = clock.monotonic()
        const { done, value } = await chunks.next()
        waitingSince = undefined
        if (done) return
        yield value
      }
    } finally {
      timer.cancel()
    }
  }
}
