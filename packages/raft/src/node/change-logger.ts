import type { Logger } from '@cluster/interface'
import type { Configuration, NodeId, RaftStatus } from '../core/types.ts'

type Before = Pick<RaftStatus, 'role' | 'leader' | 'term' | 'configuration'>

/** Logs leader and membership changes. */
export class ChangeLogger {
  readonly #logger: Logger
  readonly #electionTicks: number
  /** The last known leader. It is reset to undefined after the loss of the leader has been logged. */
  #leader: NodeId | undefined
  /**
   * Whether a leadership transfer is in progress, as when the leader shuts down. During a transfer, the "lost the
   * leader" warning is logged only if no successor is elected.
   */
  #isHandover = false
  #isStarted = false
  #isStopping = false

  constructor(logger: Logger, electionTicks: number) {
    this.#logger = logger
    this.#electionTicks = electionTicks
  }

  /** Suppresses warnings during shutdown, when losing the leader and connections is expected. */
  stopping(): void {
    this.#isStopping = true
  }

  update(before: Before, status: RaftStatus): void {
    if (status.leader === undefined) this.#onNoLeader(before, status)
    else if (status.leader !== before.leader) {
      const { leader, term, role } = status
      this.#leader = leader
      this.#isHandover = false
      this.#logger.info('new leader', { leader, term, role })
    }
    if (status.configuration !== before.configuration) this.#peerset(before.configuration, status.configuration)
  }

  #onNoLeader(before: Before, { id, role, term, ticksSinceLeader, configuration }: RaftStatus): void {
    const leader = this.#leader
    if (leader === undefined || this.#isStopping) return
    const hasLed = before.role === 'leader'
    if (before.leader !== undefined)
      this.#isHandover = hasLed ? term > before.term : ticksSinceLeader < this.#electionTicks
    // Do not warn if this peer was removed, since it is then expected to lose its leader. During a leadership transfer,
    // warn only once this peer starts a pre-vote, which shows that no successor took over.
    if ((this.#isHandover && role !== 'pre-candidate') || !configuration.servers.some((server) => server.id === id))
      return
    this.#leader = undefined
    if (hasLed) this.#logger.warn('stepped down as leader: lost contact with a quorum of peers', { term })
    else this.#logger.warn('lost the leader: writes will wait until a new one is elected', { leader, term })
  }

  #peerset(before: Configuration, { servers }: Configuration): void {
    const members = servers.map(({ id, suffrage }) => `${id} (${suffrage})`)
    const isStart = !this.#isStarted
    this.#isStarted = true
    this.#logger.debug('peerset', { members })
    // Skip the initial peerset, which is logged elsewhere when this peer becomes ready.
    if (isStart) return
    const peers = servers.length
    if (before.servers.length === 0) {
      this.#logger.info('peerset: joined', { peers })
      return
    }
    for (const peer of idsNotIn(servers, before.servers)) this.#logger.info('peerset: added', { peer, peers })
    for (const peer of idsNotIn(before.servers, servers)) this.#logger.info('peerset: removed', { peer, peers })
  }
}

type Servers = Configuration['servers']

const idsNotIn = (some: Servers, others: Servers): readonly NodeId[] =>
  some.flatMap(({ id }) => (others.some((other) => other.id === id) ? [] : [id]))
