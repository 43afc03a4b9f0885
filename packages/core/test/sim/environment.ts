import type { PeerId } from '@cluster/interface'
import type { Counter } from './counters.ts'
import type { IpfsNode } from './ipfs-node.ts'

/** What must hold in every run (docs/internals/testing.md#the-simulation-of-a-cluster). */
export type Invariant =
  /**
   * No peer drops a replica before others hold the minimum. No peer drops the last readable copy, even if others still
   * list the pin. No removed peer takes it along, unless the removal was forced and `lastReplicas` reported it.
   */
  | 'durability'
  /**
   * When the command succeeds, the other members hold the minimum of every pin that the peer holds; at least one for
   * factor -1.
   */
  | 'drain'
  /** The same as for `drain`. */
  | 'removal'
  /**
   * The blocks of an acknowledged add are on as many members as its minimum, and stay there until they are pinned. In a
   * run of uploads, they stay until the unpin.
   */
  | 'add'
  /**
   * Without faults, every upload succeeds, every collection succeeds within 20 s while the client waits for it, and an
   * interrupted upload keeps its blocks.
   */
  | 'upload'
  /**
   * No lease node stays pinned after successful uploads. After faults and a forced collection, a node has only the
   * blocks of its pins.
   */
  | 'lease'
  /** A peer that `peers check` reports as safe to stop or wipe really is. */
  | 'check'
  /**
   * After 75 quiet seconds, the counts, lists, statuses and alerts of every peer match the simulated disks. Corruption
   * counts once a peer has read the block.
   */
  | 'health'
  /**
   * When the faults end, each pin that has a source and fits gets between its minimum and maximum of replicas on
   * active members, nothing else stays pinned, no move has brought back an unpinned CID, leaving peers leave,
   * replicated requests are `pinned`, and the writes stop.
   */
  | 'convergence'
  /** While the faults stay the same, moves come to an end, and no pin's allocations change 30 times. */
  | 'moves'
  /**
   * With the faults in place, a pin gets its minimum if a quorum (in crdt mode, a majority) is connected to an intact
   * copy and to enough writable peers with room. When the faults end, a pin gets its maximum and its best spread over
   * failure domains, as far as peers have room.
   */
  | 'repair'
  /**
   * A move that no fault and no user's write explains lowers neither the number of intact replicas nor that of failure
   * domains, if an eligible peer could have kept it.
   */
  | 'voluntary'
  /**
   * Garbage collection deletes no block of a pin that has no confirmed replica. A full peer may delete part of a pin
   * that is complete nowhere, and blocks that another running node has.
   */
  | 'gc'
  /**
   * With `auto_gc`, each replica of a removed upload is kept for one grace period, and freed before a second has passed.
   * A moved replica is kept for one too.
   */
  | 'deadline'
  /**
   * No pin is removed that the complete input has. A damaged input changes nothing. When the command succeeds, the
   * pinset has the pins of the input with their options.
   */
  | 'bulk'
  /**
   * After a bulk removal, garbage collection and an acknowledged undo, the pins are back with their options, and no
   * content is lost.
   */
  | 'undo'
  /**
   * On every peer and after every write, a CID is in the pinset exactly while a request or the administrator's pin
   * needs it, with the highest factors of those.
   */
  | 'claim'
  /**
   * An acknowledged request is stored, and an acknowledged removal is carried out. A request only ends by a command,
   * by its expiry, by exceeding the quota, or after its replacement or enough newer versions are `pinned`.
   */
  | 'request'
  /**
   * No log entry takes an account over its quota, except in an administrator's undo. The usage is the sum of the
   * requests, and their sizes are right.
   */
  | 'quota'
  /** A request becomes `pinned` only if its minimum of peers have pinned the content while it waited. */
  | 'status'
  /** All peers write the same account rows for a log entry, and have the same rows in the end. */
  | 'rows'
  /**
   * The replies to the writes and consistent reads of a pin or an object fit one order, in which each write takes effect
   * once during its request. One with an unknown outcome does so later or never, and any other failure has no effect.
   */
  | 'linearizability'
  /** Every peer starts, there are no unhandled rejections, and no programming errors such as a `TypeError`. */
  | 'failure'

/** A machine (`Host`), as the oracle and the IPFS nodes see it. */
export interface Machine {
  readonly id: PeerId
  readonly name: string
  /** The failure domain. It is empty if the cluster has only one. */
  readonly domain: string
  readonly ipfs: IpfsNode
  /** The peer is ready, and its IPFS node is up. */
  readonly isServing: boolean
  readonly hasJoined: boolean
  readonly isRemovalRequested: boolean
  readonly mayBeDrained: boolean
  wasUpSince(time: number): boolean
}

/** The parts of the simulation (`World`) that all its components need. */
export interface Environment {
  readonly now: number
  readonly isCrdt: boolean
  readonly hosts: readonly Machine[]
  readonly members: readonly Machine[]
  /** The members that have no vote in the committed peerset. */
  readonly nonVoters: readonly Machine[]
  isMember(host: Machine): boolean
  count(counter: Counter, line?: string): void
  note(counter: Counter | undefined, line?: string): void
  violate(invariant: Invariant, why: string): void
  describeFaults(): string
}

export const domainsOf = (hosts: readonly Machine[]): ReadonlySet<string> => new Set(hosts.map(({ domain }) => domain))

export const namesOf = (hosts: readonly Machine[]): string =>
  `[${hosts.map(({ name, domain }) => (domain === '' ? name : `${name}@${domain}`))}]`
