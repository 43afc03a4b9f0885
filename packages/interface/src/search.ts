/** A node that may have the content of a pin, but from which IPFS cannot fetch. Its texts may come from strangers. */
export interface DialFailure {
  /** A peer ID, a multiaddress or a URL. */
  readonly node: string
  /**
   * - `transport`: IPFS supports none of its addresses.
   * - `private-address`: its usable addresses are private or loopback addresses, which are not allowed.
   * - `no-address`: no address is known for it.
   * - `untrusted`: a private IPFS node does not fetch from it.
   * - `relay-only`: a relay reaches it, but carries no blocks, and no direct connection could be made.
   * - `failed`: the connection has failed.
   */
  readonly reason: 'transport' | 'private-address' | 'no-address' | 'untrusted' | 'relay-only' | 'failed'
  /** Its addresses or, for `failed`, the error message. */
  readonly detail?: string
}

/** The result of a search for the providers of a pin. */
export type ProviderSearch =
  /** The node never searches: it is private, or has neither routers nor bootstrap peers. */
  | { readonly outcome: 'private' | 'no-routers' }
  /** The search has started, and has no result yet. */
  | { readonly outcome: 'searching' }
  /** Neither a router nor the DHT has answered. Each of `errors` names a router and its error. */
  | { readonly outcome: 'unanswered'; readonly errors: readonly string[] }
  /** A router or the DHT has answered. The number of `providers` may be zero, and includes the `unreachable` ones. */
  | { readonly outcome: 'answered'; readonly providers: number; readonly unreachable: readonly DialFailure[] }

/** What IPFS has found out about the sources of a pin. A field that is absent keeps its last reported value. */
export interface SearchReport {
  readonly search?: ProviderSearch
  /** The origins of the pin that IPFS cannot dial. */
  readonly origins?: readonly DialFailure[]
}
