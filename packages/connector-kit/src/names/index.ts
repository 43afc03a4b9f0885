import type { ResolvedName } from '@cluster/interface'
import type { NameSource } from './resolve.ts'

export type { NameSource }

/**
 * Follows IPNS records and DNSLinks from `/ipns/NAME/PATH` to a CID, and caches nothing. Throws BAD_REQUEST for an
 * invalid path, and IPFS_FAILED if a lookup fails.
 */
export async function resolveName(path: string, source: NameSource, signal: AbortSignal): Promise<ResolvedName> {
  // Most peers never look up a name, and so need not load the IPNS library.
  const { resolveChain } = await import('./resolve.ts')
  return resolveChain(path, source, signal)
}
