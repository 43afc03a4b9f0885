import { DEFAULT_MAX_VOTERS } from '@cluster/consensus-raft'
import type { BlockedPins, CidText, PeerCheck } from '@cluster/interface'
import type { Dag } from './dag.ts'
import { type Environment, type Machine, namesOf } from './environment.ts'

/**
 * The time window within which the checks tolerate races, since any response is stale by the time it is used. A peer
 * may still count on a replica that was lost within this window. A peer may also overlook a pin or replica that was
 * created within this window.
 */
export const RACE_MS = 15_000
/** The time within which all peers notice that another has gone down or has come back. */
export const SUSPECT_MS = 60_000
/**
 * The time window within which a new pin may be overlooked by a peer removal. If the removal does not wait for
 * replicas, it cannot warn about a pin that is written between its last replica check and its commit. On a slow link,
 * that gap lasts three round trips: one each for the replica check, the leader's quorum check, and the commit.
 */
const REMOVAL_RACE_MS = 1_500

/** A minimum replication factor, where -1 counts as 1. By `until`, a later write had certainly replaced it. */
export interface Minimum {
  readonly min: number
  until: number
  /** It is that of an account's request. */
  readonly isRequested?: boolean
}

/** What the operator knows about a pin. */
export interface Content {
  readonly dag: Dag
  /**
   * When the content was first pinned successfully. Undefined before that, and once the operator has requested an
   * unpin.
   */
  pinnedAt: number | undefined
  /** Since when accounts have requested the content without a break. */
  requestedAt?: number | undefined
  /** When the content last may have left the pinset. */
  releasedAt?: number
  /** The operator's last command for the content was an unpin, which succeeded. */
  isUnpinned?: boolean
  /** How often the operator has sent a pin for the content, including failures and repeats. */
  attempts?: number
  /** The minimum replication factors that the pin may have had. */
  readonly minimums: Minimum[]
  /** True if the cluster has acknowledged adding this content, but no IPFS node has pinned the blocks yet. */
  isOnlyUploaded: boolean
  /** When an injected fault last destroyed or corrupted a replica of this content. */
  hitAt: number
  /** A command for this pin is running. */
  isBusy: boolean
}

/** The data loss that the operator was warned about while removing one peer. */
interface Announcement {
  readonly since: number
  readonly named: Set<CidText>
  unnamed: number
  isForced: boolean
}

/** Checks the cluster's actions and reports against the actual disk contents. */
export class Oracle {
  readonly contents = new Map<CidText, Content>()
  /** The acknowledged uploads of a run in which no disk loses data, until their unpin is requested. */
  readonly uploads = new Set<Dag>()
  /**
   * The peers that were removed with the Go-compatible API call, whose response cannot warn about data loss. For each
   * peer, the map holds a function that tells whether data loss was acceptable in that removal.
   */
  readonly silentRemovals = new Map<Machine, () => boolean>()
  /** Until when a garbage collection that the operator has requested may be running. */
  gcCommandsUntil = Number.NEGATIVE_INFINITY
  readonly #world: Environment
  readonly #announcements = new Map<Machine, Announcement>()

  constructor(world: Environment) {
    this.#world = world
  }

  /** The pins that the cluster has to keep. */
  get pinned(): readonly Content[] {
    return [...this.contents.values()].filter((content) => neededSince(content) < Infinity)
  }

