// Decides from the host and the path of a request which DAG it is about.

import { domainToASCII } from 'node:url'
import { encodePath, joinPath, namesOf } from '@cluster/exporter/site'
import {
  badRequest,
  ClusterError,
  errorText,
  type GatewaySource,
  hostRouter,
  isCompleteCid,
  type SiteAddress,
  type SiteDetails,
} from '@cluster/interface'
import { parseCid } from '@cluster/runtime/forms'
import { base36 } from 'multiformats/bases/base36'
import type { CID } from 'multiformats/cid'
import { type Answer, redirect, refusal, withHeaders } from './answer.ts'
import { ipfsUriHeader } from './ipfs-uri.ts'
import { type GatewayRequest, isDagFormat, QUERY_FORMATS } from './request.ts'
import type { GatewayConfig } from './section.ts'

export interface Target {
  /** `path` is an origin that all roots share. Each of the others has one root. */
  readonly origin: 'path' | 'subdomain' | 'site'
  readonly root: CID
  /** The names below the root. */
  readonly names: readonly string[]
  /** The root as a content path: `/ipfs/CID` or `/ipns/HOST`. */
  readonly rootPath: string
  /** The path of the root in a URL of this origin. */
  readonly base: string
  /** What comes before `/ipfs/` in a link to another CID. Undefined on a site, which serves no other. */
  readonly gatewayUrl: string | undefined
  /** All hosts that are known to serve the site. */
  readonly siteHosts: readonly string[]
  /** Undefined unless this is a site, and the source knows more about it than its root. */
  readonly site?: SiteDetails | undefined
  /** Where the site is published. */
  readonly address?: SiteAddress
  /** Whether the CIDs below the root are served only by their paths. */
  readonly isRootOnly?: boolean
}

const LABEL_MAX = 63

const tooLong = (cid: string) =>
  badRequest(`CID incompatible with DNS label length limit of ${LABEL_MAX}: ${cid}. Use ?format=car, or a path gateway`)
const noIpns = () =>
  refusal(501, 'this gateway does not resolve IPNS names or DNSLink: use /ipfs/CID, or the host of a site')

function rootOf(text: string): CID {
  try {
    return parseCid(text)
  } catch (err) {
    throw badRequest(`invalid path ${JSON.stringify(`/ipfs/${text}`)}: ${errorText(err)}`)
  }
}

const isCidPath = ([namespace, root = '']: readonly string[]): boolean => namespace === 'ipfs' && isCompleteCid(root)

/** Host names ignore case, so a label needs a CIDv1 in a base that does too. */
function labelOf(root: CID): string {
  const label = [root.toV1().toString(), root.toV1().toString(base36)].find((text) => text.length <= LABEL_MAX)
  if (label === undefined) throw tooLong(root.toString())
  return label
}

