import type { ErrorCode } from '@cluster/interface'

/** A failed request: an error response, a streamed response that ended with an error, or no response at all. */
export class RestError extends Error {
  override readonly name = 'RestError'
  /** The HTTP status. It is 500 for an error at the end of a streamed response, and 0 if there was no response. */
  readonly status: number
  /** The error code from `@cluster/interface`, if the server sent one. Match on this, never on the message. */
  readonly code: ErrorCode | undefined
  /** A block that an upload has left out, and that the cluster could not supply. Another attempt can send it. */
  readonly missingBlock: string | undefined

  constructor(
    status: number,
    message: string,
    code?: ErrorCode,
    options?: ErrorOptions & { readonly missingBlock?: string | undefined },
  ) {
    super(message, options)
    this.status = status
    this.code = code
    this.missingBlock = options?.missingBlock
  }
}

/**
 * Whether the request got no response: the host is down, the connection dropped, or the request timed out. Such a
 * request may have taken effect.
 */
export const isTransportError = (err: unknown): err is RestError => err instanceof RestError && err.status === 0

/** The codes of errors that are not specific to one pin. */
const FATAL_CODES: ReadonlySet<string | undefined> = new Set([
  'UNAUTHORIZED',
  'FOLLOWER_MODE',
  'STARTING',
  'STOPPED',
  'NO_LEADER',
  'CATCHING_UP',
  'NOT_SYNCED',
  'TOKEN_INVALID',
  'TOKENS_SUSPENDED',
  'ACCOUNT_SUSPENDED',
])

/** Whether every later pin request would fail too: after a fatal code, no response, or an unknown route. */
export const affectsAllPins = ({ status, code }: RestError): boolean =>
  status === 0 || (status === 404 && code === undefined) || FATAL_CODES.has(code)

/** Error codes that can be derived from the HTTP status, for responses from Go peers, which send no error code. */
const CODE_OF_STATUS: Readonly<Record<number, ErrorCode>> = {
  400: 'BAD_REQUEST',
  401: 'UNAUTHORIZED',
}
const NOT_PINNED = 'pin is not part of the pinset'

/** Undefined unless the body is a JSON object with a text under that key. */
const textIn = (body: string, key: string): string | undefined => {
  try {
    const value: unknown = JSON.parse(body)?.[key]
    return typeof value === 'string' ? value : undefined
  } catch {
    return undefined
  }
}

/** Builds the error for a response with status 400 or above. */
export const responseError = (status: number, body: string, code: string | undefined): RestError => {
  const message = (textIn(body, 'message') ?? body.trim()) || `HTTP status ${status}`
  // The error code comes from a response header. A newer peer may send a code that this client does not know.
  const known = (code as ErrorCode | undefined) ?? (message === NOT_PINNED ? 'PIN_NOT_FOUND' : CODE_OF_STATUS[status])
  return new RestError(status, message, known, { missingBlock: textIn(body, 'missing_block') })
}
