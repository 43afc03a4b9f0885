import { type NameSource, resolveName, rootOf } from '@cluster/connector-kit'
import { type CidText, ClusterError, type PinCallOptions, type ResolvedName } from '@cluster/interface'
import { parseCid } from '@cluster/runtime/forms'
import type { CID } from 'multiformats/cid'
import type { Network } from './network/network.ts'
import type { PinFetcher } from './pin-fetcher.ts'
import { resolvePath } from './resolve.ts'

export interface NameLookup {
  readonly signal: AbortSignal
  readonly canSearch: boolean
  readonly maySearch: ((root: CidText) => Promise<boolean>) | undefined
  network(): Promise<Network | undefined>
  readLocal(cid: CID): Promise<Uint8Array | undefined>
  fetcherOf(root: CID, options: PinCallOptions): PinFetcher
}

/** Resolves `/ipfs/CID/…`, and searches for its directories as for those of a pin of that CID. */
export async function resolveSubPath(path: string, lookup: NameLookup): Promise<CidText> {
  const { signal, maySearch } = lookup
  const root = parseCid(rootOf(path))
  using fetcher = lookup.fetcherOf(root, maySearch ? { maySearch: () => maySearch(root.toString()) } : {})
  return await resolvePath(path, async (cid) => {
    signal.throwIfAborted()
    // A walk may leave out the data of a leaf, which it has stored.
    const data =
      (await lookup.readLocal(cid)) ?? (await fetcher.fetch(cid, false, signal)).data ?? (await lookup.readLocal(cid))
    if (data === undefined) throw new ClusterError('CONTENT_NOT_HERE', { cid: cid.toString() })
    return data
  })
}

/** Resolves `/ipns/…` with the node's routers and the system's DNS servers. A DNSLink alone starts no router. */
export async function lookUpName(path: string, lookup: NameLookup): Promise<ResolvedName> {
  if (!lookup.canSearch) {
    const why = `cannot resolve ${path}: this peer's embedded node does not use the IPFS network. Use a CID, or set ipfs_connector.embedded.network to "fetching" and restart the peer`
    throw new ClusterError('IPFS_FAILED', { why })
  }
  const source: NameSource = {
    async ipnsRecord(key) {
      // Most peers never look up a name, and so need not load the IPNS library.
      const { bestRecord } = await import('./name-record.ts')
      const network = await lookup.network()
      return bestRecord(key, (await network?.ipnsRecords(key, lookup.signal)) ?? [])
    },
    resolve: (subPath) => resolveSubPath(subPath, lookup),
  }
  return resolveName(path, source, lookup.signal)
}
