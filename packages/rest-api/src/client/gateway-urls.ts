import type { CidText, GatewayInfo, SiteAddress } from '@cluster/interface'

/** A CIDv1 in base32 or base36 that fits into a DNS label. */
const DNS_LABEL_CID = /^[bk][a-z0-9]{1,62}$/

/** The scheme and the port are those of the gateway. */
function urlAt(gatewayUrl: string, host: string): string {
  const { protocol, port } = new URL(gatewayUrl)
  return `${protocol}//${host}${port && `:${port}`}/`
}

/** The URL of a CID on a gateway. Undefined if the peer has no gateway. */
export function cidUrl({ url, hasSubdomains }: GatewayInfo, cid: CidText): string | undefined {
  if (url === undefined) return undefined
  const { origin, hostname } = new URL(url)
  // A gateway with subdomains converts any other CID, and redirects.
  return hasSubdomains && DNS_LABEL_CID.test(cid) ? urlAt(url, `${cid}.ipfs.${hostname}`) : `${origin}/ipfs/${cid}/`
}

/** The URL of a site. Undefined if the peer has no gateway, or if the site needs subdomains that the gateway lacks. */
export function siteUrl({ url, hasSubdomains }: GatewayInfo, { host, subdomain }: SiteAddress): string | undefined {
  if (url === undefined) return undefined
  if (host !== undefined) return urlAt(url, host)
  return hasSubdomains ? urlAt(url, `${subdomain}.${new URL(url).hostname}`) : undefined
}
