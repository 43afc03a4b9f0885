import type { Clock, Logger, PeerId, Timer } from '@cluster/interface'
import { type LogAvailability, type LogStatus, logAvailabilityOf } from '@cluster/raft'
import { isSecondTo, type PeerLogStatus } from './log-status.ts'
import type { LogStatuses } from './log-statuses.ts'

const POLL_MS = 5_000
/** Interval at which the same advice is logged again. */
const REPEAT_MS = 60_000

export interface LostQuorumDeps {
  readonly self: PeerId
  readonly logStatuses: LogStatuses
  /** Returns the log status of this peer. */
  readonly own: () => LogStatus
  readonly leader: () => PeerId | undefined
  readonly isConnected: (peer: PeerId) => boolean
  readonly clock: Clock
  readonly logger: Logger
}

/**
 * Polls the other members for their log status while there is no leader, and logs advice if an operator must intervene.
 * That is necessary in two cases: the members that still have a log are too few for a quorum, or the other members now
 * belong to a different cluster.
 */
export class LostQuorumWatch {
  readonly #deps: LostQuorumDeps
  readonly #stop = new AbortController()
  #timer: Timer | undefined
  #lastLogged = { text: '', atMs: 0 }

  constructor(deps: LostQuorumDeps) {
    this.#deps = deps
    this.#schedule()
  }

  end(): void {
    this.#stop.abort()
    this.#timer?.cancel()
  }

  #schedule(): void {
    this.#timer = this.#deps.clock.schedule(POLL_MS, () => {
      this.#check()
        .catch((err: unknown) => this.#deps.logger.debug('cannot check the log status of the other members', { err }))
        .finally(() => {
          if (!this.#stop.signal.aborted) this.#schedule()
        })
    })
  }

  async #check(): Promise<void> {
    const { self, logStatuses, own, leader, isConnected } = this.#deps
    if (leader() !== undefined) return
    const ours = own()
    const statuses = new Map([[self, ours]])
    const ask = async (id: PeerId) => {
      const reply = await logStatuses.ask(id, this.#stop.signal).catch((err: unknown): undefined => {
        this.#deps.logger.debug(`cannot get the log status of ${id}`, { err })
      })
      if (reply !== undefined) statuses.set(id, reply.status)
    }
    const askMembers = () => {
      const members = new Set([...statuses.values()].flatMap(({ members }) => members.map(({ id }) => id)))
      return Promise.all([...members].filter((id) => !statuses.has(id) && isConnected(id)).map(ask))
    }
    await askMembers()
    // A peer without a log may not know all members.
    if (ours.log !== 'member') await askMembers()
    // A leader may have been elected in the meantime.
    if (!this.#stop.signal.aborted && leader() === undefined) this.#log(adviceOf(self, statuses))
  }

  #log(text: string | undefined): void {
    if (text === undefined) return
    const { clock, logger } = this.#deps
    const nowMs = clock.monotonic()
    if (text === this.#lastLogged.text && nowMs - this.#lastLogged.atMs < REPEAT_MS) return
    this.#lastLogged = { text, atMs: nowMs }
    logger.error(text)
  }
}

/** Returns advice for the operator based on the members' log statuses, or undefined if waiting may still help. */
export function adviceOf(self: PeerId, statuses: ReadonlyMap<PeerId, PeerLogStatus>): string | undefined {
  const own = statuses.get(self)
  // Take the peerset from a peer that still has its log, if there is one. A peer that has lost its log only knows what
  // other peers have told it.
  const known = own?.log === 'member' ? own : ([...statuses.values()].find(({ log }) => log === 'member') ?? own)
  for (const { older } of statuses.values())
    if (older !== undefined && known?.log === 'member' && isSecondTo(older, known)) return olderText(older.peer)
  const isInOtherCluster = ({ log, group }: LogStatus) =>
    log === 'member' && group !== undefined && known?.group !== undefined && group !== known.group
  const hasLog = (id: PeerId) => {
    const status = statuses.get(id)
    return status && (status.log === 'member' || status.log === 'founding') && !isInOtherCluster(status)
  }
  const availability = logAvailabilityOf(known?.members ?? [], hasLog)
  if (!availability.needsDecision) return undefined
  const [elsewhere] = [...statuses].filter(([, status]) => isInOtherCluster(status))
  return elsewhere === undefined ? decisionText(availability) : separationText(elsewhere, known?.group)
}

const olderText = (peer: PeerId): string =>
  `split brain: ${peer} has the log of an older cluster, which may have pins that the second cluster lacks. Keep the side of ${peer}: ` +
  'see docs/operations/split-brain.md'

const separationText = ([peer, { group }]: [PeerId, LogStatus], known: string | undefined): string =>
  `${peer} now belongs to cluster ${group}, but the local log belongs to cluster ${known}, which has lost its quorum. If the ` +
  'other peers stay in the new cluster, make this peer join them: save its pins with `state export`, run `state cleanup`, and start it with --bootstrap ' +
  `and the address of ${peer}. Otherwise, stop them and see docs/operations/majority-lost.md`

function decisionText({ withLog, silent, lost }: LogAvailability): string {
  const without = `${lost.join(', ')} lost their logs, and there is no quorum left to readmit them`
  if (withLog.length === 0)
    return silent.length > 0
      ? `${without}. Start the other peers: ${silent.join(', ')} cannot be reached and may still have the log. If they are permanently lost, follow docs/operations/majority-lost.md`
      : `${without}. Start the other peers: one of them may still have the log. If none does, run \`state cleanup\` on all peers and start over`
  // An unreachable peer may see this one as unreachable too, and each side's command would make a cluster of its own.
  if (silent.length > 0)
    return `${without}. ${silent.join(', ')} cannot be reached and may have pins that the others lack: start them first. If they are permanently lost, follow docs/operations/majority-lost.md`
  const commands = withLog.map((peer) => {
    const others = withLog.filter((id) => id !== peer)
    const flags = [...(others.length > 0 ? [`--peers ${others.join(',')}`] : []), `--readmit ${lost.join(',')}`]
    return `on ${peer} \`ipfs-cluster-service state recover ${flags.join(' ')}\``
  })
  const stop = withLog.length === 1 ? 'stop that peer' : 'stop them all'
  return (
    `${without}. To continue with the data that ${withLog.join(', ')} still ${withLog.length === 1 ? 'has' : 'have'}: ${stop}, ` +
    `run ${commands.join(', ')}, and start ${withLog.length === 1 ? 'it' : 'them'} again. The other peers will rejoin automatically`
  )
}
