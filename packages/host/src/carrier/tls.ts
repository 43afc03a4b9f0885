/** TLS 1.3 with a key that two peers share for one socket, and without certificates. */

import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { Socket } from 'node:net'
// biome-ignore lint/style/noRestrictedImports: connects two peers, and speaks no HTTP
import { connect, createServer, type TLSSocket } from 'node:tls'
import { unlessAborted } from '@cluster/runtime'
import type { MultiaddrConnection } from '@libp2p/interface'
import { AbstractMultiaddrConnection, getNetConfig } from '@libp2p/utils'
import type { Multiaddr } from '@multiformats/multiaddr'

const ID_BYTES = 16
/** A ticket is a random ID, which the handshake shows to anybody on the path, and a key. */
export const TICKET_BYTES = ID_BYTES + 32

export const idOf = (ticket: Buffer): string => ticket.toString('hex', 0, ID_BYTES)
const keyOf = (ticket: Buffer): Buffer => ticket.subarray(ID_BYTES)

/** Without instructions for it, as on a Raspberry Pi 4, AES is several times slower than ChaCha20. */
function lacksAes(): boolean {
  try {
    return !/\baes\b/.test(readFileSync('/proc/cpuinfo', 'latin1'))
  } catch {
    // Only Linux has this file, and the other systems run on recent processors.
    return false
  }
}

let ciphers: string | undefined

function tlsOptions() {
  // Node ties a pre-shared key to SHA-256, which rules out AES-256.
  ciphers ??= `${lacksAes() ? '' : 'TLS_AES_128_GCM_SHA256:'}TLS_CHACHA20_POLY1305_SHA256`
  // With this curve alone, the first message fits into one packet.
  return { minVersion: 'TLSv1.3' as const, ciphers, ecdhCurve: 'X25519', ca: [] }
}

/** Resolves once the server has proved that it has the key. */
export async function dialTls(address: Multiaddr, ticket: Buffer, signal: AbortSignal): Promise<TLSSocket> {
  const { host, port = 0, type } = getNetConfig(address)
  const options = { host, port, family: Number(/[46]/.exec(type)?.[0] ?? 0), allowHalfOpen: true }
  const socket = connect({
    ...options,
    ...tlsOptions(),
    pskCallback: () => ({ identity: idOf(ticket), psk: keyOf(ticket) }),
    // A server may ignore the key and present a certificate instead.
    rejectUnauthorized: true,
    checkServerIdentity: () => new Error('the server does not have the key'),
  })
  try {
    await once(socket, 'secureConnect', { signal })
    return socket
  } catch (err) {
    socket.destroy()
    throw err
  }
}

/** Resolves once the client has proved that it has the key. `socket` must have its handshake still unread. */
export async function acceptTls(socket: Socket, ticket: Buffer, signal: AbortSignal): Promise<TLSSocket> {
  // A server that is shared would also let a client resume the session of another ticket.
  const server = createServer({ ...tlsOptions(), pskCallback: (_, id) => (id === idOf(ticket) ? keyOf(ticket) : null) })
  const securing = new Promise<TLSSocket>((resolve, reject) =>
    server.on('secureConnection', resolve).on('tlsClientError', reject),
  )
  socket.allowHalfOpen = true
  server.emit('connection', socket)
  try {
    return await unlessAborted(securing, signal)
  } catch (err) {
    socket.destroy()
    throw err
  }
}

/** The socket of a connection from @libp2p/tcp, which has no public way to get it. */
export const socketOf = (connection: MultiaddrConnection): Socket | undefined =>
  connection instanceof AbstractMultiaddrConnection && 'socket' in connection && connection.socket instanceof Socket
    ? connection.socket
    : undefined

/** Takes a socket away from libp2p, which has read only `first` from it, and from then on regards it as closed. */
export function takeSocket(connection: MultiaddrConnection, socket: Socket, first: Buffer): void {
  socket.pause().removeAllListeners('data').unshift(first)
  if (connection instanceof AbstractMultiaddrConnection) connection.onTransportClosed()
}
