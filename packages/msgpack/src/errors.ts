/**
 * Why decoding or encoding failed.
 * - `truncated`: the input ends inside a value.
 * - `too-large`: a size limit was exceeded.
 * - `type`: the value has an unexpected type.
 * - `range`: a number or time is out of range for the target type.
 * - `unknown-key`: a strict struct has an unknown key.
 * - `trailing`: extra bytes follow the value.
 * - `invalid`: the input is malformed.
 */
export type MsgpackErrorCode = 'truncated' | 'too-large' | 'type' | 'range' | 'unknown-key' | 'trailing' | 'invalid'

/** The error type of this package. Match on `code`, never on the message. */
export class MsgpackError extends Error {
  override readonly name = 'MsgpackError'
  readonly code: MsgpackErrorCode
  /** The offset in the input of the value that could not be read. */
  readonly offset: number | undefined

  constructor(code: MsgpackErrorCode, why: string, offset?: number, options?: ErrorOptions) {
    super(offset === undefined ? why : `${why} at byte ${offset}`, options)
    this.code = code
    this.offset = offset
  }
}
