import { type CidText, type Clock, ClusterError, type Logger, type StateChange } from '@cluster/interface'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import type { BeginUpload } from '@cluster/peer-kit/rpc'
import type { Hold, HoldSource, Holds } from '../../holds.ts'
import type { LeaseNode, LeaseNodes } from './lease-nodes.ts'
import type { StoredTerms } from './node-format.ts'
import { coversUpload, isBeingPinned, isSettled, type Root, type RootDeps, rootOf } from './pending-roots.ts'

/** How long the blocks of an interrupted upload are kept. */
export const LEASE_MS = 24 * 3_600_000
/** A lease is idle once its upload has not called for this long. */
const IDLE_MS = 60_000
/** How long a busy tracker can prolong a lease of which it is unknown whether the tracker is working on its blocks. */
const BUSY_TRACKER_MS = 3_600_000
/** Beyond this number, the oldest interrupted upload loses its lease. */
const LEASES_MAX = 10_000

export interface Lease extends BeginUpload {
  /** A short lease ends once it is idle. Every lease becomes short when its upload has finished. */
  isShort: boolean
  /** Whether the upload began before this start, and so can store no more. */
  readonly isRecovered: boolean
  /** Set once the upload has finished. */
  roots?: Set<Root>
  /** Whether the pinset has caught up since then. Before, it may have an earlier pin of a root, and lack its removal. */
  isCaughtUp?: boolean
  /** Whether a root was removed before its pin took over. */
  hasRemovedRoot?: boolean
  /** The last blocks of a stream, among which there may be further roots. */
  tail: readonly CidText[]
  readonly nodes: LeaseNode[]
  /** The blocks whose nodes are not pinned. A collection is told to keep them. */
  readonly kept: CidText[]
  /** Roots that need no node, since IPFS had already pinned them. */
  readonly pinnedRoots: CidText[]
  bytes: number
  /** Whether a write has begun, which leaves blocks behind even if it fails. */
  hasBlocks?: boolean
  calls: number
  /** In monotonic milliseconds. */
  readonly begunAt: number
  usedAt: number
  /** In wall-clock milliseconds, since it outlasts a restart. */
  expiresAt: number
  /** The same in monotonic milliseconds, so that a jump of the clock does not move it. */
  endsAt: number
}

export interface LeasesDeps extends RootDeps {
  readonly operations: RootDeps['operations'] & {
    readonly mayPinLocalContent: boolean
    on(event: 'done', listener: (cid: CidText) => void): unknown
  }
  readonly capacity: { readonly uploads: { end(lease: Lease): void } }
  readonly holds: Pick<Holds, 'add'>
  readonly ipfs: Pick<IpfsPort, 'assertCanKeepBlocks'>
  readonly autoGc?:
    | { spare(cid: CidText): void; addLeftovers(): void; whenSaved(cid: CidText): Promise<void> }
    | undefined
  readonly clock: Clock
  readonly logger: Logger
}

/** The terms of an upload that cannot be resumed, and whose sender has no way to ask for a full check. */
export const plainTerms = (upload: string): BeginUpload => ({
  upload,
  key: '',
  bytesMax: Number.MAX_SAFE_INTEGER,
  verifies: true,
})

/**
 * Decides how long the blocks of each upload are protected (docs/internals/content.md#leases).
 *
 * Invariant: from the write of a block until a pin has taken over, a lease protects it, or its upload fails. A lease ends
 * as a whole, and only in `release`. From then on `running` throws and `find` fails, so its sender learns of the loss.
 * Once the sender has been answered, only a pinset that has caught up since can end the lease.
 */
export class Leases implements HoldSource {
  readonly reasons = ['upload', 'interrupted-upload'] as const
  readonly #deps: LeasesDeps
  readonly #nodes: Pick<LeaseNodes, 'retain' | 'release'>
  readonly #leases = new Map<string, Lease>()
  /** The pending roots by their CIDs, oldest first. */
  readonly #awaited = new Map<CidText, Map<Root, Lease>>()
  /** The pinset has every pin that was committed before this monotonic time. A short lease runs out by it. */
  #caughtUpAt = Number.NEGATIVE_INFINITY

