import { type CidText, type PeerId, type Pin, requestersOf } from '@cluster/interface'
import type { Peer } from '../../src/node/start-peer.ts'
import { domainsOf, type Environment, type Machine, namesOf } from './environment.ts'
import type { Network } from './network.ts'
import { type Content, type Oracle, SUSPECT_MS } from './oracle.ts'

/** Enough to add and remove each of six peers twice, so a pin that moves more often is going in circles. */
const MOVES_MAX = 30

interface MoveEnvironment extends Environment {
  readonly oracle: Oracle
  readonly network: Network
  readonly disturbedAt: number
}

/** The last time at which a pin was not moving: exactly its allocated peers held it. */
interface Baseline {
  readonly at: number
  readonly holders: readonly Machine[]
}

/** A pin in one peer's pinset. */
interface Seen {
  readonly pin: Pin
  /** Its allocations since `countMoves` was called. */
  readonly history: (readonly PeerId[])[]
}

const optionsOf = (pin: Pin): string => `${pin.replicationFactorMin} ${pin.replicationFactorMax} ${pin.name}`
const isSameSet = (a: readonly PeerId[], b: readonly PeerId[]): boolean =>
  a.length === b.length && a.every((peer) => b.includes(peer))

/** Follows the allocations in every peer's pinset, and checks the invariants `moves` and `voluntary`. */
export class MoveOracle {
  /** When allocations last changed, or a replica was dropped. */
  movedAt = 0
  lastMove = ''
  readonly #world: MoveEnvironment
  readonly #pinsets = new Map<Machine, Map<CidText, Seen>>()
  readonly #baselines = new Map<CidText, Baseline>()
  /** When a user may last have rewritten each pin, and how many writes there had been. */
  readonly #written = new Map<CidText, { readonly at: number; readonly writes: number }>()
  /** When each peer last lacked room for all the content that it does not hold. */
  readonly #tightAt = new Map<Machine, number>()
  #isCounting = false

  constructor(world: MoveEnvironment) {
    this.#world = world
  }

  watch(host: Machine, { session }: Peer): void {
    const pinset = this.#pinsets.get(host) ?? new Map<CidText, Seen>()
    this.#pinsets.set(host, pinset)
    const reload = async () => {
      const pins = (await Array.fromAsync(session.pinset.list())).flat()
      for (const cid of pinset.keys()) if (!pins.some((pin) => pin.cid === cid)) this.#forget(pinset, cid)
      for (const pin of pins) this.#see(host, pinset, pin)
    }
    // A pinset that is being closed cannot be listed, but it is reloaded at the next start.
    const resync = () => void reload().catch(() => undefined)
    session.pinset.onChange((changes) => {
      for (const change of changes) {
        if (change.type === 'pin') this.#see(host, pinset, change.pin)
        else if (change.type === 'unpin') this.#forget(pinset, change.cid)
        else resync()
      }
    })
    resync()
  }

  /** The pin as the pinset on the disk of `host` has it. */
  pinOn(host: Machine, cid: CidText): Pin | undefined {
    return this.#pinsets.get(host)?.get(cid)?.pin
  }

