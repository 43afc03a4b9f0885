/** The URLs that `publish` and `sites` print, and why there may be none. */

import type { GatewayInfo, SiteAddress } from '@cluster/interface'
import { siteUrl } from '@cluster/rest-api/client'
import { ClientError } from '../client-error.ts'
import type { Session } from '../commands/base-command.ts'
import { escapeForTerminal } from '../format/escape.ts'
import { addressText } from '../format/sites.ts'
import { quoted } from '../pin-names.ts'
import { note } from './sites.ts'

export const NO_GATEWAY =
  'the contacted peer has no gateway. Fix: add the section api.gateway to its service.json, or select another peer with --host'
export const NO_SUBDOMAINS = 'the gateway of the contacted peer serves no subdomains'
export const SUBDOMAINS_FIX = 'choose a host name with --domain, or give the gateway a URL with a domain name'

function whyNoUrl({ url, hasSubdomains }: GatewayInfo, { host }: SiteAddress): string {
  if (url === undefined) return NO_GATEWAY
  if (host !== undefined)
    return 'the gateway reserves this host for CIDs. Fix: choose another --domain, or change api.gateway.domains'
  return hasSubdomains
    ? 'its host name belongs to another site or to the gateway. Fix: choose another --subdomain'
    : `${NO_SUBDOMAINS}. Fix: ${SUBDOMAINS_FIX}`
}

const noUrlText = (gateway: GatewayInfo, site: SiteAddress): string =>
  `${escapeForTerminal(addressText(site))} has no URL here: ${whyNoUrl(gateway, site)}`

/** The URLs of sites. Says on standard error which sites have none. */
export async function urlsOf({ client }: Session, gateway: GatewayInfo, sites: readonly SiteAddress[]) {
  const all = await client.sites()
  return sites.flatMap((site) => {
    const url = siteUrl(gateway, site, all)
    if (url === undefined) note(`warning: ${noUrlText(gateway, site)}`)
    return url ?? []
  })
}

/** Throws ClientError if there are sites, and none of them has a URL. */
export async function requireSiteUrl({ client }: Session, gateway: GatewayInfo, sites: readonly SiteAddress[]) {
  const all = await client.sites()
  const [first] = sites
  if (first !== undefined && sites.every((site) => siteUrl(gateway, site, all) === undefined))
    throw new ClientError('', noUrlText(gateway, first))
}

/** Throws ClientError. */
export function requireCidUrls({ url = '', isSiteHost }: GatewayInfo): void {
  if (isSiteHost)
    throw new ClientError(
      '',
      `the content would have no URL, because the gateway's URL ${quoted(url)} serves only its own site. Fix: set api.gateway.serve to "published", or use --name and --domain`,
    )
}
