/** What a gateway makes of the host of a request. */
export type HostRoute =
  /** An IP address or no host, which can only serve `/ipfs/CID`. */
  | { readonly kind: 'address' }
  /** One of the gateway's domains, which redirects `/ipfs/CID` to a subdomain. */
  | { readonly kind: 'domain' }
  | { readonly kind: 'cid'; readonly label: string; readonly domain: string }
  | { readonly kind: 'ipns' }
  /** The site that has this host, or else the one that has `subdomain`. */
  | { readonly kind: 'site'; readonly subdomain: string | undefined }

const IP_OR_EMPTY = /^(?:$|\[|\d+\.\d+\.\d+\.\d+$)/

/**
 * The rules by which a gateway routes requests, and by which clients build its URLs. All names are in lower case and
 * in ASCII, without a port. `publicHost` is the host of the gateway's URL.
 */
export function hostRouter(domains: readonly string[], publicHost: string | undefined): (host: string) => HostRoute {
  // If one domain is below another, the longer one wins.
  const sorted = domains.toSorted((a, b) => b.length - a.length)
  return (host) => {
    if (IP_OR_EMPTY.test(host)) return { kind: 'address' }
    if (sorted.includes(host)) return { kind: 'domain' }
    // No account may take over the advertised URL by publishing under its label.
    const domain = host === publicHost ? undefined : sorted.find((one) => host.endsWith(`.${one}`))
    if (domain === undefined) return { kind: 'site', subdomain: undefined }
    const subdomain = host.slice(0, -domain.length - 1)
    if (subdomain.endsWith('.ipfs')) return { kind: 'cid', label: subdomain.slice(0, -'.ipfs'.length), domain }
    return subdomain.endsWith('.ipns') ? { kind: 'ipns' } : { kind: 'site', subdomain }
  }
}
