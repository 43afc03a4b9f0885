import type { SeededRandom } from '@cluster/testkit'
import type { Message, NodeId } from '../../src/core/types.ts'
import type { SimNetwork } from './network.ts'
import type { SimNode } from './sim-node.ts'
import type { Swarm } from './swarm.ts'
import { tick } from './time.ts'

/** A scheduled event. */
export interface SimEvent {
  /** The event is postponed while this node is paused. Undefined if the event does not depend on any node. */
  readonly node: SimNode | undefined
  /**
   * The event is only meant for the process with this value of the node's restart counter. If undefined, the event goes
   * to whichever process is running at the time.
   */
  readonly incarnation: number | undefined
  readonly run: () => void
  /** Called instead of `run` if the target process has exited. */
  readonly onLost?: () => void
}

/** The parts of the simulation (`World`) that message delivery needs. */
export interface TransportHost {
  readonly now: number
  readonly isCalm: boolean
  readonly swarm: Swarm
  readonly nodes: ReadonlyMap<NodeId, SimNode>
  readonly network: SimNetwork
  /** Schedules an event. `delay` is in thousandths of a tick. */
  plan(delay: number, simEvent: SimEvent): void
  note(node: SimNode | undefined, text: () => string): void
}

/** Identifies a request by its sender and ID. */
interface RequestKey {
  readonly node: SimNode
  readonly incarnation: number
  readonly id: number
}

interface Delivery {
  readonly message: Message
  /**
   * For a response, the value that the receiving node's restart counter had when that node sent the request. Undefined
   * if the message is a request.
   */
  readonly incarnation: number | undefined
  readonly delay: number
  /** Whether this is a duplicate delivery. */
  readonly isCopy: boolean
}

/**
 * Delivers messages like a real transport: a response reaches only the process that sent the request, and senders are
 * notified of lost requests.
 */
export class SimTransport {
  readonly #host: TransportHost
  readonly #random: SeededRandom
  readonly #asked = new Map<number, RequestKey>()
  readonly #unanswered = new Map<number, NodeId>()
  #lastId = 0
  /** Counts messages that arrived after the sender or receiver lost its disk. */
  staleMessages = 0
  /** Counts messages sent from one group to a server of another. */
  foreignMessages = 0

  constructor(host: TransportHost, random: SeededRandom) {
    this.#host = host
    this.#random = random
  }

  send(from: SimNode, message: Message): void {
    const host = this.#host
    const to = host.nodes.get(message.to)
    if (to === undefined) return
    const isReply = isResponse(message)
    const asked = isReply ? this.#asked.get(message.id) : undefined
    if (isReply && asked === undefined) return
    const id = isReply ? message.id : ++this.#lastId
    if (isReply) {
      this.#unanswered.delete(id)
    } else {
      this.#asked.set(id, { node: from, incarnation: from.incarnation, id: message.id })
      this.#unanswered.set(id, message.to)
    }
    const arriving = { ...message, id: asked?.id ?? id }
    const delays = host.network.plan(from.id, message.to, host.now)
    const slow = message.type === 'snapshot' ? 3 : 1
    for (const [copy, delay] of delays.entries())
      this.#deliver(from, to, {
        message: arriving,
        incarnation: asked?.incarnation,
        delay: delay * slow,
        isCopy: copy > 0,
      })
    const isReported = delays.length === 0 || (!host.isCalm && this.#random.chance(host.swarm.falseReportRate))
    if (isReported) this.#report(id, isReply ? from.id : message.to)
  }

  #deliver(from: SimNode, to: SimNode, { message, incarnation, delay, isCopy }: Delivery): void {
    const { incarnation: sentIn, diskEpoch } = from
    const { diskEpoch: sentTo } = to
    const onLost = () => {
      if (incarnation === undefined) this.#report(message.id, to.id)
    }
    const run = () => {
      // Drop duplicates once fault injection has stopped. They can arrive late enough to disrupt a group that has long
      // recovered.
      if (this.#host.isCalm && isCopy) return
      if (this.#host.isCalm && !(from.isUp && from.incarnation === sentIn)) {
        this.#dropStale(to, message)
        return
      }
      if (incarnation === undefined && !to.listensTo(from)) {
        onLost()
        return
      }
      if (from.diskEpoch !== diskEpoch || to.diskEpoch !== sentTo) this.staleMessages++
      if (from.group !== to.group) this.foreignMessages++
      this.#host.note(to, () => `<- ${describe(message)}`)
      if (message.type === 'append') to.heardCommit = Math.max(to.heardCommit, message.commit)
      to.step({ type: 'message', message })
    }
    this.#host.plan(delay, { node: to, incarnation, run, onLost })
  }

  /**
   * Drops a message from a process that has since exited; used only after fault injection has stopped. If the message
   * is a response, the node awaiting it sees a closed connection.
   */
  #dropStale(to: SimNode, message: Message): void {
    if (isResponse(message)) this.#notifyUnreachable(to, to.incarnation, { to: message.from, id: message.id })
  }

  /**
   * Called when the process of `to` has exited. Notifies every node that awaits a response from it, as a closed
   * connection would.
   */
  endOf(to: NodeId): void {
    for (const [id, asked] of this.#unanswered) if (asked === to) this.#report(id, to)
  }

  #report(id: number, to: NodeId): void {
    const asked = this.#asked.get(id)
    if (asked === undefined) return
    this.#unanswered.delete(id)
    this.#notifyUnreachable(asked.node, asked.incarnation, { to, id: asked.id })
  }

  #notifyUnreachable(node: SimNode, incarnation: number, lost: { to: NodeId; id: number }): void {
    const delay = this.#host.isCalm ? 100 : this.#random.next() * 5 * tick
    const run = () => node.step({ type: 'unreachable', ...lost })
    this.#host.plan(delay, { node, incarnation, run })
  }
}

function isResponse(message: Message): boolean {
  return message.type.endsWith('response')
}

export function describe(message: Message): string {
  const entries =
    message.type === 'append' ? `[${message.entries.map((entry) => `${entry.index}:${entry.term}`).join(' ')}]` : ''
  const { type, from, to, id, term, ...rest } = message
  return `${type} ${from}>${to} id=${id} term=${term} ${JSON.stringify({ ...rest, entries: undefined })}${entries}`
}
