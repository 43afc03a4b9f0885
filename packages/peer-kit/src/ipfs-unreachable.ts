import { isClusterError } from '@cluster/interface'

/** Whether an error means that IPFS is unreachable. The connector logs that once, so callers need not log it again. */
export const isIpfsUnreachable = (err: unknown): boolean => isClusterError(err, 'IPFS_UNREACHABLE')
