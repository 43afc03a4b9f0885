import { type Codec, field, int, optional, struct, text } from '@cluster/msgpack'
import type { Stream } from '@libp2p/interface'

/** The request header (docs/internals/go/rpc.md#headers). */
export const serviceIdCodec = struct('ugorji', { service: field('Name', text()), method: field('Method', text()) })

/**
 * Returns the id of a variant of `protocol` in which a stream stays open for reuse after a unary call. Only TypeScript
 * peers support this variant. Reuse halves the latency, since opening a stream takes as long as the call itself.
 */
export const keptProtocol = (protocol: string): string => `${protocol}/kept`

/**
 * Like `keptProtocol`, but a stream also stays open after a streaming call. Since closing the stream cannot mark the
 * end, `true` precedes each argument, `false` follows the last one, and `END_OF_REPLIES` follows the last reply.
 */
export const keptStreamingProtocol = (protocol: string): string => `${protocol}/kept-streaming`

/**
 * Like `keptStreamingProtocol`, for the calls of bulk methods, unary ones too. Both ends pass each stream through a
 * `Carrier`.
 */
export const bulkProtocol = (protocol: string): string => `${protocol}/bulk`

/** Gives streams a faster way for their bytes than their libp2p connection. */
export interface Carrier {
  /** Returns the stream to use in place of a new one. Unless `isAllowed`, the bytes stay on the libp2p connection. */
  carry(stream: Stream, isAllowed: boolean): Stream
}

/** Maximum combined length of the service and method names, as in Go. */
export const SERVICE_ID_BYTES_MAX = 256

export const ErrorType = { method: 0, server: 1, client: 2, authorization: 3 } as const

/** The header of each reply. `code` and `data` carry a ClusterError between TypeScript peers; Go skips unknown keys. */
export interface ResponseHeader {
  readonly service: { readonly service: string; readonly method: string }
  readonly error: string
  readonly errorType: number
  readonly code: string
  readonly data: string
}

export const responseCodec: Codec<ResponseHeader> = struct('ugorji', {
  service: optional('Service', serviceIdCodec),
  error: optional('Error', text()),
  errorType: optional('ErrType', int()),
  code: optional('Code', text()),
  data: optional('Data', text()),
})

/** A header that names no method and no error. */
export const END_OF_REPLIES = responseCodec.zero()
export const isEndOfReplies = ({ service, error }: ResponseHeader): boolean => service.method === '' && error === ''
