/** The URLs of content on a gateway. Each is checked with the rules by which the gateway routes it. */

import { type CidText, type GatewayInfo, hostRouter, type Share, type Site, type SiteAddress } from '@cluster/interface'

/** A CIDv1 in base32 or base36 that fits into a DNS label. */
const DNS_LABEL_CID = /^[bk][a-z0-9]{1,62}$/

function routesOf(url: string, { hasSubdomains, domains }: GatewayInfo) {
  const { protocol, hostname, port } = new URL(url)
  return {
    hostname,
    routeOf: hostRouter(domains ?? (hasSubdomains ? [hostname] : []), hostname),
    urlAt: (host: string) => `${protocol}//${host}${port && `:${port}`}/`,
  }
}

/**
 * The URL of a CID on a gateway. Undefined if the peer has no gateway, or if a site has taken its host. With
 * `isPublishedOnly`, the URL works only if the CID has been published.
 */
export function cidUrl(gateway: GatewayInfo, cid: CidText): string | undefined {
  if (gateway.url === undefined || gateway.isSiteHost) return undefined
  const { hostname, routeOf, urlAt } = routesOf(gateway.url, gateway)
  const host = `${cid}.ipfs.${hostname}`
  // A gateway with subdomains converts any other CID, and redirects.
  return DNS_LABEL_CID.test(cid) && routeOf(host).kind === 'cid' ? urlAt(host) : `${urlAt(hostname)}ipfs/${cid}/`
}

/**
 * The URL of a site. Undefined if the peer has no gateway, or if that would not route the URL to the site. One of the
 * `others` can hide a subdomain by having its full host name.
 */
export function siteUrl(gateway: GatewayInfo, site: SiteAddress, others: readonly Site[] = []): string | undefined {
  if (gateway.url === undefined) return undefined
  const { hostname, routeOf, urlAt } = routesOf(gateway.url, gateway)
  const host = site.host ?? `${site.subdomain}.${hostname}`
  const route = routeOf(host)
  if (route.kind !== 'site') return undefined
  if (site.host !== undefined) return urlAt(host)
  const isHidden = others.some((other) => other.host === host && other.cid !== undefined)
  return route.subdomain === site.subdomain && !isHidden ? urlAt(host) : undefined
}

type Named = Pick<Share, 'cid' | 'name' | 'fileName'>

/** A raw CID is always a file. Otherwise, reading the content of every share would make a list slow. */
const looksLikeFile = (cid: CidText, name: string): boolean => cid.startsWith('bafk') || /\.[a-z]\w{0,9}$/i.test(name)

/** The URL of a published CID. That of a file has its name, under which browsers save it. */
export function shareUrl(
  gateway: GatewayInfo,
  { cid, name, fileName = name }: Named,
  isFile = looksLikeFile(cid, fileName),
): string | undefined {
  const url = cidUrl(gateway, cid)
  return url !== undefined && isFile && fileName !== '' ? `${url}?${filenameQuery(fileName)}` : url
}

/** The URL of a published directory as an archive with its name. */
export function shareArchiveUrl(gateway: GatewayInfo, { cid, name, fileName = name }: Named): string | undefined {
  const url = cidUrl(gateway, cid)
  return url && `${url}?format=tar&${filenameQuery(`${fileName || cid}.tar`)}`
}

/** Chat programs end a link at some of the characters that `encodeURIComponent` leaves. */
const filenameQuery = (name: string): string =>
  `filename=${encodeURIComponent(name.toWellFormed()).replace(/[!'()*]/g, (char) => `%${char.charCodeAt(0).toString(16)}`)}`
