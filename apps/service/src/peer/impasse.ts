import type { Clock, Logger, PeerId, Timer } from '@cluster/interface'
import { type LogAvailability, type LogStatus, logAvailabilityOf } from '@cluster/raft'
import type { LogStatuses } from './log-statuses.ts'

const LOOK_MS = 5_000
/** Milliseconds after which the same advice is logged again. */
const REPEAT_MS = 60_000

export interface ImpasseDeps {
  readonly self: PeerId
  readonly standings: LogStatuses
  /** The state of the log of this peer. */
  readonly own: () => LogStatus
  readonly leader: () => PeerId | undefined
  readonly isConnected: (peer: PeerId) => boolean
  readonly clock: Clock
  readonly logger: Logger
}

/**
 * While there is no leader, asks the other members about their logs. In two cases waiting does not help: so many
 * members have lost their logs that there is no majority with one, or the others have continued as another cluster.
 * Then an operator must decide, and the log says what to do.
 */
export class ImpasseWatch {
  readonly #deps: ImpasseDeps
  readonly #stop = new AbortController()
  #timer: Timer | undefined
  #said = { text: '', atMs: 0 }

  constructor(deps: ImpasseDeps) {
    this.#deps = deps
    this.#schedule()
  }

  end(): void {
    this.#stop.abort()
    this.#timer?.cancel()
  }

  #schedule(): void {
    this.#timer = this.#deps.clock.schedule(LOOK_MS, () => {
      this.#look()
        .catch((err: unknown) => this.#deps.logger.debug('cannot look at what the others have', { err }))
        .finally(() => {
          if (!this.#stop.signal.aborted) this.#schedule()
        })
    })
  }

  async #look(): Promise<void> {
    const { self, standings, own, leader, isConnected } = this.#deps
    if (leader() !== undefined) return
    const ours = own()
    const words = new Map([[self, ours]])
    const asked = ours.members.flatMap(({ id }) => (id !== self && isConnected(id) ? [id] : []))
    const ask = async (id: PeerId) => {
      const answer = await standings.ask(id, this.#stop.signal).catch((err: unknown): undefined => {
        this.#deps.logger.debug(`cannot ask ${id} for its log`, { err })
      })
      if (answer !== undefined) words.set(id, answer.word)
    }
    await Promise.all(asked.map(ask))
    // A leader may have been elected meanwhile.
    if (!this.#stop.signal.aborted && leader() === undefined) this.#say(adviceOf(self, words))
  }

  #say(text: string | undefined): void {
    if (text === undefined) return
    const { clock, logger } = this.#deps
    const nowMs = clock.monotonic()
    if (text === this.#said.text && nowMs - this.#said.atMs < REPEAT_MS) return
    this.#said = { text, atMs: nowMs }
    logger.error(text)
  }
}

/** The advice for the operator, given the answers of the members. Undefined if waiting may still help. */
export function adviceOf(self: PeerId, words: ReadonlyMap<PeerId, LogStatus>): string | undefined {
  const own = words.get(self)
  // A peer without its log knows the peerset only from others, so the answer of a peer with a log is preferred.
  const known = own?.log === 'member' ? own : ([...words.values()].find(({ log }) => log === 'member') ?? own)
  const isElsewhere = ({ log, group }: LogStatus) =>
    log === 'member' && group !== undefined && known?.group !== undefined && group !== known.group
  const hasLog = (id: PeerId) => {
    const word = words.get(id)
    return word && (word.log === 'member' || word.log === 'founding') && !isElsewhere(word)
  }
  const outlook = logAvailabilityOf(known?.members ?? [], hasLog)
  if (!outlook.needsDecision) return undefined
  const [elsewhere] = [...words].filter(([, word]) => isElsewhere(word))
  return elsewhere === undefined ? decisionText(outlook) : separationText(elsewhere, known?.group)
}

const separationText = ([peer, { group }]: [PeerId, LogStatus], known: string | undefined): string =>
  `${peer} is of cluster ${group} now, the log here is of cluster ${known}, which has no majority any more. If the others go ` +
  'on there, bring this peer over: keep its pins with `state export`, run `state cleanup`, and start it with --bootstrap ' +
  `and the address of ${peer}. If they do not, \`state recover\` goes on with what is here`

function decisionText({ withLog, silent, lost }: LogAvailability): string {
  const without = `${lost.join(', ')} lost their logs, and no majority is left that could let them in`
  if (withLog.length === 0)
    return `${without}. Start the others: one of them may have it. If nobody has, run \`state cleanup\` on all, and begin anew`
  const first =
    silent.length === 0
      ? ''
      : `. ${silent.join(', ')} cannot be asked, and may have pins that the others lack: start them first, unless they are gone for good`
  const commands = withLog.map((peer) => {
    const others = withLog.filter((id) => id !== peer)
    const flags = [...(others.length > 0 ? [`--peers ${others.join(',')}`] : []), `--readmit ${lost.join(',')}`]
    return `on ${peer} \`ipfs-cluster-service state recover ${flags.join(' ')}\``
  })
  const stop = withLog.length === 1 ? 'stop the peer there' : 'stop them all'
  return (
    `${without}${first}. To go on with what ${withLog.join(', ')} still ${withLog.length === 1 ? 'has' : 'have'}: ${stop}, ` +
    `run ${commands.join(', ')}, and start ${withLog.length === 1 ? 'it' : 'them'} again. The others come back by themselves`
  )
}
