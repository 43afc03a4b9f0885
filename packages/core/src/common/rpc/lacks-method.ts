import { isClusterError } from '@cluster/interface'
import { NOT_FOUND } from '@cluster/rpc'

/** Whether a call has failed because the remote peer, a Go peer or an earlier release, does not have the method. */
export const lacksMethod = (err: unknown): boolean =>
  isClusterError(err, 'RPC_NOT_AUTHORIZED') || (isClusterError(err, 'RPC_FAILED') && err.data.why.includes(NOT_FOUND))
