import { lookup } from 'node:dns/promises'
import { connect } from 'node:net'
import { ERRORS, errorText, isClusterError, type MultiaddrText } from '@cluster/interface'
import { multiaddr } from '@multiformats/multiaddr'

const PROBE_TIMEOUT_MS = 1_000
const MULTISTREAM = '\x13/multistream/1.0.0\n'

/**
 * Returns the cause of a failed dial. If a hostname resolved to several addresses, returns the error for the first
 * address.
 */
export const dialCause = (err: unknown): unknown =>
  err instanceof AggregateError && err.errors.length > 0 ? err.errors[0] : err

/** Why a dial failed, and what removes that cause if it is known. */
export interface DialDiagnosis {
  readonly error: string
  readonly fix?: string
}

const CLUSTER_PORT = "that peer's cluster port, from its cluster.listen_multiaddress (9096 by default)"
const ID_COMMAND = '`ipfs-cluster-ctl id` on that peer prints its addresses'
const PORT_FIX = `use ${CLUSTER_PORT}. ${ID_COMMAND}`

/**
 * Turns a libp2p dial error into an actionable message. Two TypeScript peers tell each other when their cluster secrets
 * differ. A Go peer does not, so the mismatch can only be inferred: its port accepts the connection, but the encryption
 * handshake fails.
 */
export async function diagnoseDial(err: unknown, address: MultiaddrText, timeoutMs: number): Promise<DialDiagnosis> {
  const first = dialCause(err)
  if (isClusterError(first, 'SECRET_MISMATCH')) return { error: errorText(first), fix: first.fix }
  const name = first instanceof Error ? first.name : ''
  const text = errorText(first)
  if (/ECONNREFUSED/.test(text))
    return {
      error: 'connection refused: nothing is listening at that address',
      fix: `start that peer. If it is running, use ${CLUSTER_PORT}. ${ID_COMMAND}`,
    }
  if (/ENOTFOUND|EAI_AGAIN|DNSQueryFailed/.test(text + name))
    return { error: `the hostname does not resolve (${text})`, fix: 'correct the hostname, or use an IP address' }
  const firewallFix = `check the IP address, and let this machine through the firewall to ${CLUSTER_PORT}`
  if (/EHOSTUNREACH|ENETUNREACH/.test(text)) return { error: 'no route to that host', fix: firewallFix }
  if (name === 'UnexpectedPeerError' || /does not match expected remote identity/.test(text)) return otherPeer(text)
  if (name === 'NoValidAddressesError' && address.startsWith('/dnsaddr/'))
    return { error: 'the hostname has no dnsaddr record with a TCP address for this peer' }
  if (name === 'NoValidAddressesError')
    return {
      error: 'no dialable address (only TCP and WebSocket are supported)',
      fix: `use a TCP address. ${ID_COMMAND}`,
    }
  // The port of a reverse proxy is open whatever has failed behind it.
  if (name === 'WebSocketError') return { error: text }
  const isTimeout = name === 'TimeoutError' || name === 'AbortError'
  const greeting = await greetingAt(address)
  if (greeting === undefined)
    return isTimeout ? { error: `timed out after ${timeoutMs} ms`, fix: firewallFix } : { error: text }
  return (
    otherService(address, greeting) ?? {
      error: isTimeout
        ? `the port is open, but the handshake timed out after ${timeoutMs} ms: the remote process is busy, or is not a peer with the same cluster.secret`
        : 'the port is open, but the handshake failed: check that it is a cluster peer with the same cluster.secret',
      fix: `use ${CLUSTER_PORT}. If the port is right, copy cluster.secret from that peer's service.json`,
    }
  )
}

/** Like `diagnoseDial`, without the fix. */
export const explainDialError = async (err: unknown, address: MultiaddrText, timeoutMs: number): Promise<string> =>
  (await diagnoseDial(err, address, timeoutMs)).error

/** Lists each distinct fix once. If they differ, each names its addresses. */
export function adviceFor(failures: readonly { readonly address: MultiaddrText; readonly fix?: string }[]): string {
  const byFix = Map.groupBy(failures, ({ fix = ERRORS.PEER_UNREACHABLE.fix }) => fix)
  return [...byFix]
    .map(([fix, same]) => (byFix.size === 1 ? fix : `for ${same.map(({ address }) => address).join(', ')}: ${fix}`))
    .join('; ')
}

/** Only the message of Noise's error has the ID that the other side has presented. */
function otherPeer(text: string): DialDiagnosis {
  const [, id] = /identity key (\w{46,60}) does not match/.exec(text) ?? []
  return {
    error: `peer ID mismatch: the peer at that address has ${id ? `the ID ${id}` : 'a different ID than expected'}`,
    fix: `if that is the peer you mean, end the address with ${id ? `/p2p/${id}` : 'its ID'}. Otherwise correct the host and port. ${ID_COMMAND}`,
  }
}

/** Recognizes the services whose ports are mistaken for the cluster's. A private network greets with random bytes. */
function otherService(address: MultiaddrText, greeting: string): DialDiagnosis | undefined {
  // WebSockets are served over HTTP, and a relay's port says nothing about the peer behind it.
  if (!/\/tcp\/\d+(\/(p2p|ipfs)\/\w+)?$/.test(address)) return undefined
  if (greeting.startsWith('HTTP/1.'))
    return { error: 'wrong port: it serves HTTP, like the REST API, and is not a cluster port', fix: PORT_FIX }
  if (!greeting.startsWith(MULTISTREAM)) return undefined
  return {
    error: 'the port belongs to a libp2p node without a cluster secret, such as an IPFS node',
    fix: `use ${CLUSTER_PORT}, and its cluster peer ID. ${ID_COMMAND}`,
  }
}

/**
 * Returns the first bytes with which a port answers libp2p's opening line, which an HTTP server refuses. They are empty
 * if it says nothing, and undefined if it accepts no connection.
 */
async function greetingAt(address: MultiaddrText): Promise<string | undefined> {
  const target = await tcpTarget(address).catch(() => undefined)
  if (target === undefined) return undefined
  return new Promise((resolve) => {
    const socket = connect(target)
    let greeting: string | undefined
    const done = () => {
      socket.destroy()
      resolve(greeting)
    }
    socket.setTimeout(PROBE_TIMEOUT_MS, done).on('error', done).once('close', done)
    socket.once('connect', () => {
      greeting = ''
      socket.write(MULTISTREAM)
    })
    socket.once('data', (data: Buffer) => {
      greeting = data.toString('latin1', 0, MULTISTREAM.length)
      done()
    })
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
