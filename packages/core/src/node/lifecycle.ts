import {
  type Clock,
  ClusterError,
  type ConsensusProvider,
  errorText,
  isClusterError,
  type Logger,
  type PeerId,
} from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import { Deadline, type Stops } from '@cluster/runtime'
import type { AssembledPeer } from './assemble.ts'

/**
 * Timeout for leaving the cluster on shutdown. It is short and fixed because it delays the shutdown. The configurable
 * time that other writes wait for a leader does not apply.
 */
const LEAVE_TIMEOUT_MS = 10_000

export interface LifecycleDeps {
  readonly self: PeerId
  readonly peer: AssembledPeer
  readonly policy: Pick<ConsensusPolicy, 'sync' | 'changesMembers'>
  readonly provider: Pick<ConsensusProvider, 'retire'>
  /** Everything that has been started. */
  readonly stops: Stops
  /** Releases the peer's directory. Called last. */
  readonly release: () => void
  readonly leaveOnShutdown: boolean
  readonly onRemoved: ((options: { readonly signal: AbortSignal }) => Promise<void>) | undefined
  readonly clock: Clock
  readonly logger: Logger
}

/** Makes an open peer ready, and shuts it down when it is stopped, is removed or fails. */
export class Lifecycle {
  readonly ready: Promise<void>
  readonly stopped: Promise<void>
  readonly #deps: LifecycleDeps
  readonly #stopping = new AbortController()
  readonly #stopped = Promise.withResolvers<void>()
  #hasBeenReady = false
  #wasRemoved = false
  #ending: Promise<void> | undefined

  constructor(deps: LifecycleDeps) {
    this.#deps = deps
    const { session } = deps.peer
    this.stopped = this.#stopped.promise
    // The caller need not await `stopped`; `stop` reports the same error.
    this.stopped.catch(() => undefined)
    session.onFatal((err) => this.#end(err))
    session.onRemoved((isStillRemoved) => this.#removed(isStillRemoved))
    this.ready = this.#becomeReady()
    this.ready.catch((err: unknown) => {
      // A diverged peer keeps running, so that its API can tell the operator what to do. A restart would not help.
      if (!isClusterError(err, 'PINSET_DIVERGED')) this.#end(err)
    })
  }

  readonly stop = (): Promise<void> => {
    this.#end(undefined)
    return this.stopped
  }

  readonly fail = (cause: unknown): void => this.#end(cause)

  /** The provider may report readiness to clients a moment before `whenReady` resolves. */
  get #isReady(): boolean {
    return this.#hasBeenReady || this.#deps.peer.session.status().ready
  }

  async #becomeReady(): Promise<void> {
    const { self, peer, policy, logger } = this.#deps
    const { session } = peer
    await session.whenReady(this.#stopping)
    this.#hasBeenReady = true
    await peer.startTasks()
    const { leader } = session.status()
    if (leader !== undefined) logger.child('raft').info(`Current Raft Leader: ${leader}`)
    const others = session.peers.storagePeers().filter((id) => id !== self)
    logger.info(`Cluster Peers (without including ourselves): ${others.join(' ') || 'No other peers'}`)
    const logReady = () => logger.info('** IPFS Cluster is READY **')
    // Without a leader, a peer serves requests before it is synced. The wait fails only if the peer stops.
    if (session.status().ready) logReady()
    else policy.sync.whenSynced().then(logReady, () => undefined)
  }

  #removed(isStillRemoved: () => boolean): void {
    const { onRemoved = async () => {}, logger } = this.#deps
    this.#wasRemoved = true
    logger.info('peer no longer in peerset. Initiating shutdown')
    const end = () => {
      if (isStillRemoved()) {
        // If the peer was removed before it ever became ready, stop with an error. That tells the process supervisor
        // that a restart will not help.
        this.#end(this.#isReady ? undefined : new ClusterError('REMOVED', {}))
        return
      }
      this.#wasRemoved = false
      logger.info('this peer was added back in the meantime and keeps running')
    }
    onRemoved({ signal: this.#stopping.signal }).then(end, end)
  }

  #end(cause: unknown): void {
    this.#ending ??= this.#shutDown(cause).then(this.#stopped.resolve, this.#stopped.reject)
  }

  async #shutDown(cause: unknown): Promise<void> {
    const { provider, stops, logger } = this.#deps
    logger.info('shutting down Cluster')
    const hasLeft = cause === undefined && (await this.#leave())
    this.#stopping.abort(cause ?? new ClusterError('STOPPED', {}))
    const failure = await stops.run().then(
      () => undefined,
      (err: unknown) => err,
    )
    try {
      if (hasLeft || this.#wasRemoved) await provider.retire?.({ hasLeft })
    } finally {
      this.#deps.release()
    }
    if (cause !== undefined) throw cause
    if (failure !== undefined) throw failure
  }

  /**
   * Leaves the cluster if the peer is configured to leave on shutdown, and returns whether it left. The last peer never
   * leaves, because it holds the only copy of the state.
   */
  async #leave(): Promise<boolean> {
    const { self, peer, policy, leaveOnShutdown, clock, logger } = this.#deps
    const { readiness, peers } = peer.session
    // Unlike `status().ready`, `isCaughtUp` stays true if the leader is lost just after the peer has reported readiness.
    if (!leaveOnShutdown || !readiness.isCaughtUp || !peers.storagePeers().includes(self)) return false
    if (!policy.changesMembers) {
      logger.info('this peer keeps its data: without a membership, it leaves the cluster just by stopping')
      return false
    }
    logger.info('attempting to leave the cluster. This may take some seconds')
    using deadline = new Deadline(clock, LEAVE_TIMEOUT_MS, {})
    try {
      await peer.cluster.leave({ signal: deadline.signal })
      return true
    } catch (err) {
      const why = isClusterError(err, 'LAST_PEER')
        ? 'it is the last peer, and keeps its state'
        : deadline.hasPassed && !isClusterError(err, 'BAD_REQUEST')
          ? `no quorum within ${LEAVE_TIMEOUT_MS / 1000} s; the removal may still be committed once the quorum is restored`
          : errorText(err)
      logger.error(`this peer has not left the cluster: ${why}`)
      if (isClusterError(err, 'QUORUM_NEEDED'))
        logger.warn(
          'this peer stays a member and keeps its data. The other peers have no quorum until this peer is started again',
        )
      return false
    }
  }
}