/** Serves the URLs of `navigator.registerProtocolHandler`. */
function protocolRedirect(uri: string): Answer {
  const [, namespace, path, rest = ''] = /^(ip[fn]s):\/\/([^?#]+)(.*)$/.exec(uri) ?? []
  if (path === undefined) throw badRequest(`uri is ${JSON.stringify(uri)}, but must be a URL such as ipfs://CID/path`)
  const location = `/${namespace}${encodePath(namesOf(path))}${path.endsWith('/') ? '/' : ''}`
  return redirect(301, location + rest.replace(/[^!-~]+/g, encodeURI))
}

function onPathGateway(request: GatewayRequest, hasSubdomains: boolean): Target | Answer {
  const { query, formats } = request
  const [namespace, text, ...names] = request.names
  const uri = query.get('uri')
  if (uri && text === undefined && (namespace === 'ipfs' || namespace === 'ipns')) return protocolRedirect(uri)
  if (namespace === 'ipns') return noIpns()
  if (namespace !== 'ipfs' || text === undefined)
    return refusal(404, `${joinPath(request.names) || '/'} does not exist: this gateway serves /ipfs/CID`)
  const root = rootOf(text)
  // A page on an origin of its own may give this parameter another meaning.
  const format = query.get('format')
  if (format && !QUERY_FORMATS.some((one) => one === format))
    throw badRequest(`format is ${JSON.stringify(format)}, but must be one of: ${QUERY_FORMATS.join(', ')}`)
  // A download needs no origin, and IPFS clients may neither follow redirects nor resolve subdomains of localhost.
  if (hasSubdomains && !isDagFormat(formats[0])) {
    const { scheme, host, port, hasFinalSlash, search } = request
    const path = encodePath(names) + (hasFinalSlash || names.length === 0 ? '/' : '')
    const location = `${scheme}://${labelOf(root)}.ipfs.${host}${port}${path}${search}`
    return withHeaders(redirect(301, location), ipfsUriHeader(request, { root, names }))
  }
  if (request.headers['service-worker'] === 'script')
    throw badRequest('service workers are not allowed on an origin that all CIDs share: use a subdomain')
  const base = encodePath(['ipfs', text])
  return { origin: 'path', root, names, rootPath: base, base, gatewayUrl: '', siteHosts: [] }
}

function onSubdomain({ names, port }: GatewayRequest, label: string, domain: string): Target {
  if (label.length > LABEL_MAX) throw tooLong(label)
  const gatewayUrl = `//${domain}${port}`
  return {
    origin: 'subdomain',
    root: rootOf(label),
    names,
    rootPath: `/ipfs/${label}`,
    base: '',
    gatewayUrl,
    siteHosts: [],
  }
}

function onSite(
  { names, host }: GatewayRequest,
  cid: string,
  address: SiteAddress,
  siteHosts: readonly string[],
  site?: SiteDetails,
): Target {
  const rootPath = `/ipns/${host}`
  return {
    origin: 'site',
    root: parseCid(cid),
    names,
    rootPath,
    base: '',
    gatewayUrl: undefined,
    siteHosts,
    site,
    address,
  }
}

/** Returns what a request is about, or the answer if that needs no content. */
export type Router = (request: GatewayRequest, signal: AbortSignal) => Promise<Target | Answer>

export function createRouter(source: GatewaySource, config: GatewayConfig): Router {
  const domains = config.domains.map((domain) => domainToASCII(domain))
  const publicHost = URL.parse(config.public_url)?.hostname
  const routeOf = hostRouter(domains, publicHost)
  const isPublishedOnly = config.serve === 'published'
  const byCid = (found: Target | Answer) =>
    isPublishedOnly && 'root' in found ? { ...found, isRootOnly: true } : found
  const onOtherHost = (request: GatewayRequest) => {
    const { host } = request
    if (isPublishedOnly && host !== publicHost && host !== 'localhost')
      throw new ClusterError('SITE_NOT_FOUND', { host })
    return byCid(onPathGateway(request, false))
  }
  return async (request, signal) => {
    const { host } = request
    const route = routeOf(host)
    if (route.kind === 'address') return byCid(onPathGateway(request, false))
    if (route.kind === 'domain') return byCid(onPathGateway(request, true))
    if (route.kind === 'cid') return byCid(onSubdomain(request, route.label, route.domain))
    if (route.kind === 'ipns') return noIpns()
    // The advertised URL keeps serving what is published by its CID, in a sandbox, when a site has its host.
    if (isPublishedOnly && host === publicHost && isCidPath(request.names)) return onOtherHost(request)
    const { subdomain } = route
    let site: SiteDetails | undefined
    const onDetails = (details: SiteDetails) => {
      site = details
    }
    const ofHost = await source.resolveSite({ host }, { signal, onDetails })
    if (ofHost !== undefined) return onSite(request, ofHost, { host }, [host], site)
    if (subdomain === undefined) return onOtherHost(request)
    const ofSubdomain = await source.resolveSite({ subdomain }, { signal, onDetails })
    if (ofSubdomain === undefined) throw new ClusterError('SITE_NOT_FOUND', { host })
    return onSite(
      request,
      ofSubdomain,
      { subdomain },
      domains.map((one) => `${subdomain}.${one}`),
      site,
    )
  }
}
