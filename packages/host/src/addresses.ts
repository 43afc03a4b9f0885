import type { MultiaddrText } from '@cluster/interface'

const SOCKET = String.raw`^(/ip6zone/[^/]+)?/(ip[46]|dns[46]?)/[^/]+/tcp/\d+`
const PEER = '(/(p2p|ipfs)/[^/]+)?'
const TCP = new RegExp(`${SOCKET}${PEER}$`)
const WEB_SOCKET = new RegExp(`${SOCKET}/(ws|wss|tls(/sni/[^/]+)?/ws)(/http-path/[^/]+)?${PEER}$`)

export const isTcp = (address: MultiaddrText): boolean => TCP.test(address)
export const isWebSocket = (address: MultiaddrText): boolean => WEB_SOCKET.test(address)

/** Whether a host has a transport for the address, or for its relay. A `/dnsaddr` name may resolve to anything. */
export function isDialable(address: MultiaddrText): boolean {
  const [first = ''] = address.trim().split('/p2p-circuit')
  return TCP.test(first) || isWebSocket(first) || first.startsWith('/dnsaddr/')
}

const portOf = (address: MultiaddrText): string | undefined => /\/tcp\/(\d+)/.exec(address)?.[1]

function sharesSocket(one: MultiaddrText, other: MultiaddrText): boolean {
  const [[, family, ip], [, otherFamily, otherIp]] = [one.split('/'), other.split('/')]
  const overlaps = ip === otherIp || [ip, otherIp].some((each) => each === '0.0.0.0' || each === '::')
  return family === otherFamily && overlaps && portOf(one) !== '0' && portOf(one) === portOf(other)
}

export type ListenObstacle = 'transport' | 'certificate' | 'port'

/** Why a host that is configured with `all` cannot listen on one of them, or undefined if it can. */
export function listenObstacle(address: MultiaddrText, all: readonly MultiaddrText[]): ListenObstacle | undefined {
  if (isTcp(address)) return undefined
  if (!isWebSocket(address)) return 'transport'
  if (!/\/tcp\/\d+\/ws$/.test(address)) return 'certificate'
  return all.some((other) => isTcp(other) && sharesSocket(address, other)) ? 'port' : undefined
}

/**
 * Splits listen addresses into those without which a host does not start, and those whose failure is only logged. As
 * in Go, a WebSocket listener beside a TCP listener may fail.
 */
export function listenersAmong(all: readonly MultiaddrText[]): {
  required: MultiaddrText[]
  optional: MultiaddrText[]
} {
  const usable = all.filter((address) => listenObstacle(address, all) === undefined)
  const [tcp, webSockets] = [usable.filter(isTcp), usable.filter(isWebSocket)]
  return tcp.length > 0 ? { required: tcp, optional: webSockets } : { required: webSockets, optional: [] }
}
