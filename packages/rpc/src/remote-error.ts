import { ClusterError, ERROR_DATA, errorText, isClusterError, isErrorCode } from '@cluster/interface'
import { ErrorType, type ResponseHeader } from './header.ts'

/** The part of the header that tells the caller about an error. */
export type Failure = Pick<ResponseHeader, 'error' | 'errorType' | 'code' | 'data'>

export const serverFailure = (error: string): Failure => ({ error, errorType: ErrorType.server, code: '', data: '' })

/** How the error for an unknown service or method begins, as in Go. */
export const NOT_FOUND = "rpc: can't find"

export const notAuthorized = (method: string): Failure => ({
  // This is the text of Go. Callers in Go look only at the type.
  error: `client does not have permissions to call ${method}`,
  errorType: ErrorType.authorization,
  code: '',
  data: '',
})

/** An empty text would mean success. */
const FALLBACK_TEXT = 'unknown error'

export const failureOf = (err: unknown): Failure => {
  const error = errorText(err) || FALLBACK_TEXT
  if (!isClusterError(err)) return { error, errorType: ErrorType.method, code: '', data: '' }
  return { error, errorType: ErrorType.method, code: err.code, data: JSON.stringify(err.data) }
}

/** Errors of Go peers by their text. Go's own clients compare these texts, so that they will not change. */
const GO_TEXTS: Readonly<Record<string, () => ClusterError>> = {
  'not found': () => new ClusterError('PIN_NOT_FOUND', { cid: '' }),
  'pin is not part of the pinset': () => new ClusterError('PIN_NOT_FOUND', { cid: '' }),
  'cannot remove ourselves from a 1-peer cluster': () => new ClusterError('LAST_PEER', {}),
  'this peer is configured to be in follower mode. Write operations are disabled': () =>
    new ClusterError('FOLLOWER_MODE', {}),
}

/**
 * Errors of Go's methods `Consensus.*` when raft has not confirmed a write. Go tries several times and gives only the
 * last error. An earlier attempt may have succeeded, so that the outcome is unknown.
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

const ofGo = (method: string, text: string): ClusterError | undefined => {
  const isOpen = GO_UNKNOWN_OUTCOMES.has(text) || text.startsWith(GO_NO_LEADER)
  if (isOpen && method.startsWith('Consensus.')) {
    return new ClusterError('UNKNOWN_OUTCOME', {}, { cause: new Error(text) })
  }
  return Object.hasOwn(GO_TEXTS, text) ? GO_TEXTS[text]?.() : undefined
}

/** The error to throw for the header of a failed call. */
export const remoteError = (method: string, header: Failure): ClusterError => {
  if (header.errorType === ErrorType.authorization) return new ClusterError('RPC_NOT_AUTHORIZED', { method })
  if (header.errorType === ErrorType.method) {
    const known = header.code === '' ? ofGo(method, header.error) : carried(header)
    if (known !== undefined) return known
  }
  return new ClusterError('RPC_FAILED', { why: header.error })
}

/** The ClusterError that a TypeScript peer has sent. Undefined if this version does not know its code. */
const carried = ({ code, data }: Failure): ClusterError | undefined => {
  if (!isErrorCode(code)) return undefined
  try {
    return new ClusterError(code, ERROR_DATA[code].parse(JSON.parse(data)))
  } catch {
    return undefined
  }
}
