import type { AbortOptions, CidText, Clock, Logger, PeerId, PinInfo, Startable, StateReader } from '@cluster/interface'
import { PEER_TIMEOUT_MS, unlessAborted, within } from '@cluster/runtime'
import { ExpiringSet } from '../../common/expiring-set.ts'
import { POLL_MAX_MS, POLL_WAIT_MS, PolledTasks } from '../../common/polled-tasks.ts'
import { callOrDefault } from '../../common/rpc/fallbacks.ts'
import type { RemotePeers } from '../../common/rpc/remote-peers.ts'
import type { ReadRequest, ReadResult } from '../../common/rpc/replica-read.ts'
import { callWhileResponsive } from '../../common/rpc/responsive.ts'
import type { ReplicaProbe } from './guard.ts'

export interface RemoteReplicasDeps {
  readonly state: Pick<StateReader, 'get'>
  readonly remote: Pick<RemotePeers, 'status' | 'progress' | 'readReplica' | 'verifyLocal' | 'version'>
  readonly clock: Clock
  readonly logger: Logger
}

/** A release before 1.1.0 has no queue for its reads, so it gets only this many calls at a time. */
const VERIFY_CALLS_MAX = 16

/** Asks other peers about their replicas. */
export class RemoteReplicas implements ReplicaProbe, Startable {
  readonly #deps: RemoteReplicasDeps
  readonly #verifyCalls: PolledTasks
  /** The replicas that such a call has found intact too late for its poll. */
  readonly #lateReplies: ExpiringSet

  constructor(deps: RemoteReplicasDeps) {
    this.#deps = deps
    this.#verifyCalls = new PolledTasks(deps.clock, VERIFY_CALLS_MAX)
    this.#lateReplies = new ExpiringSet(deps.clock, POLL_MAX_MS)
  }

  async start(): Promise<void> {}

  async stop(): Promise<void> {
    await this.#verifyCalls.stop()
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
    const read = (to: AbortOptions) => callOrDefault(remote, 'readReplica', peer, request, to)
    const result = await within(clock, PEER_TIMEOUT_MS, options, read).catch((): ReadResult => {
      options.signal?.throwIfAborted()
      return 'unknown'
    })
    return result === 'unsupported' ? this.#pollVerify(peer, request, options) : result
  }

  async #pollVerify(peer: PeerId, request: ReadRequest, options: AbortOptions): Promise<ReadResult> {
    const { clock, logger } = this.#deps
    const key = `${request.cid} ${request.maxDepth} ${peer}`
    if (this.#lateReplies.has(key)) return 'intact'
    const lateAt = clock.monotonic() + POLL_WAIT_MS
    const call = async ({ signal }: { signal: AbortSignal }): Promise<ReadResult> => {
      try {
        const result = await unlessAborted(this.#verify(peer, request, { signal }), signal)
        if (result === 'intact' && clock.monotonic() >= lateAt) this.#lateReplies.add(key)
        return result
      } catch (err) {
        if (!signal.aborted)
          logger.warn('cannot read a replica, so it is not confirmed', { cid: request.cid, peer, err })
        return 'unknown'
      }
    }
    return (await this.#verifyCalls.poll([peer, key], call, options)) ?? 'reading'
  }

  /**
   * The fallback for a peer without `ReadReplica`. Release 1.0.0 can only verify a whole pin, and replies when it is
   * done. Go peers and release 0.0.0 have to be believed.
   */
  async #verify(peer: PeerId, { cid, maxDepth }: ReadRequest, options: AbortOptions): Promise<ReadResult> {
    const deps = this.#deps
    const verify = (to: AbortOptions) => callOrDefault(deps.remote, 'verifyLocal', peer, { cid }, to)
    const check = await callWhileResponsive(deps, peer, options, verify)
    if (check === 'unsupported') return 'intact'
    // The root's pin does not depend on the rest, which the peer may still be fetching or be unable to pin.
    if (maxDepth === 0 && (await deps.state.get(cid))?.maxDepth !== 0) return 'intact'
    if (check.faults.length > 0) return 'damaged'
    const isRead = check.pins > check.pending && (check.blocks > 0 || check.notChecked === undefined)
    return check.error === '' && isRead ? 'intact' : 'unknown'
  }
}
