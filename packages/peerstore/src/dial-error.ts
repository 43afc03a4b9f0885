import { lookup } from 'node:dns/promises'
import { connect } from 'node:net'
import { errorText, isClusterError, type MultiaddrText } from '@cluster/interface'
import { multiaddr } from '@multiformats/multiaddr'

const PROBE_TIMEOUT_MS = 1_000

/**
 * Returns the cause of a failed dial. If a hostname resolved to several addresses, returns the error for the first
 * address.
 */
export const dialCause = (err: unknown): unknown =>
  err instanceof AggregateError && err.errors.length > 0 ? err.errors[0] : err

/**
 * Turns a libp2p dial error into an actionable message. Two TypeScript peers tell each other when their cluster secrets
 * differ. A Go peer does not, so the mismatch can only be inferred: its port accepts the connection, but the encryption
 * handshake fails.
 */
export async function explainDialError(err: unknown, address: MultiaddrText, timeoutMs: number): Promise<string> {
  const first = dialCause(err)
  if (isClusterError(first, 'SECRET_MISMATCH')) return errorText(first)
  const name = first instanceof Error ? first.name : ''
  const text = errorText(first)
  if (/ECONNREFUSED/.test(text)) return 'connection refused: nothing is listening at that address'
  if (/ENOTFOUND|EAI_AGAIN|DNSQueryFailed/.test(text + name)) return `the hostname does not resolve (${text})`
  if (/EHOSTUNREACH|ENETUNREACH/.test(text)) return 'no route to that host'
  if (name === 'UnexpectedPeerError' || /does not match expected remote identity/.test(text))
    return 'peer ID mismatch: the peer at that address has a different ID than expected; its identity has changed, or the address is stale'
  if (name === 'NoValidAddressesError' && address.startsWith('/dnsaddr/'))
    return 'the hostname has no dnsaddr record with a TCP address for this peer'
  if (name === 'NoValidAddressesError') return 'no dialable address (only TCP and WebSocket are supported)'
  // The port of a reverse proxy is open whatever has failed behind it.
  if (name === 'WebSocketError') return text
  const isTimeout = name === 'TimeoutError' || name === 'AbortError'
  if (await acceptsConnections(address))
    return isTimeout
      ? `the port is open, but the handshake timed out after ${timeoutMs} ms: the remote process is busy, or is not a peer with the same cluster.secret`
      : 'the port is open, but the handshake failed: check that it is a cluster peer with the same cluster.secret'
  if (isTimeout) return `timed out after ${timeoutMs} ms`
  return text
}

async function acceptsConnections(address: MultiaddrText): Promise<boolean> {
  const target = await tcpTarget(address).catch(() => undefined)
  if (target === undefined) return false
  return new Promise((resolve) => {
    const socket = connect(target)
    const done = (result: boolean) => {
      socket.destroy()
      resolve(result)
    }
    socket.setTimeout(PROBE_TIMEOUT_MS, () => done(false))
    socket.once('connect', () => done(true))
    socket.once('error', () => done(false))
  })
}

async function tcpTarget(address: MultiaddrText): Promise<{ host: string; port: number } | undefined> {
  const components = multiaddr(address).getComponents()
  const host = components.find(({ name }) => /^(ip4|ip6|dns|dns4|dns6)$/.test(name))
  const port = components.find(({ name }) => name === 'tcp')?.value
  if (host?.value === undefined || port === undefined) return undefined
  const family = host.name === 'dns6' ? 6 : host.name === 'dns4' ? 4 : 0
  const resolved = host.name.startsWith('dns') ? (await lookup(host.value, { family })).address : host.value
  return { host: resolved, port: Number(port) }
}
