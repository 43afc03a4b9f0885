import type { ClusterError, Logger } from '@cluster/interface'
import type { MultiaddrConnection } from '@libp2p/interface'

/**
 * Maximum number of remote addresses for which a secret mismatch is logged and remembered. It bounds memory use, since
 * an attacker can use any number of addresses.
 */
const REPORTED_MAX = 1_000

/** Warns once per address about peers that connect with a different secret. Such peers keep retrying. */
export function secretMismatchReporter(logger: Logger) {
  const reported = new Set<string>()
  return ({ remoteAddr }: MultiaddrConnection, mismatch: ClusterError<'SECRET_MISMATCH'>): void => {
    // Omit the port, which differs for each connection.
    const from = remoteAddr.toString().replace(/\/tcp\/.*/, '')
    if (reported.has(from) || reported.size === REPORTED_MAX) return
    reported.add(from)
    logger.warn(`refused a peer from ${from}: ${mismatch.message}. Fix: ${mismatch.fix}`)
  }
}
