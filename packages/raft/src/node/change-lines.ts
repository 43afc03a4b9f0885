import type { Logger } from '@cluster/interface'
import type { Configuration, NodeId, RaftStatus } from '../core/types.ts'
import type { RaftChange } from './changes.ts'

/** Says in the log who leads, and who comes and goes. */
export class ChangeLines {
  readonly #logger: Logger
  readonly #electionTicks: number
  /** The last known leader. Undefined once its loss is logged. */
  #leader: NodeId | undefined
  /** The leader hands over, as it does when it is stopped. That is a loss only if no successor is elected. */
  #isHandover = false
  #isStarted = false
  #isStopping = false

  constructor(logger: Logger, electionTicks: number) {
    this.#logger = logger
    this.#electionTicks = electionTicks
  }

  /** A node that stops loses its leader and connections, which is nothing to warn of. */
  stopping(): void {
    this.#isStopping = true
  }

  update(before: RaftChange, status: RaftStatus): void {
    if (status.leader === undefined) this.#without(before, status)
    else if (status.leader !== before.leader) {
      const { leader, term, role } = status
      this.#leader = leader
      this.#isHandover = false
      this.#logger.info('new leader', { leader, term, role })
    }
    if (status.configuration !== before.configuration) this.#peerset(before.configuration, status.configuration)
  }

  #without(before: RaftChange, { id, role, term, ticksSinceLeader, configuration }: RaftStatus): void {
    const leader = this.#leader
    if (leader === undefined || this.#isStopping) return
    const hasLed = before.role === 'leader'
    if (before.leader !== undefined)
      this.#isHandover = hasLed ? term > before.term : ticksSinceLeader < this.#electionTicks
    // A removed peer hears no leader, so it logs nothing. During a handover the loss is logged only when this peer
    // becomes a pre-candidate.
    if ((this.#isHandover && role !== 'pre-candidate') || !configuration.servers.some((server) => server.id === id))
      return
    this.#leader = undefined
    if (hasLed) this.#logger.warn('this peer leads no longer: a majority of the peers does not answer', { term })
    else this.#logger.warn('the leader is lost: pins wait for a new one', { leader, term })
  }

  #peerset(before: Configuration, { servers }: Configuration): void {
    const members = servers.map(({ id, suffrage }) => `${id} (${suffrage})`)
    const isStart = !this.#isStarted
    this.#isStarted = true
    this.#logger.debug('peerset', { members })
    // The peerset at the start is logged when the peer is ready.
    if (isStart) return
    const peers = servers.length
    if (before.servers.length === 0) {
      this.#logger.info('peerset: joined', { peers })
      return
    }
    for (const peer of idsBeyond(servers, before.servers)) this.#logger.info('peerset: added', { peer, peers })
    for (const peer of idsBeyond(before.servers, servers)) this.#logger.info('peerset: removed', { peer, peers })
  }
}

type Servers = Configuration['servers']

const idsBeyond = (some: Servers, others: Servers): readonly NodeId[] =>
  some.flatMap(({ id }) => (others.some((other) => other.id === id) ? [] : [id]))
