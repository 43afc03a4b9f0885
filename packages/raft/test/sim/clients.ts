import type { SeededRandom } from '@cluster/testkit'
import type { NodeId } from '../../src/core/types.ts'
import type { SimNode } from './sim-node.ts'
import type { Swarm } from './swarm.ts'

interface ClientTarget {
  readonly now: number
  readonly swarm: Swarm
  readonly nodes: ReadonlyMap<NodeId, SimNode>
}

/** One write and one read that a client sends through the same node. Each is retried until an attempt succeeds. */
interface Call {
  readonly operations: number[]
  readonly reads: number[]
}

/** The simulated clients, which write and read. */
export class Clients {
  readonly #world: ClientTarget
  readonly #random: SeededRandom
  readonly #calls = new Map<SimNode, Call>()
  #context = 0
  #operation = 0

  constructor(world: ClientTarget, random: SeededRandom) {
    this.#world = world
    this.#random = random
  }

  /** Called on every tick. */
  serve(): void {
    const { swarm } = this.#world
    if (this.#random.chance(swarm.proposalRate)) this.#propose(this.askedNode())
    if (this.#random.chance(swarm.readRate)) this.read()
    for (const [node, call] of this.#calls) this.#repeat(node, call)
  }

  newContext(): number {
    return ++this.#context
  }

  /**
   * Picks the node that gets a client request. It is usually one that believes it is the leader, since other nodes just
   * reject requests.
   */
  askedNode(): SimNode {
    const nodes = [...this.#world.nodes.values()]
    const leaders = nodes.filter((node) => node.isLeader)
    return this.#random.pick(leaders.length > 0 && this.#random.chance(0.9) ? leaders : nodes)
  }

  /** Reads from every node that believes it is the leader. A deposed leader must not serve the read. */
  read(): void {
    for (const node of this.#world.nodes.values())
      if (node.isLeader && this.#isThere(node)) node.read(this.newContext())
  }

  /** Starts a write and a read through each of these nodes, retried until they succeed. */
  call(nodes: Iterable<SimNode>): void {
    for (const node of nodes) this.#calls.set(node, { operations: [], reads: [] })
  }

  /** The nodes whose clients are still waiting. */
  get waiting(): readonly NodeId[] {
    return [...this.#calls].filter(([node, call]) => !isAnswered(node, call)).map(([{ id }]) => id)
  }

  #propose(node: SimNode): void {
    if (!this.#isThere(node)) return
    const count = this.#random.int(1, this.#world.swarm.batchMax)
    node.propose(
      Array.from({ length: count }, () => ++this.#operation),
      this.newContext(),
    )
  }

  /** Retries a call by forwarding it to the leader that `node` knows, as a real cluster peer does. */
  #repeat(node: SimNode, call: Call): void {
    const leader = this.#world.nodes.get(node.core?.status().leader ?? '')
    if (leader === undefined || !this.#isThere(leader) || isAnswered(node, call)) return
    call.operations.push(++this.#operation)
    leader.propose([this.#operation], this.newContext())
    call.reads.push(this.newContext())
    leader.read(this.#context)
  }

  #isThere(node: SimNode): boolean {
    return node.isUp && node.pausedUntil <= this.#world.now
  }
}

function isAnswered({ group }: SimNode, { operations, reads }: Call): boolean {
  const { checkers } = group
  return operations.some((one) => checkers.hasWritten(one)) && reads.some((one) => checkers.hasRead(one))
}
