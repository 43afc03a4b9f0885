import { multiaddr } from '@multiformats/multiaddr'

/** The address for HTTP requests to Kubo. */
export interface Endpoint {
  /** `http://host:port`, without a path. */
  readonly origin: string
  readonly socketPath: string | undefined
}

const HOSTS = new Set(['ip4', 'ip6', 'dns', 'dns4', 'dns6'])

/** Undefined if the multiaddress is not for HTTP over TCP or a unix socket. */
export const endpointOf = (text: string): Endpoint | undefined => {
  const socket = socketOf(text)
  if (socket !== undefined) return { origin: 'http://localhost', socketPath: socket }
  let deps: ReturnType<ReturnType<typeof multiaddr>['getComponents']>
  try {
    deps = multiaddr(text).getComponents()
  } catch {
    return undefined
  }
  const [first, second] = deps
  if (first?.value === undefined || !HOSTS.has(first.name)) return undefined
  if (second?.name !== 'tcp' || second.value === undefined) return undefined
  const rest = deps.slice(2).map((part) => part.name)
  if (!rest.every((name) => name === 'http' || name === 'https' || name === 'tls')) return undefined
  const scheme = rest.includes('https') || rest.includes('tls') ? 'https' : 'http'
  const host = first.name === 'ip6' ? `[${first.value}]` : first.value
  return { origin: `${scheme}://${host}:${second.value}`, socketPath: undefined }
}

/** In Go, everything after /unix is the path. The multiaddresses of JavaScript expect it encoded as one part. */
const socketOf = (text: string): string | undefined => {
  const [, path] = /^\/unix(\/+[^/].*)$/.exec(text) ?? []
  return path === undefined ? undefined : `/${decodeEncodedPath(path.replace(/^\/+/, '')).replace(/^\/+/, '')}`
}

const decodeEncodedPath = (path: string): string => (/^%2f/i.test(path) ? decodeURIComponent(path) : path)
