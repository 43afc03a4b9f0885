import { ClusterError, errorText, isClusterError, type PeerId } from '@cluster/interface'
import type { LogStatus } from '@cluster/raft'
import { pause } from '@cluster/runtime'
import { isSameClusterId } from '../membership/cluster-id.ts'
import type { PeerLogStatus } from '../membership/log-status.ts'
import type { OlderCluster, Origin } from '../storage/origin.ts'
import type { OwnLog } from '../storage/own-log.ts'
import type { StartDeps } from './deps.ts'
import { RETRY_MS } from './join.ts'
import { hasPinsOnDisk } from './own-pinset.ts'
import { setLogAside } from './set-aside.ts'

type Deps = Omit<StartDeps, 'signal'>

/** If the origin of the log cannot be read, an operator is assumed: such a log is neither given up nor replaced. */
export const originOf = ({ folder, logger }: Deps): Promise<Origin | undefined> =>
  folder.origin().catch((err: unknown): Origin => {
    logger.warn(errorText(err))
    return { by: 'operator' }
  })

/**
 * A peer that has lost its whole volume cannot know that it was a member, and bootstraps a second cluster. Only the
 * other members can tell it. So each voter sends its log status to each member that connects, and a peer that learns of
 * an older cluster in this way stops (docs/internals/raft.md#a-second-cluster).
 */
export class SecondClusterWatch {
  readonly #deps: Deps
  readonly #own: () => LogStatus
  readonly #found = Promise.withResolvers<unknown>()
  readonly #stop = new AbortController()
  readonly #greeting = new Set<PeerId>()
  readonly #subscriptions = new DisposableStack()
  #origin: Origin | undefined
  #wasAlwaysAlone: boolean
  #saving = Promise.resolve()

  constructor(
    deps: Deps,
    own: () => LogStatus,
    { origin, wasAlwaysAlone }: { origin: Origin | undefined; wasAlwaysAlone: boolean },
  ) {
    this.#deps = deps
    this.#own = own
    this.#origin = origin
    this.#wasAlwaysAlone = wasAlwaysAlone
    this.#subscriptions.defer(deps.logStatuses.onStatus((from, theirs) => this.#check(from, theirs)))
    this.#subscriptions.defer(deps.network.connections.onConnect((peer) => this.#greet(peer)))
    for (const [from, theirs] of deps.logStatuses.received) this.#check(from, theirs)
    this.#greet(undefined)
  }

  /** Resolves to the error with which this peer must stop. */
  get found(): Promise<unknown> {
    return this.#found.promise
  }

  get isFound(): boolean {
    return this.#origin?.older !== undefined
  }

  /** Call this when the peerset has more than one member. */
  notAlone(): void {
    this.#wasAlwaysAlone = false
  }

  end(): Promise<void> {
    this.#stop.abort()
    this.#subscriptions.dispose()
    return this.#saving
  }

  /** Undefined once raft has failed. A connection can still open before the peer has stopped. */
  #ownStatus(): LogStatus | undefined {
    try {
      return this.#own()
    } catch (err) {
      if (isClusterError(err)) return undefined
      throw err
    }
  }

  #check(from: PeerId, theirs: PeerLogStatus): void {
    const origin = this.#origin
    const own = this.#ownStatus()
    if (origin?.by !== 'start' || own === undefined || this.isFound) return
    const { unheard = [] } = origin
    const ours = own.members.map(({ id }) => id)
    // A peer without a log may pass on what a member of the older cluster has shown it.
    const shown =
      theirs.log === 'member'
        ? { peer: from, members: theirs.members.map(({ id }) => id), group: theirs.group }
        : theirs.older
    const isOlder =
      shown !== undefined &&
      (own.log === 'member' || own.log === 'founding') &&
      // A member under another cluster ID has left this cluster, for example by `state recover`, so its log is newer.
      (!ours.includes(shown.peer) || unheard.includes(shown.peer)) &&
      ours.every((id) => shown.members.includes(id)) &&
      // No log of its own cluster can list a peer that was always alone together with others.
      (this.#wasAlwaysAlone || !isSameClusterId(own.group, shown.group))
    if (isOlder) this.#save({ ...origin, older: shown })
    else if (unheard.includes(from) && (theirs.log !== 'member' || (own.group ?? '') === theirs.group))
      this.#save({ ...origin, unheard: unheard.filter((id) => id !== from) })
  }

  #save(origin: Origin): void {
    this.#origin = origin
    const { older } = origin
    this.#saving = this.#saving
      .then(() => older && this.#deps.folder.keepOlder(older))
      .then(() => this.#deps.folder.keepOrigin(origin))
      .then(
        () => older && this.#found.resolve(new ClusterError('SECOND_CLUSTER', { peer: older.peer, hasPins: false })),
      )
      .catch(this.#found.resolve)
  }

  /** Greets one member, or all. Non-voters may be many, and only speak up without a leader: see `watchQuorum`. */
  #greet(peer: PeerId | undefined): void {
    const { self, skipsLogCheck } = this.#deps
    const { log, members = [] } = (skipsLogCheck ? undefined : this.#ownStatus()) ?? {}
    if (log !== 'member' || !members.some(({ id, suffrage }) => id === self && suffrage === 'voter')) return
    for (const { id } of members) if (id !== self && (peer ?? id) === id) void this.#tell(id)
  }

  async #tell(peer: PeerId): Promise<void> {
    const { logStatuses, network, clock } = this.#deps
    const { signal } = this.#stop
    if (this.#greeting.has(peer)) return
    this.#greeting.add(peer)
    for (let delayMs = RETRY_MS / 5; !signal.aborted && network.connections.isConnected(peer);) {
      try {
        await logStatuses.exchange(peer, signal)
        break
      } catch {
        // The peer answers only once it has read its disk.
        await pause(clock, delayMs, signal).catch(() => undefined)
        delayMs = Math.min(2 * delayMs, 10 * RETRY_MS)
      }
    }
    this.#greeting.delete(peer)
  }
}

/**
 * Gives up a second cluster that the previous run has detected, so that this peer rejoins the older one like any member
 * that has lost its log. Throws SECOND_CLUSTER if that would drop pins or accounts.
 */
export async function leaveSecondCluster(deps: StartDeps, log: OwnLog): Promise<void> {
  const older = (await originOf(deps))?.older
  if (older === undefined) return
  if (await hasPinsOnDisk(deps, (await log.peek()).entries))
    throw new ClusterError('SECOND_CLUSTER', { peer: older.peer, hasPins: true })
  deps.logger.warn(`giving up the empty cluster that this peer had started, to rejoin that of ${older.peer}`)
  await deps.folder.writeStartNote({ peerset: [], members: older.members, isAnew: false, hadLog: true })
  await setLogAside(deps, log)
}

/**
 * The cluster for which this peer has given up a second one. The record ends with the members in the start note: once
 * the peer has been ready, or an operator has made it start over.
 */
export async function olderClusterOf({ folder }: Deps): Promise<OlderCluster | undefined> {
  const older = await folder.older()
  // An unreadable note does not end the record, and must not stop the join that rewrites it.
  if (older === undefined || (await folder.startNote().catch(() => older))?.members.length) return older
  await folder.keepOlder(undefined)
  return undefined
}
