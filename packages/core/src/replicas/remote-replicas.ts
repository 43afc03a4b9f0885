import type { AbortOptions, CidText, Clock, Logger, PeerId, PinInfo, Startable, StateReader } from '@cluster/interface'
import { PEER_TIMEOUT_MS, within } from '@cluster/runtime'
import { lacksMethod } from '../rpc/lacks-method.ts'
import type { RemotePeers } from '../rpc/remote-peers.ts'
import type { ReadRequest, ReadResult } from '../rpc/replica-read.ts'
import { callWhileResponsive } from '../rpc/responsive.ts'
import { BackgroundReads, untilNextPoll } from './background-reads.ts'
import type { ReplicaProbe } from './guard.ts'

export interface RemoteReplicasDeps {
  readonly state: Pick<StateReader, 'get'>
  readonly remote: Pick<RemotePeers, 'status' | 'progress' | 'readReplica' | 'verifyLocal' | 'version'>
  readonly clock: Clock
  readonly logger: Logger
}

/** Asks other peers about their replicas. */
export class RemoteReplicas implements ReplicaProbe, Startable {
  readonly #deps: RemoteReplicasDeps
  readonly #ofEarlierReleases: BackgroundReads

  constructor(deps: RemoteReplicasDeps) {
    this.#deps = deps
    this.#ofEarlierReleases = new BackgroundReads({ clock: deps.clock, logger: deps.logger, memoryMs: untilNextPoll })
  }

  async start(): Promise<void> {}

  async stop(): Promise<void> {
    this.#ofEarlierReleases.stop()
  }

  status(peer: PeerId, cid: CidText, options?: AbortOptions): Promise<PinInfo> {
    return this.#deps.remote.status(peer, cid, options)
  }

  async pinsRoot(peer: PeerId, cid: CidText, options: AbortOptions): Promise<boolean> {
    const [progress] = await this.#deps.remote.progress(peer, [{ cid, mode: 'direct' }], options)
    return progress?.status === 'pinned'
  }

  async read(peer: PeerId, request: ReadRequest, options: AbortOptions): Promise<ReadResult> {
    const { remote, clock } = this.#deps
    try {
      return await within(clock, PEER_TIMEOUT_MS, options, (to) => remote.readReplica(peer, request, to))
    } catch (err) {
      options.signal?.throwIfAborted()
      if (!lacksMethod(err)) return 'unknown'
      const key = `${request.cid} on ${peer}`
      return this.#ofEarlierReleases.poll(key, (to) => this.#verify(peer, request, to), options)
    }
  }

  /** An earlier release can only verify a whole pin, and replies when it is done. A Go peer has to be believed. */
  async #verify(peer: PeerId, { cid, maxDepth }: ReadRequest, options: AbortOptions): Promise<ReadResult> {
    const deps = this.#deps
    try {
      const check = await callWhileResponsive(deps, peer, options, (to) => deps.remote.verifyLocal(peer, { cid }, to))
      // The root's pin does not depend on the rest, which the peer may still be fetching or be unable to pin.
      if (maxDepth === 0 && (await deps.state.get(cid))?.maxDepth !== 0) return 'intact'
      if (check.faults.length > 0) return 'damaged'
      const isRead = check.pins > check.pending && (check.blocks > 0 || check.notChecked === undefined)
      return check.error === '' && isRead ? 'intact' : 'unknown'
    } catch (err) {
      if (lacksMethod(err)) return 'intact'
      throw err
    }
  }
}
