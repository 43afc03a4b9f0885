import { ClusterError, ERROR_DATA, errorText, isClusterError, isErrorCode } from '@cluster/interface'
import { ErrorType, type ResponseHeader } from './header.ts'

/** The error fields of a response header. */
export type Failure = Pick<ResponseHeader, 'error' | 'errorType' | 'code' | 'data'>

export const serverFailure = (error: string): Failure => ({ error, errorType: ErrorType.server, code: '', data: '' })

/** The prefix of the error for an unknown service or method, as in Go. */
export const NOT_FOUND = "rpc: can't find"

/**
 * Whether a call has failed because the remote peer does not have the method, as with Go peers and earlier releases, or
 * does not offer it to the caller. Only then may a caller fall back to a weaker method: any other RPC_FAILED means that
 * the method exists and has failed.
 */
export const lacksMethod = (err: unknown): boolean =>
  isClusterError(err, 'RPC_NOT_AUTHORIZED') || (isClusterError(err, 'RPC_FAILED') && err.data.why.includes(NOT_FOUND))

/** Resolves to undefined if `call` fails because the peer lacks the method. */
export const ifSupported = <T>(call: Promise<T>): Promise<T | undefined> =>
  call.catch((err: unknown) => (lacksMethod(err) ? undefined : Promise.reject(err)))

export const notAuthorized = (method: string): Failure => ({
  // The message is the same as Go's, although Go callers only check the error type.
  error: `client does not have permissions to call ${method}`,
  errorType: ErrorType.authorization,
  code: '',
  data: '',
})

/** The message for an error that has none. On the wire, an empty error message would signal success. */
const FALLBACK_TEXT = 'unknown error'

export const failureOf = (err: unknown): Failure => {
  const error = errorText(err) || FALLBACK_TEXT
  if (!isClusterError(err)) return { error, errorType: ErrorType.method, code: '', data: '' }
  return { error, errorType: ErrorType.method, code: err.code, data: JSON.stringify(err.data) }
}

/** Maps the error messages of Go peers to errors. The messages are stable, because Go's own clients match on them. */
const GO_TEXTS: Readonly<Record<string, () => ClusterError>> = {
  'not found': () => new ClusterError('PIN_NOT_FOUND', { cid: '' }),
  'pin is not part of the pinset': () => new ClusterError('PIN_NOT_FOUND', { cid: '' }),
  'cannot remove ourselves from a 1-peer cluster': () => new ClusterError('LAST_PEER', {}),
  'this peer is configured to be in follower mode. Write operations are disabled': () =>
    new ClusterError('FOLLOWER_MODE', {}),
}

/**
 * The error messages that Go's `Consensus.*` methods return when raft has not confirmed a write. They mean that the
 * outcome is unknown: Go retries the write and returns only the last error, so an earlier attempt may have succeeded.
 */
const GO_UNKNOWN_OUTCOMES: ReadonlySet<string> = new Set([
  'this actor is not the leader',
  'node is not the leader',
  'leader unknown or not existing yet',
  'leadership lost while committing log',
  'leadership transfer in progress',
  'snapshot restored while committing log',
  'timed out enqueuing operation',
  'raft is already shutdown',
  'consensus is shutdown',
])
const GO_NO_LEADER = 'timed out waiting for leader: '

const fromGoMessage = (method: string, text: string): ClusterError | undefined => {
  const isUnconfirmed = GO_UNKNOWN_OUTCOMES.has(text) || text.startsWith(GO_NO_LEADER)
  if (isUnconfirmed && method.startsWith('Consensus.')) {
    return new ClusterError('UNKNOWN_OUTCOME', {}, { cause: new Error(text) })
  }
  return Object.hasOwn(GO_TEXTS, text) ? GO_TEXTS[text]?.() : undefined
}

/** The error to throw for the header of a failed call. */
export const remoteError = (method: string, header: Failure): ClusterError => {
  if (header.errorType === ErrorType.authorization) return new ClusterError('RPC_NOT_AUTHORIZED', { method })
  if (header.errorType === ErrorType.method) {
    const known = header.code === '' ? fromGoMessage(method, header.error) : decodeClusterError(header)
    if (known !== undefined) return known
  }
  return new ClusterError('RPC_FAILED', { why: header.error })
}

/**
 * Decodes the ClusterError that a TypeScript peer sent. Returns undefined if the error code is unknown to this release.
 */
const decodeClusterError = ({ code, data }: Failure): ClusterError | undefined => {
  if (!isErrorCode(code)) return undefined
  try {
    return new ClusterError(code, ERROR_DATA[code].parse(JSON.parse(data)))
  } catch {
    return undefined
  }
}
