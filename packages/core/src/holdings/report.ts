import { writeErrorOf } from '@cluster/connector-kit'
import {
  type CidText,
  distinctReplicas,
  isAllocatedTo,
  isEarlierWrite,
  type PeerId,
  type Pin,
  type PinInfo,
  TrackerStatus,
} from '@cluster/interface'
import { cannotStoreReason } from '@cluster/peer-kit'
import type { ReconcilerRole } from '@cluster/peer-kit/rpc'
import { DEVIATIONS, type Deviation, IPFS_DOWN } from '@cluster/peer-kit/rpc'
import { CidSet, fingerprintOf } from '@cluster/pinset'
import type { ReplicaState } from './observed.ts'

/** The most recently collected report of each member. Only `Holdings` writes it. */
export class LatestReports {
  latest: ReadonlyMap<PeerId, Report> = new Map()
}

/** One member's report about its replicas. */
export class Report {
  readonly peer: PeerId
  /** The number of pinset changes that had been applied when the report was requested. */
  revision = 0
  /** When the report was requested, in Unix milliseconds. */
  requestedAt = 0
  isReachable = false
  /** Without a leader: whether the peer is not trusted by this one. */
  isUntrusted = false
  /** Without a leader: whether the peer refuses to report, because it does not trust this one. */
  isRefused = false
  /** Why the member's replicas could not be confirmed. Empty if they were confirmed. */
  error = 'it has not replied'
  /** Whether the member was behind the log index that the request asked for, or was still listing its pins. */
  isBehind = false
  /** Whether the member is running, but has yet to catch up, or to compare the pinset with its IPFS node. */
  isStarting = false
  /** What the member runs. Go peers have no reconciler. It is `unknown` if a peer refuses to report, and is no Go peer. */
  kind: 'current' | 'go' | 'unknown' = 'current'
  role: ReconcilerRole = 'none'
  ipfsId: PeerId | undefined
  /** Another member that uses the same IPFS node as this one. The node's replicas count only for that other member. */
  sharesWith: PeerId | undefined
  /**
   * Set if the member may not know all of its pins, so that its silence about one proves nothing. Says which it is
   * known to have pinned.
   */
  hasPinned: ((pin: Pin) => boolean) | undefined
  /** The number of pins that the member's tracker has yet to attempt. */
  unchecked = 0
  readonly #listedMax: number
  readonly #listed = new Map<CidText, Deviation>()
  /**
   * Once `#listed` is full, further CIDs are stored here, grouped by replica state. These sets need a tenth of the
   * memory but cannot be enumerated.
   */
  readonly #overflow = new Map<Deviation, CidSet>()
  #checksum = 0

  constructor(peer: PeerId, listedMax: number) {
    this.peer = peer
    this.#listedMax = listedMax
  }

  get confirms(): boolean {
    return this.error === ''
  }

  get lacksIpfs(): boolean {
    return this.error.startsWith(IPFS_DOWN)
  }

  /** Whether a pin with replication factor -1 is under-replicated without this peer. Strangers come and go. */
  get isReliedOn(): boolean {
    return !this.isUntrusted && !this.isRefused
  }

  /** Whether the member has each of its pins that this report does not list. */
  get isComplete(): boolean {
    return this.confirms && this.hasPinned === undefined
  }

  get isInSync(): boolean {
    return this.isComplete && this.#listed.size === 0
  }

  /**
   * A value for detecting changes. Two reports from the same peer have the same fingerprint if they have the same
   * entries, in any order.
   */
  get fingerprint(): string {
    return `${this.peer} ${this.confirms} ${this.isBehind} ${this.isStarting} ${this.kind} ${this.#checksum}`
  }

  /**
   * The pins whose state in the member's IPFS node differs from their allocations; undefined if there are too many to
   * enumerate.
   */
  get deviating(): Iterable<CidText> | undefined {
    return this.#overflow.size === 0 ? this.#listed.keys() : undefined
  }

  add(cid: CidText, deviation: Deviation): void {
    if (deviation === 'unchecked') this.unchecked++
    const hash = (fingerprintOf(cid)[0] ?? 0) * (DEVIATIONS.indexOf(deviation) + 1)
    this.#checksum = (this.#checksum + hash) % 2 ** 48
    if (this.#listed.size < this.#listedMax) this.#listed.set(cid, deviation)
    else {
      const cids = this.#overflow.get(deviation) ?? new CidSet()
      this.#overflow.set(deviation, cids)
      cids.add(cid)
    }
  }

  deviationOf(cid: CidText): Deviation | undefined {
    for (const [deviation, cids] of this.#overflow) if (cids.has(cid)) return deviation
    return this.#listed.get(cid)
  }

  stateOf(pin: Pin): ReplicaState {
    return this.confirms ? this.#reportedState(pin) : 'unknown'
  }

  /**
   * Whether the member, whose replica is in `state`, may hold a pin, and will tell once it has looked at its IPFS node. A
   * Go peer reports its downloads as `unchecked` too.
   */
  isChecking(pin: Pin, state: ReplicaState | undefined): boolean {
    if (this.isStarting) return this.isReliedOn && isAllocatedTo(pin, this.peer)
    return this.kind === 'current' && state === 'unchecked' && (this.deviationOf(pin.cid) ?? state) === state
  }

  /** The state that `stateOf` hides because of `sharesWith`. */
  discountedStateOf(pin: Pin): ReplicaState | undefined {
    return this.sharesWith === undefined ? undefined : this.#reportedState(pin)
  }

  #reportedState(pin: Pin): ReplicaState {
    const deviation = this.deviationOf(pin.cid)
    if (deviation !== undefined) return deviation
    if (!isAllocatedTo(pin, this.peer)) return 'absent'
    return this.hasPinned?.(pin) === false ? 'unchecked' : 'pinned'
  }
}

/**
 * Members that share an IPFS node have only one replica between them. Counts it for the first such member in `reports`,
 * and sets an error on the others.
 */
export function discountSharedNodes(reports: readonly Report[]): void {
  const confirming = reports.filter(({ confirms }) => confirms)
  const owners = new Set(distinctReplicas(confirming, ({ ipfsId }) => ipfsId))
  for (const report of confirming.filter((each) => !owners.has(each))) {
    report.sharesWith = confirming.find(({ ipfsId }) => ipfsId === report.ipfsId)?.peer
    report.error = `it uses the same IPFS node as ${report.sharesWith}`
  }
}

/**
 * Derives the state of an allocated replica from its tracker status. That status is available from Go peers too,
 * but has no error code.
 */
export function stateOfStatus(
  { status, error, timestamp }: Pick<PinInfo, 'status' | 'error' | 'timestamp'>,
  pin: Pick<Pin, 'timestamp'>,
): ReplicaState {
  switch (status) {
    case TrackerStatus.pinned:
      return isEarlierWrite(timestamp, pin.timestamp) ? 'unchecked' : 'pinned'
    case TrackerStatus.clusterError:
      return 'unknown'
    case TrackerStatus.pinError:
      return cannotStoreReason(writeErrorOf(error)?.code) ?? 'failed'
    case TrackerStatus.unexpectedlyUnpinned:
      return 'failed'
    default:
      return 'unchecked'
  }
}
