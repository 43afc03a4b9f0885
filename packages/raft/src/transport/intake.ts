import type { NodeId } from '../core/types.ts'

export interface IntakeLimits {
  /** Maximum memory, in bytes, for the requests of one remote peer, across all its streams and connections. */
  readonly peerBytesMax: number
  /** Maximum memory, in bytes, for the requests of all remote peers together. */
  readonly bytesMax: number
  /** Maximum open streams per peer, across all its connections. */
  readonly peerStreamsMax: number
}

/**
 * Bounds the memory held by inbound requests that are partially received or awaiting a response. These limits apply in
 * addition to the per-stream and per-connection limits. If a peer exceeds its own limit, the offending stream is
 * aborted. If the global limit is exceeded, all streams of the peer that uses the most memory are aborted, so that no
 * peer can starve the others.
 */
export class Intake {
  readonly #limits: IntakeLimits
  readonly #peers = new Map<NodeId, PeerIntake>()
  #bytes = 0

  constructor(limits: IntakeLimits) {
    this.#limits = limits
  }

  get bytes(): number {
    return this.#bytes
  }

  /**
   * Registers a stream. `abort` is called to abort the stream if a memory limit is exceeded. Returns undefined if the
   * peer has too many streams.
   */
  open(peer: NodeId, abort: (why: Error) => void): StreamIntake | undefined {
    const known = this.#peers.get(peer)
    if (known !== undefined && known.streams.size >= this.#limits.peerStreamsMax) return undefined
    const all = known ?? { id: peer, bytes: 0, held: 0, streams: new Set() }
    this.#peers.set(peer, all)
    const stream = new StreamIntake(all, abort, (bytes) => this.#changed(all, stream, bytes))
    all.streams.add(stream)
    return stream
  }

  #changed(peer: PeerIntake, stream: StreamIntake, bytes: number): void {
    peer.bytes += bytes
    this.#bytes += bytes
    // If the peer has reconnected in the meantime, `#peers` holds a new object for it, which must not be deleted.
    const isKnown = this.#peers.get(peer.id) === peer
    if (isKnown && peer.bytes === 0 && peer.streams.size === 0) this.#peers.delete(peer.id)
    if (bytes <= 0) return
    const { peerBytesMax, bytesMax } = this.#limits
    if (peer.bytes > peerBytesMax)
      stream.abort(new Error(`per-peer request memory limit exceeded (${peer.bytes} bytes)`))
    if (this.#bytes > bytesMax) this.#abortLargest()
  }

  /** Aborts all streams of the peer that uses the most memory. */
  #abortLargest(): void {
    const why = new Error(
      `request memory limit exceeded (${this.#bytes} bytes): closing the streams of the peer that uses the most`,
    )
    const [first, ...others] = this.#peers.values()
    const largest = others.reduce((most, peer) => (most && most.bytes >= peer.bytes ? most : peer), first)
    for (const stream of [...(largest?.streams ?? [])]) stream.abort(why)
  }
}

interface PeerIntake {
  readonly id: NodeId
  bytes: number
  /** The part of `bytes` that is used by fully received requests. */
  held: number
  readonly streams: Set<StreamIntake>
}

/** Tracks the request memory of one stream. */
export class StreamIntake {
  readonly #peer: PeerIntake
  readonly #abort: (why: Error) => void
  readonly #changed: (bytes: number) => void
  #arriving = 0

  constructor(peer: PeerIntake, abort: (why: Error) => void, changed: (bytes: number) => void) {
    this.#peer = peer
    this.#abort = abort
    this.#changed = changed
  }

  /** The total size of the requests that were fully received from this stream's peer and still await a response. */
  get heldOfPeer(): number {
    return this.#peer.held
  }

  /** Sets the number of buffered bytes that do not form a complete request yet. Ignored once the stream is closed. */
  arriving(bytes: number): void {
    if (!this.#peer.streams.has(this)) return
    const more = bytes - this.#arriving
    this.#arriving = bytes
    this.#changed(more)
  }

  /**
   * Counts a complete request's `bytes` against the memory limits until `answered` settles, even if the stream closes
   * first.
   */
  hold(bytes: number, answered: Promise<unknown>): void {
    const add = (more: number): void => {
      this.#peer.held += more
      this.#changed(more)
    }
    add(bytes)
    const release = (): void => add(-bytes)
    answered.then(release, release)
  }

  abort(why: Error): void {
    this.#abort(why)
    this.close()
  }

  close(): void {
    this.arriving(0)
    this.#peer.streams.delete(this)
    this.#changed(0)
  }
}
