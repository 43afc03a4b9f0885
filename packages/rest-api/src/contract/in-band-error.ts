import type { ErrorCode } from '@cluster/interface'
import { jsonString } from '@cluster/interface'
import { asNumber, asObject, asOptionalString, asString } from './json-values.ts'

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
}

/** Writes `{"stream_error":{"code":503,"message":"…","error":"BUSY"}}`. `code` is the HTTP status. */
export const encodeInBandError = ({ status, message, code }: InBandError): string =>
  `{"stream_error":{"code":${status},"message":${jsonString(message)},"error":${code === undefined ? 'null' : `"${code}"`}}}`

/** Returns undefined if the line is a regular item. */
export const decodeInBandError = (json: unknown): InBandError | undefined => {
  if (typeof json !== 'object' || json === null || !('stream_error' in json)) return undefined
  const error = asObject(json.stream_error)
  return {
    status: asNumber(error.code),
    message: asString(error.message),
    code: asOptionalString(error.error) as ErrorCode | undefined, // unchecked: see `InBandError.code`
  }
}