  /**
   * Called before `host` unpins a CID. Checks that enough other peers hold the content. A damaged replica may be
   * dropped only if some other peer has the pin.
   */
  beforeUnpin(host: Machine, cid: CidText): void {
    const world = this.#world
    const content = this.contents.get(cid)
    if (content === undefined || neededSince(content) === Infinity || !world.isMember(host)) return
    // The peer may be carrying out a removal, unaware that the content has been pinned again.
    if ((host.ipfs.pins.get(cid) ?? 0) < (content.releasedAt ?? -Infinity) + RACE_MS) return
    world.count('checkedDrops')
    const others = world.hosts.filter((other) => other !== host)
    if (host.ipfs.holds(content.dag)) {
      // Accept the lowest minimum replication factor that the pin ever had, since a lagging peer may still be using it.
      const [held, needed] = [this.#replicas(cid, others), minimumSince(content, 0)]
      if (held < needed) world.violate('durability', `${host.name} drops ${cid}, but others hold ${held} of ${needed}`)
      else if (content.hitAt < world.now - RACE_MS && this.#readable(content.dag, others) === 0)
        world.violate('durability', `${host.name} drops the last copy of ${cid}: ${listedOn(others, cid)}`)
    } else if (content.hitAt < world.now - RACE_MS && !others.some(({ ipfs }) => ipfs.pins.has(cid)))
      world.violate('durability', `${host.name} drops what is left of ${cid}, which no other peer holds`)
  }

  afterPin(host: Machine, cid: CidText): void {
    const content = this.contents.get(cid)
    if (content !== undefined && this.#world.isMember(host)) content.isOnlyUploaded = false
  }

  /** Called when the operator or the last account gives up the content. */
  afterRelease(content: Content): void {
    if (neededSince(content) < Infinity) return
    content.releasedAt = this.#world.now
    content.isOnlyUploaded = false
  }

  /** Call this at the moment when an add succeeds. */
  checkCopies({ dag, hitAt }: Content, minimum: number): void {
    const held = this.#world.hosts.filter(({ ipfs }) => dag.blocks.every(({ cid }) => ipfs.blocks.has(cid))).length
    if (hitAt < 0 && held < minimum)
      this.#world.violate('add', `the add of ${dag.cid} was acknowledged with ${held} of ${minimum} copies`)
  }

  afterAdd(content: Content): void {
    const { dag } = content
    if (content.hitAt >= 0 || this.#world.members.some(({ ipfs }) => ipfs.holds(dag))) return
    if (this.hasSource(dag)) content.isOnlyUploaded = true
    else this.#world.violate('add', `the add of ${dag.cid} was acknowledged, but the members lack blocks of it`)
  }

  checkUploads(when: string): void {
    for (const dag of this.uploads) {
      if (this.hasSource(dag)) continue
      this.uploads.delete(dag)
      this.#world.violate('add', `the acknowledged upload ${dag.cid} lacks blocks ${when}`)
    }
  }

  afterCollection(host: Machine): void {
    const world = this.#world
    this.checkUploads(`after a collection on ${host.name}`)
    for (const content of this.pinned) {
      const { cid, blocks } = content.dag
      // A block counts as existing even if only a removed peer has it. The loss of such blocks is checked later, when
      // the disk of that peer is wiped.
      const exists = () => blocks.every((block) => world.hosts.some(({ ipfs }) => ipfs.isIntact(block.cid)))
      if (!content.isOnlyUploaded || exists()) continue
      content.isOnlyUploaded = false
      world.violate('add', `${host.name} has collected the only blocks of the acknowledged add ${cid}`)
    }
  }

  /** Whether every block of the DAG is intact on at least one member. */
  hasSource({ blocks }: Dag): boolean {
    return blocks.every(({ cid }) => this.#world.members.some(({ ipfs }) => ipfs.isIntact(cid)))
  }

  hit(cid: CidText): void {
    const content = this.contents.get(cid)
    if (content === undefined) return
    content.hitAt = this.#world.now
    content.isOnlyUploaded = false
  }

  destroyDisk({ ipfs }: Machine): void {
    for (const { dag } of this.contents.values())
      if (dag.blocks.some(({ cid }) => ipfs.blocks.has(cid))) this.hit(dag.cid)
    ipfs.wipe(this.#world.now)
  }

  /**
   * Records that the command to remove `host`, started at `since`, may not wait for replicas. If it is forced, `warning`
   * has the pins that lose their last replica. Otherwise the peer is unreachable, and must not have a last replica.
   */
  announce(host: Machine, since: number, warning?: BlockedPins): void {
    const announcement = this.#announcements.get(host) ?? { since, named: new Set(), unnamed: 0, isForced: false }
    const { count = 0, examples = [] } = warning ?? {}
    announcement.isForced ||= warning !== undefined
    for (const { cid } of examples) announcement.named.add(cid)
    announcement.unnamed = Math.max(announcement.unnamed, count - examples.length)
    this.#announcements.set(host, announcement)
  }

  /** The content whose last replica is on `host`, which was just removed from the cluster. */
  lastCopiesOf(host: Machine, removedAt: number): readonly Content[] {
    const { members } = this.#world
    if (this.silentRemovals.get(host)?.()) return []
    const { since: decidedAt = removedAt, isForced = false } = this.#announcements.get(host) ?? {}
    // A forced removal does not wait for the other replicas to be read.
    const remaining = (dag: Dag) =>
      isForced ? this.#replicas(dag.cid, members, removedAt) : this.#readable(dag, members, removedAt)
    return this.pinned.filter(({ dag, hitAt, isOnlyUploaded }) => {
      if (hitAt >= decidedAt - RACE_MS || this.hasSource(dag) || remaining(dag) > 0) return false
      return host.ipfs.holds(dag) || (isOnlyUploaded && dag.blocks.some(({ cid }) => host.ipfs.blocks.has(cid)))
    })
  }

  /**
   * Wipes the disk of a removed peer, and checks that this loses no content other than what the removal warned about.
   */
  wipeRemoved(host: Machine, lastCopies: readonly Content[], removedAt: number): void {
    const world = this.#world
    const announcement = this.#announcements.get(host)
    // Accept a loss that was announced by the removal of any peer, not just this one. When two peers are removed
    // concurrently, the first removal may warn about content that is only lost with the second peer.
    const named = [...this.#announcements].flatMap(([other, each]) => (world.isMember(other) ? [] : [each.named]))
    const isAnnounced = (content: Content) =>
      announcement !== undefined &&
      (named.some((cids) => cids.has(content.dag.cid)) ||
        neededSince(content) > removedAt - REMOVAL_RACE_MS ||
        announcement.unnamed-- > 0)
    for (const content of lastCopies) {
      const { dag } = content
      if (neededSince(content) === Infinity || this.hasSource(dag)) continue
      if (isAnnounced(content)) world.count('announcedLosses')
      else {
        const how = announcement?.isForced ? 'without a warning' : 'without --force'
        const why = `${host.name} was removed with the last copy of ${dag.cid}, ${how}`
        world.violate('durability', `${why}: ${listedOn(world.members, dag.cid)}`)
      }
    }
    this.destroyDisk(host)
  }

  /**
   * Checks a finished drain or removal of `host` that started at `since`. The other peers must hold the minimum number
   * of replicas of every pin, except for at most `short` pins. Set `isLenient` for the Go-compatible removal call. That
   * call also succeeds if too few peers remain for a pin's minimum, provided that all remaining peers hold the pin.
   */
  afterHandover(kind: 'drain' | 'removal', host: Machine, since: number, { short = 0, isLenient = false }): void {
    const others = this.#others(host)
    const limit = isLenient ? Math.max(1, others.filter(({ mayBeDrained }) => !mayBeDrained).length) : Infinity
    const lacking = this.#lacking(host, (content) => Math.min(limit, minimumSince(content, since)), others)
    if (host.ipfs.pins.size > 0) this.#world.count('checkedHandovers')
    if (lacking.length > short) this.#world.violate(kind, `the ${kind} of ${host.name} succeeded, but ${lacking[0]}`)
  }

  afterCheck(host: Machine, since: number, { stop, wipe }: PeerCheck): void {
    const world = this.#world
    const others = this.#others(host)
    const mayRun = others.filter((other) => other.wasUpSince(since - RACE_MS))
    const voting = world.members.filter((other) => other.hasJoined && !world.nonVoters.includes(other))
    const voters = Math.min(DEFAULT_MAX_VOTERS, voting.length)
    const obstacles = [
      ...(stop.isSafe && !world.isCrdt && mayRun.length <= voters / 2 ? ['the other voters are not a quorum'] : []),
      ...(stop.isSafe ? this.#lacking(host, () => 1, mayRun) : []),
      ...(wipe.isSafe ? this.#lacking(host, (content) => minimumSince(content, since), others) : []),
    ]
    if (obstacles.length > 0) world.violate('check', `the check of ${host.name} says safe, but ${obstacles[0]}`)
    for (const { isSafe, reasons } of [stop, wipe])
      if (isSafe !== (reasons.length === 0)) world.violate('check', `safe is ${isSafe} with the reasons [${reasons}]`)
  }

  #others(host: Machine): readonly Machine[] {
    return this.#world.members.filter((other) => other !== host)
  }

  /** Returns a description of each pin that `host` has and that has too few replicas on the peers in `others`. */
  #lacking(host: Machine, minimumOf: (content: Content) => number, others: readonly Machine[]): readonly string[] {
    const settledAt = this.#world.now - RACE_MS
    return this.pinned.flatMap((content) => {
      const { dag } = content
      if (!host.ipfs.holds(dag) || Math.max(neededSince(content), host.ipfs.pins.get(dag.cid) ?? 0) > settledAt)
        return []
      const [held, needed] = [this.#replicas(dag.cid, others), minimumOf(content)]
      return held < needed ? [`the others hold ${held} of ${needed} replicas of ${dag.cid}`] : []
    })
  }

  /**
   * Counts the replicas on `hosts` that a peer may reasonably believe to exist. That includes replicas whose damage is
   * undetected, and replicas that were lost or found damaged only moments ago.
   */
  #replicas(cid: CidText, hosts: readonly Machine[], at = this.#world.now): number {
    const recent = at - RACE_MS
    const isCredible = ({ ipfs }: Machine) =>
      ipfs.pins.has(cid)
        ? (ipfs.detectedAt.get(cid) ?? recent) >= recent
        : (ipfs.lostAt.get(cid) ?? -Infinity) >= recent
    return hosts.filter(isCredible).length
  }

  /** Like `#replicas`, but without those that a peer would find lost if it read them. */
  #readable(dag: Dag, hosts: readonly Machine[], at?: number): number {
    const mayRead = hosts.filter(({ ipfs }) => !ipfs.pins.has(dag.cid) || !ipfs.hasLost(dag))
    return this.#replicas(dag.cid, mayRead, at)
  }
}

function listedOn(hosts: readonly Machine[], cid: CidText): string {
  const listing = hosts.filter(({ ipfs }) => ipfs.pins.has(cid))
  return listing.length === 0 ? 'no other peer has pinned it' : `${namesOf(listing)} list it, but have lost its blocks`
}

export const neededSince = ({ pinnedAt = Infinity, requestedAt = Infinity }: Content): number =>
  Math.min(pinnedAt, requestedAt)

const minimumSince = ({ minimums }: Content, time: number): number =>
  Math.min(...minimums.filter(({ until }) => until >= time - RACE_MS).map(({ min }) => min))
