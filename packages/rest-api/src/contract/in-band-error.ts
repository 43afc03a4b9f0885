import type { ErrorCode } from '@cluster/interface'
import { s } from '@cluster/interface/api'

/**
 * The media type of newline-delimited JSON. In a streamed response of this type, an error is sent as the last line, for
 * clients that cannot read HTTP trailers.
 */
export const NDJSON = 'application/x-ndjson'

/**
 * An error that is sent as a line of a streamed response. It is recognized by the key `stream_error`, which no regular
 * item has.
 */
export interface InBandError {
  readonly status: number
  readonly message: string
  /** The error code. A newer peer may send one that this client does not know. */
  readonly code: ErrorCode | undefined
  readonly missingBlock?: string | undefined
}

export const MISSING_BLOCK = s.optional(
  s.string,
  'a block that an upload has left out, and that the cluster could not supply',
)

const error = s.object<InBandError>({
  status: s.keyed('code', s.count),
  message: s.string,
  code: s.keyed('error', s.nullable(s.nonEmpty<ErrorCode>(s.string))),
  missingBlock: MISSING_BLOCK,
})
export const inBandError = s.named('StreamError', () => s.wrapped('stream_error', error))

/** Returns undefined if the line is a regular item. */
export const decodeInBandError = (json: unknown): InBandError | undefined =>
  typeof json === 'object' && json !== null && 'stream_error' in json ? inBandError.decode(json) : undefined
