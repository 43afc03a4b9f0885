import net from 'node:net'
import querystring from 'node:querystring'

export type Environment = Readonly<Record<string, string | undefined>>

export interface ProxyServer {
  /** For messages: the address without credentials, and the variable that has it. */
  readonly name: string
  /** The scheme, host and port. */
  readonly url: URL
  readonly credentials: { readonly user: string; readonly password: string } | undefined
}

const DEFAULT_PORTS: Readonly<Record<string, number>> = {
  'http:': 80,
  'https:': 443,
  'socks5:': 1080,
  'socks5h:': 1080,
}
/** Addresses of this machine. Through a proxy, they would mean the proxy's machine. */
const LOCAL = ['127.0.0.0/8', '::1', '0.0.0.0', '::']

export const hostOf = ({ hostname }: URL): string => hostname.replace(/^\[|\]$/g, '')
export const portOf = ({ port, protocol }: URL): number => Number(port || DEFAULT_PORTS[protocol])
export const isSocks = ({ url }: ProxyServer): boolean => url.protocol.startsWith('socks')

/** The proxy's URL with its password, in the only form that Node and npm accept. */
export const secretUrlOf = ({ url, credentials }: ProxyServer): string =>
  credentials === undefined
    ? url.href
    : url.href.replace('//', `//${encodeURIComponent(credentials.user)}:${encodeURIComponent(credentials.password)}@`)

/** As in Go, and unlike in Node and curl, the upper-case name wins. */
const nameIn = (env: Environment, name: string): string => (env[name]?.trim() ? name : name.toLowerCase())

/**
 * Returns the proxy for a URL, by the rules of Go's `http.ProxyFromEnvironment`. Node's own support has other rules: it
 * exempts neither loopback nor CIDR ranges, and needs a scheme. Throws if the URL needs a proxy whose variable is invalid.
 */
export function proxyFor(target: URL, env: Environment): ProxyServer | undefined {
  const name = target.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY'
  if (!env[nameIn(env, name)]?.trim() || hostOf(target) === 'localhost') return undefined
  return [...LOCAL, ...exemptionsIn(env)].some((entry) => covers(entry, target)) ? undefined : proxyIn(env, name)
}

/** The entries of NO_PROXY. */
export const exemptionsIn = (env: Environment): string[] =>
  (env[nameIn(env, 'NO_PROXY')] ?? '')
    .split(',')
    .map((entry) => entry.trim().toLowerCase())
    .filter((entry) => entry !== '')

/** Throws if the value is invalid. The error never quotes it, because any part of it may be the password. */
export function proxyIn(env: Environment, name: 'HTTP_PROXY' | 'HTTPS_PROXY'): ProxyServer | undefined {
  const variable = nameIn(env, name)
  const value = env[variable]?.trim()
  if (!value) return undefined
  if (name === 'HTTP_PROXY' && env.REQUEST_METHOD)
    throw new Error(`refusing to use ${variable} in a CGI environment, where a request header can set it`)
  const url = URL.parse(value.includes('://') ? value : `http://${value}`)
  // An @ after the host means that a special character in the password has ended the authority early.
  if (url === null || url.hostname === '' || (url.pathname + url.search + url.hash).includes('@'))
    throw new Error(
      `${variable} is invalid: expected a URL such as http://user:password@proxy.example.org:3128, with special characters in the password percent-encoded`,
    )
  if (!Object.hasOwn(DEFAULT_PORTS, url.protocol))
    throw new Error(`${variable} is invalid: its scheme must be http, https, socks5 or socks5h`)
  const [user, password] = [querystring.unescape(url.username), querystring.unescape(url.password)]
  const address = `${url.protocol}//${url.host}`
  return {
    name: `the proxy ${address} in ${variable}`,
    url: new URL(address),
    credentials: user === '' && password === '' ? undefined : { user, password },
  }
}

/** Whether an entry of NO_PROXY covers a URL. Names are never resolved, and a malformed entry covers nothing. */
function covers(entry: string, target: URL): boolean {
  if (entry === '*') return true
  const host = hostOf(target)
  const [, network, bits] = /^(.+)\/(\d+)$/.exec(entry) ?? []
  if (network !== undefined) return isInNetwork(host, network, Number(bits))
  const [, bracketed, plain, port] = /^(?:\[(.+)\]|([^:]*))(?::(\d*))?$/.exec(entry) ?? []
  const pattern = bracketed ?? plain ?? entry
  if (port && Number(port) !== portOf(target)) return false
  if (net.isIP(host) !== 0) return isInNetwork(host, pattern)
  const [, dot, name = ''] = /^(\*?\.)?(.*)$/s.exec(pattern) ?? []
  const domain = /[^ -~]/.test(name) ? URL.parse(`http://${name}`)?.hostname : name
  return Boolean(domain) && (host.endsWith(`.${domain}`) || (dot === undefined && host === domain))
}

function isInNetwork(host: string, network: string, bits?: number): boolean {
  const familyOf = (address: string) => (net.isIPv4(address) ? 'ipv4' : 'ipv6')
  const width = net.isIPv4(network) ? 32 : 128
  if (net.isIP(host) === 0 || net.isIP(network) === 0 || network.includes('%') || (bits ?? 0) > width) return false
  // BlockList would find every IPv4 address in ::/0.
  if (net.isIPv4(host) && width === 128 && (bits ?? width) < 96) return false
  const list = new net.BlockList()
  list.addSubnet(network, bits ?? width, familyOf(network))
  return list.check(host, familyOf(host))
}
