import { publicUrl } from '@cluster/runtime/text'

/** The address of a REST API. */
export interface Endpoint {
  readonly protocol: 'http:' | 'https:'
  /** As in a URL: an IPv6 address is in brackets. */
  readonly hostname: string
  readonly port: number
  /** The path of a Unix socket. If set, `hostname` and `port` are ignored. */
  readonly socketPath?: string
  /** The multiaddress for HTTP over libp2p. If set, `hostname` is the peer id and `port` is ignored. */
  readonly libp2p?: string
  /** Path prefix, without a trailing slash. */
  readonly base: string
}

const DEFAULT_PORT = 9094

const fail = (host: string, why: string): never => {
  throw new TypeError(`${JSON.stringify(publicUrl(host))} is not a valid REST API address: ${why}`)
}

const portOf = (host: string, text: string | undefined): number =>
  text !== undefined && /^\d{1,5}$/.test(text) && Number(text) < 65_536 ? Number(text) : fail(host, 'bad port')

const bracketIpv6 = (host: string): string => (/^[^[]*:.*:/.test(host) ? `[${host}]` : host)

const fromUrl = (host: string): Endpoint => {
  if (!URL.canParse(host)) return fail(host, 'bad hostname or port')
  const { protocol, hostname, port, pathname } = new URL(host)
  if (protocol !== 'http:' && protocol !== 'https:') return fail(host, 'use http or https')
  const fallback = protocol === 'https:' ? 443 : 80
  return { protocol, hostname, port: port === '' ? fallback : Number(port), base: pathname.replace(/\/+$/, '') }
}

const HOST_PROTOCOLS = new Set(['ip4', 'ip6', 'dns', 'dns4', 'dns6'])
const TLS = new Set(['https', 'tls'])

const fromLibp2p = (host: string): Endpoint => {
  const [, peer = ''] = /\/p2p\/([^/]+)\/?$/.exec(host) ?? []
  if (peer === '' && !host.startsWith('/dnsaddr/')) return fail(host, 'it must end in /p2p/ID')
  return { protocol: 'http:', hostname: peer || (host.split('/')[2] ?? ''), port: 0, libp2p: host, base: '' }
}

const fromMultiaddr = (host: string, tls: boolean): Endpoint => {
  const [, name = '', value = '', transport, port, ...rest] = host.split('/')
  const protocol = tls || rest.some((part) => TLS.has(part)) ? 'https:' : 'http:'
  if (name === 'unix') return { protocol, hostname: 'unix', port: 0, socketPath: host.slice('/unix'.length), base: '' }
  if (name === 'p2p' || name === 'dnsaddr' || rest.includes('p2p')) return fromLibp2p(host)
  if (!HOST_PROTOCOLS.has(name) || value === '') return fail(host, 'use /ip4, /ip6, /dns with /tcp, /unix, or a URL')
  const hostname = bracketIpv6(value)
  if (transport === undefined) return { protocol, hostname, port: DEFAULT_PORT, base: '' }
  if (transport !== 'tcp') return fail(host, 'use /tcp')
  return { protocol, hostname, port: portOf(host, port), base: '' }
}

/**
 * Parses the address of a REST API. Throws TypeError if it is invalid. Accepted forms:
 *
 * - a URL
 * - a multiaddress, such as `/ip4/127.0.0.1/tcp/9094`, `/dns4/host/tcp/443/https` or `/unix/path`; `tls` selects https
 * - a multiaddress that ends with `/p2p/ID`, for HTTP over libp2p
 * - `host:port`, or a bare hostname, which implies port 9094
 */
export const parseHost = (written: string, tls = false): Endpoint => {
  if (written.trim() === '') return fail(written, 'it is empty')
  const host = written.trim().replace(/(?<=[^/:])\/+$/, '')
  if (host.startsWith('/')) return fromMultiaddr(host, tls)
  if (/^[a-z]+:\/\//i.test(host)) return fromUrl(host)
  const name = bracketIpv6(host)
  const endpoint = fromUrl(`${tls ? 'https' : 'http'}://${name}`)
  // A bare hostname defaults to port 9094, not to 80 or 443.
  return /^(\[.*\]|[^:/]+)$/.test(name) ? { ...endpoint, port: DEFAULT_PORT } : endpoint
}

/** Formats an endpoint for messages. */
export const endpointText = ({ protocol, hostname, port, socketPath, libp2p }: Endpoint): string => {
  if (libp2p !== undefined) return libp2p
  return socketPath === undefined ? `${protocol}//${hostname}:${port}` : `unix:${socketPath}`
}
