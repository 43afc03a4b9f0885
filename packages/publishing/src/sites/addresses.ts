/** Validates and normalizes host names and subdomains. */

import { hash } from 'node:crypto'
import { domainToASCII } from 'node:url'
import { ADMIN_ACCOUNT, badRequest, ClusterError, type SiteAddress, type WantedSite } from '@cluster/interface'

const LABEL = /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/
const NAME_MAX = 253
/** The subdomains below which the gateway serves CIDs and IPNS names. */
const RESERVED: readonly string[] = ['ipfs', 'ipns']
const LABEL_RULE = 'up to 63 letters, digits and inner hyphens'

const quoted = (text: string): string => JSON.stringify(text.slice(0, NAME_MAX + 1))

/** A DNS name in lower case and in ASCII, without the final dot. Undefined if the text is none. */
export function dnsNameOf(text: string): string | undefined {
  // `domainToASCII` parses the host of a URL, so it would drop a path, and decode percent signs.
  if (text.length > 4 * NAME_MAX || /[^\w.\-\u0080-\uffff]/.test(text)) return undefined
  // The suffix keeps a numeric label from being read as an IP address.
  const name = domainToASCII(`${text.replace(/[.\u3002]$/, '')}.a`).slice(0, -2)
  return name.length <= NAME_MAX && name.split('.').every((label) => LABEL.test(label)) ? name : undefined
}

/** Throws BAD_REQUEST. */
export function parseHost(text: string): string {
  const host = dnsNameOf(text)
  if (host === undefined)
    throw badRequest(
      `${quoted(text)} is not a host name: write it like www.example.org, without a scheme, port or path`,
    )
  // Browsers read a host that ends with a number as an IPv4 address.
  if (/(?:^|\.)(?:\d+|0x[0-9a-f]*)$/.test(host))
    throw badRequest(`${quoted(text)} is an IP address, but a site needs a host name such as www.example.org`)
  if (/(?:^|\.)localhost$/.test(host))
    throw badRequest(`${quoted(text)} is a name of the local machine: omit the host to get a subdomain of the gateway`)
  return host
}

/**
 * The label below which an account publishes. That is its name if it can be. Otherwise it is a part of the name, two
 * hyphens and a hash. A name with two hyphens in a row is hashed too, so that no account can pass for another.
 */
export function accountLabel(account: string): string {
  if (LABEL.test(account) && !account.includes('--') && !RESERVED.includes(account)) return account
  const readable = account
    .slice(0, 40)
    .toLowerCase()
    .split(/[^a-z0-9]+/)
    .filter(Boolean)
    .join('-')
  // Hyphens in the third and fourth place would mark an internationalized name.
  return `${readable.padEnd(3, '0')}--${hash('sha256', account).slice(0, 16)}`
}

/** Where an account's site is published. Throws BAD_REQUEST, HOST_REFUSED. */
export function addressFor(account: string, { name, label: given, host }: WantedSite): SiteAddress {
  if (host !== undefined && given !== undefined) throw badRequest('a site has either a host or a label: omit one')
  if (host !== undefined) return { host: parseHost(host) }
  const text = given ?? name
  const label = text.includes('.') ? undefined : dnsNameOf(text)
  if (label === undefined || label.includes('.'))
    throw badRequest(
      given === undefined
        ? `the name ${quoted(name)} cannot be a subdomain (${LABEL_RULE}): give the site a label or a host`
        : `the label ${quoted(given)} is invalid: use ${LABEL_RULE}`,
    )
  const subdomain = account === ADMIN_ACCOUNT ? label : `${label}.${accountLabel(account)}`
  if (RESERVED.includes(label))
    throw new ClusterError('HOST_REFUSED', {
      host: subdomain,
      why: `the label ${label} is reserved for the gateway: choose another subdomain`,
    })
  return { subdomain }
}

/** Normalizes the address of an existing site. An invalid one stays as it is, and matches no site. */
export const normalized = ({ host, subdomain }: SiteAddress): SiteAddress =>
  host === undefined ? { subdomain: dnsNameOf(subdomain) ?? subdomain } : { host: dnsNameOf(host) ?? host }

export const textOf = ({ host, subdomain }: SiteAddress): string => (host === undefined ? subdomain : host)
