/**
 * One request and one reply on the cluster port, for a machine that does not have the cluster secret yet
 * (docs/internals/join-tokens.md). The connection never becomes a libp2p connection, so it reaches no other protocol.
 *
 * 1. In place of the nonce of the private network, the client sends `GREETING` and the ID of an invitation.
 * 2. The server sends its usual nonce, and one byte of `Verdict`.
 * 3. Both run libp2p's Noise handshake, which proves their peer IDs.
 * 4. The client sends its request, and the server replies. Both messages have a length prefix.
 */

import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { noise } from '@chainsafe/libp2p-noise'
import type { MultiaddrText, PeerId } from '@cluster/interface'
import { asError, silentLogger } from '@cluster/runtime'
import type { ConnectionEncrypter, MessageStream, MultiaddrConnection, PrivateKey } from '@libp2p/interface'
import { AbstractMultiaddrConnection, byteStream, getNetConfig, lpStream } from '@libp2p/utils'
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import { NONCE_BYTES } from './fingerprint-nonce.ts'
import { libp2pLogger } from './libp2p-logger.ts'

const GREETING = Buffer.from('/cluster/join/1\n')
const Verdict = { proceed: 1, unknown: 2, busy: 3 } as const

const EXCHANGES_MAX = 32
const EXCHANGE_MS = 10_000
/** Enough for a handshake with an RSA key of 8,192 bits, and a request. */
const REQUEST_BYTES_MAX = 8 << 10
const REPLY_BYTES_MAX = 60 << 10

/** The prologue keeps a handshake of this exchange from being accepted as one between peers. */
export const joinNoise = noise({ prologueBytes: GREETING })

export interface JoinRequest {
  /** The authenticated ID of the new peer. */
  readonly peer: PeerId
  readonly address: MultiaddrText
  readonly message: Uint8Array
}

export interface JoinListener {
  /** Whether this peer has the invitation, or undefined if it cannot tell yet. Only `true` leads to a handshake. */
  has(invitation: string): boolean | undefined
  answer(request: JoinRequest): Promise<Uint8Array>
}

/** Returns the invitation ID if `nonce` is the greeting of a join exchange. */
export const invitationIn = (nonce: Uint8Array): string | undefined =>
  GREETING.equals(nonce.subarray(0, GREETING.length)) ? nonce.subarray(GREETING.length).toHex() : undefined

/** Returns a function that serves a connection whose greeting has been read, and then closes it. */
export function joinServer(listener: JoinListener, encrypter: ConnectionEncrypter) {
  let exchanges = 0
  return async (connection: MultiaddrConnection, invitation: string): Promise<void> => {
    const signal = AbortSignal.timeout(EXCHANGE_MS)
    const has = exchanges < EXCHANGES_MAX ? listener.has(invitation) : undefined
    if (has !== true) {
      connection.send(Uint8Array.of(has === undefined ? Verdict.busy : Verdict.unknown))
      return connection.close({ signal })
    }
    exchanges++
    try {
      connection.send(Uint8Array.of(Verdict.proceed))
      const securing = encrypter.secureInbound(connection, { signal, skipStreamMuxerNegotiation: true })
      limitInput(connection, REQUEST_BYTES_MAX)
      const secured = await securing
      const messages = lpStream(secured.connection, { maxDataLength: REQUEST_BYTES_MAX })
      const message = (await messages.read({ signal })).subarray()
      const request = { peer: secured.remotePeer.toString(), address: connection.remoteAddr.toString(), message }
      await messages.write(await listener.answer(request), { signal })
      await connection.close({ signal })
    } finally {
      exchanges--
    }
  }
}

function limitInput(connection: MessageStream, bytesMax: number): void {
  let received = 0
  connection.addEventListener('message', ({ data }) => {
    received += data.byteLength
    if (received > bytesMax) connection.abort(new Error(`received more than ${bytesMax} bytes`))
  })
}

export interface JoinCall {
  /** A TCP address without a peer ID. */
  readonly address: MultiaddrText
  /** `message` is only sent once the server has proved that it is this peer. */
  readonly peer: PeerId
  /** 16 hexadecimal digits. */
  readonly invitation: string
  readonly message: Uint8Array
  readonly signal?: AbortSignal | undefined
}

/** Returns the reply, or undefined if the server says that it has no such invitation. That answer is unauthenticated. */
export type JoinClient = (call: JoinCall) => Promise<Uint8Array | undefined>

export async function joinClient(privateKey: PrivateKey): Promise<JoinClient> {
  // The node is never started. It only supplies the components that Noise needs.
  const { services } = await createLibp2p({ start: false, privateKey, services: { encrypter: joinNoise } })
  return async (call) => {
    const signal = AbortSignal.any([AbortSignal.timeout(EXCHANGE_MS), ...(call.signal ? [call.signal] : [])])
    const address = multiaddr(call.address)
    const { host, port } = getNetConfig(address)
    const socket = connect({ host, port: port ?? 0, noDelay: true })
    try {
      await once(socket, 'connect', { signal })
      return await exchange(new SocketConnection(socket, address), services.encrypter, { ...call, signal })
    } catch (err) {
      throw signal.aborted ? new Error(`no answer within ${EXCHANGE_MS / 1_000}s`, { cause: err }) : err
    } finally {
      socket.destroy()
    }
  }
}

async function exchange(
  connection: MessageStream,
  encrypter: ConnectionEncrypter,
  { peer, invitation, message, signal }: JoinCall & { readonly signal: AbortSignal },
): Promise<Uint8Array | undefined> {
  const bytes = byteStream(connection)
  await bytes.write(Buffer.concat([GREETING, Buffer.from(invitation, 'hex')]), { signal })
  const verdict = (await bytes.read({ bytes: NONCE_BYTES + 1, signal })).get(NONCE_BYTES)
  if (verdict === Verdict.unknown) return undefined
  if (verdict === Verdict.busy) throw new Error('the peer is starting or busy')
  if (verdict !== Verdict.proceed) throw new Error('this is not a peer that accepts join tokens')
  const secured = await encrypter.secureOutbound(bytes.unwrap(), { signal, skipStreamMuxerNegotiation: true })
  if (secured.remotePeer.toString() !== peer) throw new Error(`peer ID mismatch: this is ${secured.remotePeer}`)
  const messages = lpStream(secured.connection, { maxDataLength: REPLY_BYTES_MAX })
  await messages.write(message, { signal })
  return (await messages.read({ signal })).subarray()
}

/** Adapts a socket for Noise. libp2p's TCP transport only hands out connections that it has upgraded. */
class SocketConnection extends AbstractMultiaddrConnection {
  readonly #socket: Socket

  constructor(socket: Socket, remoteAddr: Multiaddr) {
    super({ remoteAddr, direction: 'outbound', log: libp2pLogger(silentLogger).forComponent('join') })
    this.#socket = socket
    socket.on('data', (data: Buffer) => this.onData(data))
    socket.on('error', (err) => this.abort(asError(err)))
    socket.on('close', () => this.onTransportClosed())
  }

  override sendData(data: Iterable<Uint8Array> & { readonly byteLength: number }) {
    this.#socket.write(Buffer.concat([...data]))
    return { sentBytes: data.byteLength, canSendMore: true }
  }

  override async sendClose(): Promise<void> {
    this.#socket.end()
  }

  override sendReset(): void {
    this.#socket.destroy()
  }

  override sendPause(): void {
    this.#socket.pause()
  }

  override sendResume(): void {
    this.#socket.resume()
  }
}
