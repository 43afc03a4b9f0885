import type { SeededRandom } from '@cluster/testkit'
import type { Message, NodeId } from '../../src/core/types.ts'
import { tick } from './chaos.ts'
import type { SimNetwork } from './network.ts'
import type { SimNode } from './sim-node.ts'
import type { Swarm } from './swarm.ts'

/** Something that will happen. */
export interface Happening {
  /** The delivery waits while this node is paused. Undefined if it waits for no node. */
  readonly node: SimNode | undefined
  /** The process that it is for; undefined: whichever runs then. */
  readonly incarnation: number | undefined
  readonly run: () => void
  /** That process is not there any more. */
  readonly onLost?: () => void
}

/** What the post needs of a world. */
export interface PostOffice {
  readonly now: number
  readonly isCalm: boolean
  readonly swarm: Swarm
  readonly nodes: ReadonlyMap<NodeId, SimNode>
  readonly network: SimNetwork
  /** After so many thousandths of a tick. */
  plan(delay: number, happening: Happening): void
  note(node: SimNode | undefined, text: () => string): void
}

/** The sender of a request, and the id of the request. */
interface Asked {
  readonly node: SimNode
  readonly incarnation: number
  readonly id: number
}

interface Delivery {
  readonly message: Message
  /** Of the process that waits for this answer; undefined for a request. */
  readonly incarnation: number | undefined
  readonly delay: number
  /** It arrives besides the first one. */
  readonly isCopy: boolean
}

/** Carries messages as the transports do: an answer finds only the process that waits for it, and who gets none hears so. */
export class Post {
  readonly #office: PostOffice
  readonly #random: SeededRandom
  readonly #asked = new Map<number, Asked>()
  readonly #unanswered = new Map<number, NodeId>()
  #lastId = 0
  /** Messages that arrived after sender or receiver had lost its disk. */
  ghosts = 0
  /** Messages from one group to a server of another. */
  strangers = 0

  constructor(office: PostOffice, random: SeededRandom) {
    this.#office = office
    this.#random = random
  }

  send(from: SimNode, message: Message): void {
    const office = this.#office
    const to = office.nodes.get(message.to)
    if (to === undefined) return
    const isAnswer = isResponse(message)
    const asked = isAnswer ? this.#asked.get(message.id) : undefined
    if (isAnswer && asked === undefined) return
    const id = isAnswer ? message.id : ++this.#lastId
    if (isAnswer) {
      this.#unanswered.delete(id)
    } else {
      this.#asked.set(id, { node: from, incarnation: from.incarnation, id: message.id })
      this.#unanswered.set(id, message.to)
    }
    const arriving = { ...message, id: asked?.id ?? id }
    const delays = office.network.plan(from.id, message.to, office.now)
    const slow = message.type === 'snapshot' ? 3 : 1
    for (const [copy, delay] of delays.entries())
      this.#deliver(from, to, {
        ...{ message: arriving, incarnation: asked?.incarnation },
        ...{ delay: delay * slow, isCopy: copy > 0 },
      })
    const isReported = delays.length === 0 || (!office.isCalm && this.#random.chance(office.swarm.falseReportRate))
    if (isReported) this.#report(id, isAnswer ? from.id : message.to)
  }

  #deliver(from: SimNode, to: SimNode, { message, incarnation, delay, isCopy }: Delivery): void {
    const { incarnation: sentIn, life } = from
    const { life: sentTo } = to
    const onLost = () => {
      if (incarnation === undefined) this.#report(message.id, to.id)
    }
    const run = () => {
      // Copies may be so late that they would disturb what has healed long ago.
      if (this.#office.isCalm && isCopy) return
      if (this.#office.isCalm && !(from.isUp && from.incarnation === sentIn)) {
        this.#loseOfThePast(to, message)
        return
      }
      if (incarnation === undefined && !to.listensTo(from)) {
        onLost()
        return
      }
      if (from.life !== life || to.life !== sentTo) this.ghosts++
      if (from.group !== to.group) this.strangers++
      this.#office.note(to, () => `<- ${describe(message)}`)
      if (message.type === 'append') to.heardCommit = Math.max(to.heardCommit, message.commit)
      to.step({ type: 'message', message })
    }
    this.#office.plan(delay, { node: to, incarnation, run, onLost })
  }

  /**
   * After a world has healed: drops a message of a process that has ended since. A node that waits for that answer
   * hears that its connection closed.
   */
  #loseOfThePast(to: SimNode, message: Message): void {
    if (isResponse(message)) this.#tellUnreachable(to, to.incarnation, { to: message.from, id: message.id })
  }

  /** The process of `to` has ended. Each node that waits for its answer is told so, as by a closed connection. */
  endOf(to: NodeId): void {
    for (const [id, asked] of this.#unanswered) if (asked === to) this.#report(id, to)
  }

  #report(id: number, to: NodeId): void {
    const asked = this.#asked.get(id)
    if (asked === undefined) return
    this.#unanswered.delete(id)
    this.#tellUnreachable(asked.node, asked.incarnation, { to, id: asked.id })
  }

  #tellUnreachable(node: SimNode, incarnation: number, lost: { to: NodeId; id: number }): void {
    const delay = this.#office.isCalm ? 100 : this.#random.next() * 5 * tick
    const run = () => node.step({ type: 'unreachable', ...lost })
    this.#office.plan(delay, { node, incarnation, run })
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