  constructor(deps: LeasesDeps, nodes: Pick<LeaseNodes, 'retain' | 'release'>) {
    this.#deps = deps
    this.#nodes = nodes
    deps.operations.on('done', (cid) => {
      for (const [root, lease] of this.#awaited.get(cid) ?? []) void this.#settle(lease, [root])
    })
  }

  /** Whether an upload may still commit a pin that this peer has not seen. */
  get mayCommit(): boolean {
    const mayGoOn = (lease: Lease) => !this.#isIdle(lease) || (lease.roots === undefined && !lease.isRecovered)
    return this.#leases.values().some((lease) => mayGoOn(lease) && !isCommitted(lease))
  }

  /** Whether a lease cannot end before the pinset has caught up. */
  get awaitsCatchUp(): boolean {
    const isOverdue = (lease: Lease) => this.#isIdle(lease) && !this.#isIdle(lease, this.#caughtUpAt)
    return this.#leases
      .values()
      .some((lease) => lease.isShort && ((lease.roots && !lease.isCaughtUp) || isOverdue(lease)))
  }

  /**
   * Throws GC_MUST_WAIT. All blocks are listed as an `upload`, to which no collection may be blind: an interrupted one
   * yields only through `releaseInterrupted`, so that its sender learns of the loss.
   */
  async *list(): AsyncGenerator<readonly Hold[]> {
    const kept = [...this.#leases.values()].flatMap((lease) => lease.kept)
    const why =
      'files are being added on this peer, and its connector can neither unpin nor keep blocks. Try again when the uploads have ended'
    if (kept.length > 0) this.#deps.ipfs.assertCanKeepBlocks(why)
    yield kept.map((root) => ({ root, depth: 0, reason: 'upload' }))
  }

  /** An upload has no known root before it has finished. */
  peek(root: CidText): Hold | undefined {
    return this.#awaited.has(root) ? { root, depth: -1, reason: 'upload' } : undefined
  }

  begin(terms: BeginUpload, { isShort }: Pick<Lease, 'isShort'>): Lease {
    if (this.#leases.has(terms.upload)) return this.running(terms.upload)
    if (!isShort) {
      this.#releaseOverQuota()
      const [oldest] = this.#leases.size < LEASES_MAX ? [] : this.#interrupted()
      if (oldest !== undefined) this.release(oldest)
    }
    return this.#touch(this.#create(terms, { isShort, isRecovered: false }))
  }

  /** Returns the lease for a node from before this start. An anonymous node gets a short one of its own. */
  recover(node: CidText, stored: StoredTerms | undefined): Lease {
    if (stored === undefined) return this.#create(plainTerms(node), { isShort: true, isRecovered: true })
    const upload = stored['ipfs-cluster-upload']
    const lease = this.#leases.get(upload) ?? this.#create({ ...stored, upload }, { isShort: false, isRecovered: true })
    lease.bytes += stored.bytes
    lease.expiresAt = Math.max(lease.expiresAt, stored.expires)
    const { clock } = this.#deps
    lease.endsAt = clock.monotonic() + Math.min(lease.expiresAt - clock.now(), LEASE_MS)
    return lease
  }

  /** Returns the lease of an upload that has not finished. */
  find(upload: string): Lease | undefined {
    const lease = this.#leases.get(upload)
    return lease?.roots === undefined ? lease : undefined
  }

  /** Renews and returns the lease of an upload. Throws if it can store no more. */
  running(upload: string): Lease {
    const lease = this.find(upload)
    if (lease !== undefined && !lease.isRecovered) return this.#touch(lease)
    const why = 'the peer has restarted or collected garbage during the upload. Run the command again'
    throw new ClusterError('IPFS_FAILED', { why })
  }

  /** Keeps a lease from becoming idle until the result is disposed of. */
  use(lease: Lease): Disposable {
    lease.calls++
    return { [Symbol.dispose]: () => void this.#touch(lease).calls-- }
  }

  attach(lease: Lease, node: LeaseNode, kept: readonly CidText[]): void {
    this.#nodes.retain(node)
    lease.nodes.push(node)
    for (const cid of kept) lease.kept.push(cid)
    this.#deps.holds.add({ root: node.cid, depth: -1, reason: 'upload' })
  }

  /** Lets the pins of `roots` take over from a lease. Without roots, it ends at once. */
  finish(lease: Lease, roots: readonly CidText[], commit: Root['commit']): void {
    if (roots.length === 0) this.release(lease)
    else {
      this.#touch(lease).isShort = true
      for (const cid of roots) this.#await(lease, rootOf(cid, commit))
      void this.#settle(lease)
    }
  }

  /** The attempts at a resumable upload that have not been used after a monotonic time. */
  attemptsUntil(key: string, time: number): readonly Lease[] {
    const isEarlier = (lease: Lease) => lease.calls === 0 && (lease.isRecovered || lease.usedAt <= time)
    if (key === '') return []
    return [...this.#leases.values().filter((lease) => lease.key === key && !lease.isShort && isEarlier(lease))]
  }

  release(lease: Lease): void {
    if (this.#leases.get(lease.upload) !== lease) return
    this.#leases.delete(lease.upload)
    this.#deps.capacity.uploads.end(lease)
    if (mayBeWanted(lease)) for (const { cid } of lease.nodes) this.#deps.autoGc?.spare(cid)
    else if (lease.roots === undefined && (lease.bytes > 0 || lease.hasBlocks)) this.#deps.autoGc?.addLeftovers()
    for (const root of lease.roots ?? []) this.#forget(lease, root)
    for (const node of lease.nodes) this.#nodes.release(node)
  }

  /** An upload that is being resumed keeps its earlier attempts, since it does not send their blocks again. */
  releaseInterrupted(): void {
    const resumed = new Set(
      this.#leases.values().flatMap((lease) => (lease.key && !this.#isIdle(lease) ? [lease.key] : [])),
    )
    for (const lease of this.#interrupted()) if (!resumed.has(lease.key)) this.release(lease)
  }

  /** A later attempt at an upload renews the leases of the earlier ones. */
  releaseExpired(): void {
    for (const lease of this.#leases.values()) if (lease.isShort && this.#hasRunOut(lease)) this.release(lease)
    const now = this.#deps.clock.monotonic()
    const isValid = (lease: Lease) => lease.endsAt > now || !this.#isIdle(lease)
    const renewed = new Set(this.#leases.values().flatMap((lease) => (lease.key && isValid(lease) ? [lease.key] : [])))
    for (const lease of this.#interrupted()) if (!isValid(lease) && !renewed.has(lease.key)) this.release(lease)
    this.#releaseOverQuota()
  }

  /**
   * Call this before the pinset catches up, and the result once it has. That ends the leases which are due. A lease that
   * has been looked up before is ended by the tracker's work, so only a collection needs to look up `all` again.
   */
  beforeCatchUp(which: 'new' | 'all'): () => Promise<void> {
    const at = this.#deps.clock.monotonic()
    const isDue = ({ roots, isCaughtUp }: Lease) => roots !== undefined && (which === 'all' || !isCaughtUp)
    const finished = [...this.#leases.values().filter(isDue)]
    return async () => {
      this.#caughtUpAt = Math.max(this.#caughtUpAt, at)
      for (const lease of finished) lease.isCaughtUp = true
      await Promise.all(finished.map((lease) => this.#settle(lease)))
      this.releaseExpired()
    }
  }

  /** Call this once the tracker has queued its work for the changes. */
  apply(changes: readonly StateChange[]): void {
    if (this.#awaited.size === 0) return
    for (const change of changes) {
      const awaited = change.type === 'pin' && this.#awaited.get(change.pin.cid)
      if (!awaited || !coversUpload(change.pin)) continue
      for (const root of awaited.keys()) if (root.commit === 'reported') root.commit = 'seen'
      // Each stream is followed by a commit of its own, so one commit counts for only one of them.
      const [root, lease] = awaited.entries().find(([{ commit }]) => commit === 'expected') ?? []
      if (root === undefined || lease === undefined) continue
      root.commit = 'seen'
      for (const cid of lease.tail) if (this.#deps.operations.has(cid)) this.#await(lease, rootOf(cid, 'seen'))
    }
  }

  #create({ upload, key, bytesMax, verifies }: BeginUpload, kind: Pick<Lease, 'isShort' | 'isRecovered'>): Lease {
    const now = this.#deps.clock.monotonic()
    const contents = { tail: [], nodes: [], kept: [], pinnedRoots: [], bytes: 0 }
    const lease: Lease = {
      upload,
      key,
      bytesMax,
      verifies,
      ...kind,
      ...contents,
      calls: 0,
      begunAt: now,
      usedAt: now,
      expiresAt: 0,
      endsAt: now,
    }
    this.#leases.set(upload, lease)
    return lease
  }

  #touch(lease: Lease): Lease {
    lease.usedAt = this.#deps.clock.monotonic()
    lease.expiresAt = Math.round(this.#deps.clock.now()) + LEASE_MS
    lease.endsAt = lease.usedAt + LEASE_MS
    return lease
  }

  #isIdle({ calls, usedAt }: Lease, at = this.#deps.clock.monotonic()): boolean {
    return calls === 0 && usedAt + IDLE_MS <= at
  }

  #interrupted(): Iterable<Lease> {
    return this.#leases.values().filter((lease) => !lease.isShort && this.#isIdle(lease))
  }

  /** Whether a short lease is idle, and the tracker is not about to pin its blocks. */
  #hasRunOut(lease: Lease): boolean {
    if (!this.#isIdle(lease, this.#caughtUpAt)) return false
    if (lease.roots?.values().some((root) => isBeingPinned(this.#deps, root))) return false
    // The roots are unknown after a restart, or if a stream has not ended with them. Any pin of local content may be theirs.
    return (
      isCommitted(lease) ||
      !this.#deps.operations.mayPinLocalContent ||
      lease.usedAt + BUSY_TRACKER_MS <= this.#deps.clock.monotonic()
    )
  }

  /** Keeps the newest interrupted uploads of each account, as far as they fit into what was left of its quota. */
  #releaseOverQuota(): void {
    const used = new Map<string, number>()
    const limited = this.#leases
      .values()
      .filter(({ bytesMax, isShort }) => !isShort && bytesMax < Number.MAX_SAFE_INTEGER)
    for (const lease of [...limited].sort((a, b) => b.endsAt - a.endsAt)) {
      const [account = ''] = lease.key.split('/')
      const bytes = (used.get(account) ?? 0) + lease.bytes
      if (bytes > lease.bytesMax && this.#isIdle(lease)) this.release(lease)
      else used.set(account, bytes)
    }
  }

  /** Never rejects: a lease whose roots cannot be looked up runs out instead. */
  async #settle(lease: Lease, roots: Iterable<Root> = lease.roots ?? []): Promise<void> {
    try {
      for (const root of roots) {
        const { isCaughtUp } = lease
        if (!(await isSettled(this.#deps, root)) || !isCaughtUp) continue
        if (root.isRemoved) lease.hasRemovedRoot = true
        this.#forget(lease, root)
        if (lease.roots?.size === 0) this.release(lease)
      }
    } catch (err) {
      this.#deps.logger.debug('cannot tell whether an upload still needs its lease', { upload: lease.upload, err })
    }
  }

  #await(lease: Lease, root: Root): void {
    lease.roots = (lease.roots ?? new Set<Root>()).add(root)
    for (const cid of root.cids) this.#awaited.set(cid, (this.#awaited.get(cid) ?? new Map()).set(root, lease))
  }

  #forget(lease: Lease, root: Root): void {
    lease.roots?.delete(root)
    for (const cid of root.cids) {
      const awaited = this.#awaited.get(cid)
      if (awaited?.delete(root) && awaited.size === 0) this.#awaited.delete(cid)
    }
  }
}

/**
 * Whether an upload may have succeeded, and no pin has taken over here, as with `no-pin`. After a restart its outcome is
 * unknown, but one with a key always ends in a pin.
 */
const mayBeWanted = ({ roots, hasRemovedRoot = false, isRecovered, key }: Lease): boolean =>
  roots === undefined ? isRecovered && key === '' : roots.size > 0 || hasRemovedRoot

const isCommitted = ({ roots }: Lease): boolean => roots?.values().every(({ commit }) => commit === 'seen') === true
