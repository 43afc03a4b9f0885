import { ClusterError, errorText, isClusterError, type MultiaddrText, type PeerId } from '@cluster/interface'
import { type OpenStream, STREAM_LIMITS } from '@cluster/msgpack/stream'
import { unlessAborted } from '@cluster/runtime'
import type { Connection, PeerId as LibP2PPeerId, Libp2p, Stream } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'

export interface StreamOpenerDeps {
  readonly libp2p: Pick<Libp2p, 'dialProtocol' | 'getConnections' | 'peerStore'>
  /** Returns additional addresses of a peer, which libp2p may not know. */
  readonly addressesOf?: (peer: PeerId) => readonly MultiaddrText[]
}

interface Attempt {
  address: MultiaddrText
  error: string
}

/**
 * Returns a function that opens streams with libp2p. If a peer cannot be reached, that function throws
 * PEER_UNREACHABLE, which lists the error for each address that was tried.
 */
export const streamOpener = (deps: StreamOpenerDeps): OpenStream => {
  const { libp2p } = deps
  /**
   * The connections on which a stream has been opened successfully. Until the remote peer is ready, a new connection
   * accepts only ten streams and resets the rest. Therefore only the first call to a peer opens a stream right away.
   * Other calls wait for that attempt, whose promise is stored in the `first` map. If the attempt fails, the promise
   * resolves with the error.
   */
  const proven = new WeakSet<Connection>()
  const first = new Map<PeerId, Promise<unknown>>()
  return async (peer, protocol, { signal }) => {
    const id = idOf(peer)
    const isProven = (): boolean => libp2p.getConnections(id).some((connection) => proven.has(connection))
    while (!isProven()) {
      const before = first.get(peer)
      if (before === undefined) break
      const failure = await unlessAborted(before, signal)
      // If the first attempt could not reach the peer, fail with the same error. If the waiting calls each redialled in
      // turn, the last call would wait a very long time.
      if (isClusterError(failure, 'PEER_UNREACHABLE') && libp2p.getConnections(id).length === 0) throw failure
    }
    if (isProven()) return open(deps, id, protocol, signal)
    const opening = open(deps, id, protocol, signal)
    first.set(
      peer,
      opening.then(
        () => undefined,
        (err: unknown) => err,
      ),
    )
    try {
      const stream = await opening
      for (const connection of libp2p.getConnections(id)) proven.add(connection)
      return stream
    } finally {
      first.delete(peer)
    }
  }
}

const idOf = (peer: PeerId): LibP2PPeerId => {
  try {
    return peerIdFromString(peer)
  } catch (cause) {
    throw new ClusterError('BAD_REQUEST', { why: `${JSON.stringify(peer)} is not a valid peer id` }, { cause })
  }
}

const open = async (
  { libp2p, addressesOf }: StreamOpenerDeps,
  id: LibP2PPeerId,
  protocol: string,
  signal: AbortSignal,
): Promise<Stream> => {
  const peer = id.toString()
  const dialed: MultiaddrText[] = []
  try {
    const extra = libp2p.getConnections(id).length > 0 ? [] : (addressesOf?.(peer) ?? [])
    if (extra.length > 0) await libp2p.peerStore.merge(id, { multiaddrs: extra.map((text) => multiaddr(text)) })
    return await libp2p.dialProtocol(id, protocol, {
      signal,
      maxOutboundStreams: STREAM_LIMITS.maxOutboundStreams,
      onProgress: (event) => {
        if (event.type !== 'dial-queue:calculated-addresses') return
        dialed.push(...event.detail.map((address) => address.multiaddr.toString()))
      },
    })
  } catch (err) {
    signal.throwIfAborted()
    throw new ClusterError('PEER_UNREACHABLE', { peer, attempts: attemptsOf(peer, dialed, err) }, { cause: err })
  }
}

/** Pairs each address with its error. libp2p dials the addresses in sequence, and lists the errors in that order. */
const attemptsOf = (peer: PeerId, dialed: readonly MultiaddrText[], err: unknown): Attempt[] => {
  const errors: readonly unknown[] = err instanceof AggregateError ? err.errors : [err]
  if (dialed.length === 0) return errors.map((error) => ({ address: `/p2p/${peer}`, error: errorText(error) }))
  return dialed.map((address, i) => ({ address, error: errorText(errors[Math.min(i, errors.length - 1)] ?? err) }))
}
