import { multiaddr } from '@multiformats/multiaddr'

/** The address for HTTP requests to Kubo. */
export interface Endpoint {
  /** `http://host:port`, without a path. */
  readonly origin: string
  readonly socketPath: string | undefined
}

const HOSTS = new Set(['ip4', 'ip6', 'dns', 'dns4', 'dns6'])

/** Returns undefined unless the multiaddress is HTTP over TCP or a unix socket. */
export const endpointOf = (text: string): Endpoint | undefined => {
  const socket = socketOf(text)
  if (socket !== undefined) return { origin: 'http://localhost', socketPath: socket }
  let components: ReturnType<ReturnType<typeof multiaddr>['getComponents']>
  try {
    components = multiaddr(text).getComponents()
  } catch {
    return undefined
  }
  const [first, second] = components
  if (first?.value === undefined || !HOSTS.has(first.name)) return undefined
  if (second?.name !== 'tcp' || second.value === undefined) return undefined
  const rest = components.slice(2).map((component) => component.name)
  if (!rest.every((name) => name === 'http' || name === 'https' || name === 'tls')) return undefined
  const scheme = rest.includes('https') || rest.includes('tls') ? 'https' : 'http'
  const host = first.name === 'ip6' ? `[${first.value}]` : first.value
  return { origin: `${scheme}://${host}:${second.value}`, socketPath: undefined }
}

/** In Go, everything after /unix is the path. JavaScript's multiaddr expects the path as one URL-encoded component. */
const socketOf = (text: string): string | undefined => {
  const [, path] = /^\/unix(\/+[^/].*)$/.exec(text) ?? []
  return path === undefined ? undefined : `/${decodeEncodedPath(path.replace(/^\/+/, '')).replace(/^\/+/, '')}`
}

const decodeEncodedPath = (path: string): string => (/^%2f/i.test(path) ? decodeURIComponent(path) : path)
