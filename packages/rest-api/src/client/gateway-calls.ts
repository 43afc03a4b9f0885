import type { CidText, GatewayInfo, Share, Site, SiteAddress, Takedown, WantedSite } from '@cluster/interface'
import { segment } from './account-calls.ts'
import type { CallOptions, Exchange, RemovalOptions } from './exchange.ts'
import type { RouteCalls } from './route-calls.ts'

/** The gateway, sites and takedowns. Go peers respond with 404. */
export interface GatewayCalls {
  /** How browsers reach the gateway of the contacted peer. */
  gateway(options?: CallOptions): Promise<GatewayInfo>

  /** The sites and hosts of the account. An administrator without the `account` option gets those of all accounts. */
  sites(options?: CallOptions): Promise<readonly Site[]>
  /** Like `sites`, for the content that is published by its CID. */
  shares(options?: { readonly cid?: CidText | undefined } & CallOptions): Promise<readonly Share[]>
  /** Publishes a named pin, which need not exist yet. The site serves its newest version that is replicated. */
  setSite(site: WantedSite, options?: { readonly isDryRun?: boolean | undefined } & CallOptions): Promise<Site>
  /** Stops serving a site, and keeps its named pin. */
  removeSite(address: SiteAddress | Site, options?: RemovalOptions): Promise<Site>
  /** Lets an account publish under a host, until an administrator removes that with `removeSite`. */
  grantHost(host: string, account: string, options?: CallOptions): Promise<Site>

  takedowns(options?: CallOptions): Promise<readonly Takedown[]>
  /** Blocks a CID, `/ipfs/CID/path` or `/ipns/HOST/path`, and everything below it, on the gateways of all peers. */
  blockPath(path: string, options?: { readonly reason?: string | undefined } & CallOptions): Promise<Takedown>
  unblockPath(path: string, options?: CallOptions): Promise<Takedown>
  /** Imports a list in the compact denylist format, in place of any list with this name. */
  importDenylist(name: string, text: string | AsyncIterable<Uint8Array>, options?: CallOptions): Promise<Takedown>
  removeDenylist(name: string, options?: CallOptions): Promise<Takedown>
}

export const gatewayCalls = (exchange: Exchange, calls: RouteCalls) =>
  ({
    shares: (o) => Array.fromAsync(calls.shares(o)),
    setSite: ({ name, label, host, hasListings, allowsHidden }, o) =>
      calls.setSite({ ...o, name, label, host, hasListings, allowsHidden }),
    removeSite: ({ host, subdomain }, o) => calls.removeSite({ ...o, host, subdomain }),
    grantHost: (host, account, o) => calls.grantHost({ ...o, host, account }),
    blockPath: (path, o) => calls.blockPath({ ...o, path }),
    unblockPath: (path, o) => calls.unblockPath({ ...o, path }),
    async importDenylist(name, body, { signal } = {}) {
      const call = { signal, params: { name: segment(name) }, headers: { 'content-type': 'text/plain' } }
      if (typeof body === 'string') return exchange.one('importDenylist', { ...call, body })
      return exchange.uploadedOne('importDenylist', { ...call, body })
    },
    removeDenylist: async (name, o) => calls.removeDenylist(segment(name), o),
  }) satisfies Partial<GatewayCalls>
