import { isClusterError } from '@cluster/interface'

/** Returns why a block cannot be read, if an export may go on without it. Throws any other error, such as an outage. */
export function whyUnreadable(err: unknown, skipsUnreadable: boolean | undefined): string {
  if (skipsUnreadable && isClusterError(err, 'CONTENT_UNAVAILABLE')) return err.message
  throw err
}