  /** Starts or stops counting the moves of each pin. The faults must stay the same in between. */
  countMoves(isCounting: boolean): void {
    this.#isCounting = isCounting
    this.movedAt = this.#world.now
    for (const pinset of this.#pinsets.values()) for (const { history } of pinset.values()) history.length = 0
  }

  /** Call this every few seconds. */
  sample(): void {
    const { now, members, oracle } = this.#world
    const { pinned } = oracle
    const serving = members.filter(({ isServing }) => isServing)
    for (const host of serving) {
      const lacking = pinned.reduce((sum, { dag }) => sum + (host.ipfs.pins.has(dag.cid) ? 0 : dag.size), 0)
      if (!host.ipfs.hasRoomFor(lacking)) this.#tightAt.set(host, now)
    }
    for (const content of pinned) {
      const { dag } = content
      const pin = serving[0] && this.pinOn(serving[0], dag.cid)
      if (this.#wasWrittenLately(content) || pin === undefined) continue
      const holders = members.filter(({ ipfs }) => ipfs.pins.has(dag.cid))
      const isInPlace = (host: Machine) =>
        host.isServing && !host.mayBeDrained && pin.allocations.includes(host.id) && host.ipfs.holds(dag)
      const { length } = holders
      if (length === pin.allocations.length && length <= pin.replicationFactorMax && holders.every(isInPlace))
        this.#baselines.set(dag.cid, { at: now, holders })
    }
  }

  /**
   * Called before `host` unpins a CID. If neither a fault nor a user's write explains that, the move is voluntary. The
   * remaining replicas must then be as many, and span as many failure domains, as before the move began.
   */
  beforeUnpin(host: Machine, cid: CidText): void {
    const world = this.#world
    this.movedAt = world.now
    this.lastMove = `${host.name} unpins ${cid}`
    const content = world.oracle.contents.get(cid)
    if (content === undefined || this.#wasWrittenLately(content) || !world.oracle.pinned.includes(content)) return
    const baseline = this.#baselines.get(cid)
    if (baseline === undefined || world.network.isPartitioned) return
    const since = baseline.at - SUSPECT_MS
    if (Math.max(world.disturbedAt, content.hitAt) >= since) return
    world.count('checkedMoves')
    const before = baseline.holders
    const after = world.members.filter((other) => other !== host && other.ipfs.holds(content.dag))
    // The allocator deducts the pins that are on their way, so only a peer with room for all of them is surely eligible.
    const eligible = world.members.filter(
      (other) =>
        other.isServing && !other.mayBeDrained && !after.includes(other) && (this.#tightAt.get(other) ?? 0) < since,
    )
    const domains = domainsOf(after)
    const blame = (what: string, others: readonly Machine[]) => {
      if (others.length === 0) return
      const change = `from ${namesOf(before)} to ${namesOf(after)}`
      world.violate(
        'voluntary',
        `${host.name} drops ${cid}, which loses ${what}: ${change}; ${namesOf(others)} had room`,
      )
    }
    if (after.length < before.length) blame('a replica', eligible)
    if (domains.size < domainsOf(before).size)
      blame(
        'a failure domain',
        eligible.filter(({ domain }) => !domains.has(domain)),
      )
  }

  #see(host: Machine, pinset: Map<CidText, Seen>, pin: Pin): void {
    const { cid, allocations } = pin
    const former = pinset.get(cid)
    const history = former?.history ?? []
    pinset.set(cid, { pin, history })
    if (former === undefined || optionsOf(former.pin) !== optionsOf(pin) || requestersOf(pin).length > 0)
      this.#noteWrite(cid)
    if (former === undefined || isSameSet(former.pin.allocations, allocations)) return
    this.movedAt = this.#world.now
    this.lastMove = `${cid} goes from [${former.pin.allocations}] to [${allocations}]`
    // A peer that catches up with the log would count earlier moves.
    if (!this.#isCounting || !host.isServing || history.push(allocations) !== MOVES_MAX) return
    const latest = history.slice(-6).map((peers) => `[${peers}]`)
    const why = `${cid} has moved ${MOVES_MAX} times, lately to ${latest.join(' ')}`
    this.#world.violate('moves', `${why}; ${this.#world.describeFaults()}`)
  }

  #forget(pinset: Map<CidText, Seen>, cid: CidText): void {
    if (pinset.delete(cid)) this.#noteWrite(cid)
  }

  #noteWrite(cid: CidText): void {
    const { now, oracle } = this.#world
    this.#written.set(cid, { at: now, writes: oracle.contents.get(cid)?.minimums.length ?? 0 })
    this.#baselines.delete(cid)
  }

  #wasWrittenLately({ dag: { cid }, isBusy, minimums }: Content): boolean {
    if (isBusy || this.#written.get(cid)?.writes !== minimums.length) this.#noteWrite(cid)
    return (this.#written.get(cid)?.at ?? 0) > this.#world.now - SUSPECT_MS
  }
}
