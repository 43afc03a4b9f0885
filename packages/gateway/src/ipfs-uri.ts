// The headers that name the requested content: https://specs.ipfs.tech/ipips/ipip-0548/

import { joinPath } from '@cluster/exporter/site'
import type { SiteAddress } from '@cluster/interface'
import type { CID } from 'multiformats/cid'
import type { GatewayRequest } from './request.ts'

/** The specification lets a gateway omit a longer value. */
const URI_MAX = 8192
const DNS_NAME = /^[a-z\d-]+(\.[a-z\d-]+)+$/

const encodeSegment = (name: string): string =>
  encodeURIComponent(name).replace(/[!'()*]/g, (char) => `%${char.charCodeAt(0).toString(16).toUpperCase()}`)

interface Named {
  readonly root: CID
  readonly names: readonly string[]
  /** Set for a site, which is named by its host. */
  readonly address?: SiteAddress
}

/** `Ipfs-Uri` has one spelling for each content path. */
export function ipfsUriHeader(
  { host, hasFinalSlash }: GatewayRequest,
  { root, names, address }: Named,
): Record<string, string> {
  if (address && !DNS_NAME.test(host)) return {}
  const origin = address ? `ipns://${host}` : `ipfs://${root.toV1()}`
  const uri = origin + joinPath(names.map(encodeSegment)) + (hasFinalSlash ? '/' : '')
  return uri.length > URI_MAX ? {} : { 'Ipfs-Uri': uri }
}

/** Older clients know only `X-Ipfs-Path`. It has no encoding, so it is omitted for a path that a header cannot hold. */
export const ipfsPathHeader = (path: string): Record<string, string> =>
  /[^\t -~]/.test(path) ? {} : { 'X-Ipfs-Path': path }
