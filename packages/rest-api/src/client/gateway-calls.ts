import type { CidText, Share, Site, SiteAddress, Takedown, WantedSite } from '@cluster/interface'
import type { CallOptions, Exchange, RemovalOptions } from './exchange.ts'
import { type RouteCalls, segment } from './route-calls.ts'

/** The gateway, sites and takedowns. Go peers respond with 404. */
export interface GatewayCalls {
  /** The content that is published by its CID. */
  shares(options?: { readonly cid?: CidText | undefined } & CallOptions): Promise<readonly Share[]>
  /** Publishes a named pin, which need not exist yet. The site serves its newest version that is replicated. */
  setSite(site: WantedSite, options?: { readonly isDryRun?: boolean | undefined } & CallOptions): Promise<Site>
  /** Stops serving a site at one address, and keeps its named pin. `stopSite` ends all of its addresses. */
  removeSite(address: SiteAddress | Site, options?: RemovalOptions): Promise<Site>

  /** Imports a list in the compact denylist format, in place of any list with this name. */
  importDenylist(name: string, text: string | AsyncIterable<Uint8Array>, options?: CallOptions): Promise<Takedown>
}

export const gatewayCalls = (exchange: Exchange, calls: RouteCalls) =>
  ({
    shares: (o) => Array.fromAsync(calls.shares(o)),
    setSite: ({ name, label, host, hasListings, allowsHidden }, o) =>
      calls.setSite({ ...o, name, label, host, hasListings, allowsHidden }),
    removeSite: ({ host, subdomain }, o) => calls.removeSite({ ...o, host, subdomain }),
    async importDenylist(name, body, { signal } = {}) {
      const call = { signal, params: { name: segment(name) }, headers: { 'content-type': 'text/plain' } }
      if (typeof body === 'string') return exchange.one('importDenylist', { ...call, body })
      return exchange.uploadedOne('importDenylist', { ...call, body })
    },
  }) satisfies GatewayCalls
