import { hasherNamed } from '@cluster/importer'
import {
  type AbortOptions,
  type Block,
  type CidText,
  type Clock,
  ClusterError,
  type IpfsConnector,
  isClusterError,
  type Logger,
  type Startable,
} from '@cluster/interface'
import { Deadline, Loop, unlessAborted } from '@cluster/runtime'
import * as dagCbor from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import * as z from 'zod'
import type { BeginUpload } from '../rpc/uploads.ts'
import type { Ledger } from '../tracker/ledger.ts'
import type { TemporaryPins } from './temporary-pins.ts'

/** How long the blocks of an interrupted upload are kept. */
export const LEASE_MS = 24 * 3_600_000
/** An upload that has not called for this long is taken for interrupted, where something else needs its space. */
const IDLE_MS = 60_000
const SWEEP_INTERVAL_MS = 600_000
/** Beyond this number, the oldest idle upload loses its lease. */
const LEASES_MAX = 10_000
/** Number of nodes that are unpinned at a time. */
const REMOVAL_CHUNK = 100
/** A collection goes on after this long, since IPFS may need the space that it frees in order to unpin. */
const REMOVAL_WAIT_MS = 10_000

const leaseNode = z.object({
  'ipfs-cluster-upload': z.string(),
  key: z.string(),
  expires: z.number(),
  bytes: z.number(),
  bytesMax: z.number(),
})
const sha256 = hasherNamed('sha2-256')

type Terms = Pick<BeginUpload, 'upload' | 'key' | 'bytesMax'>

interface Lease extends Terms {
  bytes: number
  /** Set once a batch is stored. `bytes` also counts those that have failed. */
  hasBlocks?: true
  readonly nodes: Set<CidText>
  /** The calls that may still be pinning a node. An unpin must not overtake them. */
  readonly calls: Set<Promise<unknown>>
  /** Roots that need no node, since IPFS had already pinned them. */
  readonly pinnedRoots: CidText[]
  /** In monotonic milliseconds. Negative infinity for the lease of an upload before this start, which cannot go on. */
  readonly begunAt: number
  usedAt: number
  /** In wall-clock milliseconds, since it outlasts a restart. */
  expiresAt: number
}

export interface UploadLeasesDeps {
  readonly ipfs: Pick<IpfsConnector, 'blockGet'>
  readonly ledger: Pick<Ledger, 'set'>
  readonly temporaryPins: Pick<TemporaryPins, 'leaveTo' | 'whenSettled' | 'remove'>
  readonly clock: Clock
  readonly logger: Logger
}

/**
 * Protects the blocks of large uploads from garbage collection, Kubo's own too. The lease of an upload is a set of
 * pinned DAG nodes that link to its blocks. They are recorded as temporary pins, and each says whose it is and when it
 * expires, so a lease outlasts a restart. A lease ends as a whole: while an upload has it, all its blocks are there.
 */
export class UploadLeases implements Startable {
  readonly #deps: UploadLeasesDeps
  readonly #leases = new Map<string, Lease>()
  /** The leases that have ended, until their nodes are unpinned. */
  readonly #ended = new Set<Lease>()
  /** The unpins in progress. These promises never reject. */
  readonly #removals = new Set<Promise<void>>()
  readonly #sweeps: Loop
  #nodeCount = 0

  constructor(deps: UploadLeasesDeps) {
    this.#deps = deps
    deps.temporaryPins.leaveTo((cid, options) => this.#recover(cid, options))
    const run = async () => void this.#endExpired()
    this.#sweeps = new Loop({ name: 'ending expired uploads', intervalMs: SWEEP_INTERVAL_MS, ...deps, run })
  }

  start(): Promise<void> {
    return this.#sweeps.start()
  }

  stop(): Promise<void> {
    return this.#sweeps.stop()
  }

  /** Whether an upload may be about to commit its pin. */
  get isInUse(): boolean {
    return this.#leases.values().some((lease) => !this.#isIdle(lease))
  }

  begin(terms: Terms): void {
    if (this.#leases.has(terms.upload)) return
    this.#endOverQuota()
    const oldest = this.#leases.size < LEASES_MAX ? undefined : this.#leases.values().find((old) => this.#isIdle(old))
    if (oldest !== undefined) this.#end(oldest)
    this.#touch(this.#create(terms, this.#deps.clock.monotonic()))
  }

  /** Adds a node with these links to the lease of an upload. `pin` stores and pins the node. */
  async extend<T>(
    upload: string,
    { links, bytes }: { readonly links: readonly CID[]; readonly bytes: number },
    pin: (node: Block) => Promise<T>,
  ): Promise<T> {
    const lease = this.#running(upload)
    const { key, bytesMax, expiresAt: expires } = lease
    lease.bytes += bytes
    // The number keeps a retry from sharing its node with an attempt that IPFS may still be working on.
    const data = dagCbor.encode({
      'ipfs-cluster-upload': upload,
      key,
      expires,
      bytes,
      bytesMax,
      number: this.#nodeCount++,
      links,
    })
    const cid = CID.createV1(dagCbor.code, sha256.digest(data)).toString()
    lease.nodes.add(cid)
    const call = this.#deps.ledger.set(cid, { state: 'temporary' }).then(() => pin({ cid, data }))
    lease.calls.add(call)
    try {
      const result = await call
      lease.hasBlocks = true
      return result
    } finally {
      lease.calls.delete(call)
      this.#touch(lease)
    }
  }

  /** Whether a running upload has stored a batch. */
  hasBlocks(upload: string): boolean {
    return this.#leases.get(upload)?.hasBlocks === true
  }

  /** Records that an upload relies on the pin that IPFS already has for a root. */
  relyOn(upload: string, root: CidText): void {
    this.#running(upload).pinnedRoots.push(root)
  }

  /**
   * Ends the lease of an upload once this peer has pinned `roots`, together with those of its earlier attempts. Without
   * roots, only this lease ends, at once. Returns the roots of `relyOn`, or undefined if the lease had already ended.
   */
  end(upload: string, roots: readonly CidText[]): readonly CidText[] | undefined {
    const lease = this.#leases.get(upload)
    if (lease === undefined) return undefined
    const isEarlier = ({ key, calls, usedAt }: Lease) =>
      key !== '' && key === lease.key && calls.size === 0 && usedAt <= lease.begunAt
    this.#end(lease, roots)
    if (roots.length > 0) for (const other of this.#leases.values()) if (isEarlier(other)) this.#end(other, roots)
    return lease.pinnedRoots
  }

  /**
   * Waits until IPFS has unpinned what no lease needs. `endsIdle` first gives up all interrupted uploads. Call this once
   * the local content of the pinset is pinned.
   */
  async prepareCollection({ endsIdle, signal }: { readonly endsIdle: boolean } & AbortOptions): Promise<void> {
    this.#endExpired()
    for (const lease of this.#leases.values()) {
      const cannotGoOn = lease.key === '' && !Number.isFinite(lease.begunAt)
      if (cannotGoOn || (endsIdle && this.#isIdle(lease))) this.#end(lease)
    }
    using wait = new Deadline(this.#deps.clock, REMOVAL_WAIT_MS, { signal })
    await unlessAborted(Promise.all(this.#removals), wait.signal).catch(() => signal?.throwIfAborted())
  }

  #create({ upload, key, bytesMax }: Terms, begunAt: number): Lease {
    const times = { begunAt, usedAt: begunAt, expiresAt: 0 }
    const lease: Lease = {
      upload,
      key,
      bytesMax,
      bytes: 0,
      nodes: new Set(),
      calls: new Set(),
      pinnedRoots: [],
      ...times,
    }
    this.#leases.set(upload, lease)
    return lease
  }

  #running(upload: string): Lease {
    const lease = this.#leases.get(upload)
    if (lease === undefined || !Number.isFinite(lease.begunAt)) {
      const why = 'the peer has restarted or collected garbage during the upload. Run the command again'
      throw new ClusterError('IPFS_FAILED', { why })
    }
    this.#touch(lease)
    return lease
  }

  #touch(lease: Lease): void {
    lease.usedAt = this.#deps.clock.monotonic()
    lease.expiresAt = Math.round(this.#deps.clock.now()) + LEASE_MS
  }

  #isIdle({ calls, usedAt }: Lease): boolean {
    return calls.size === 0 && usedAt + IDLE_MS <= this.#deps.clock.monotonic()
  }

  /** A later attempt at an upload renews the leases of the earlier ones, since it does not send their blocks again. */
  #endExpired(): void {
    const now = this.#deps.clock.now()
    const isValid = (lease: Lease) => lease.expiresAt > now || !this.#isIdle(lease)
    const renewed = new Set(this.#leases.values().flatMap((lease) => (lease.key && isValid(lease) ? [lease.key] : [])))
    for (const lease of this.#leases.values()) if (!isValid(lease) && !renewed.has(lease.key)) this.#end(lease)
    this.#endOverQuota()
  }

  /** Keeps the newest interrupted uploads of each account, as far as they fit into what was left of its quota. */
  #endOverQuota(): void {
    const used = new Map<string, number>()
    const limited = this.#leases.values().filter(({ bytesMax }) => bytesMax < Number.MAX_SAFE_INTEGER)
    for (const lease of [...limited].sort((a, b) => b.expiresAt - a.expiresAt)) {
      const [account = ''] = lease.key.split('/')
      const bytes = (used.get(account) ?? 0) + lease.bytes
      if (bytes > lease.bytesMax && this.#isIdle(lease)) this.#end(lease)
      else used.set(account, bytes)
    }
  }

  #end(lease: Lease, roots: readonly CidText[] = []): void {
    this.#leases.delete(lease.upload)
    if (lease.nodes.size === 0) return
    this.#ended.add(lease)
    const remove = () => {
      const removal = this.#remove(lease).finally(() => this.#removals.delete(removal))
      this.#removals.add(removal)
    }
    if (roots.length === 0) remove()
    else void this.#deps.temporaryPins.whenSettled(roots).then(remove)
  }

  async #remove(lease: Lease): Promise<void> {
    await Promise.allSettled(lease.calls)
    const nodes = [...lease.nodes]
    for (let at = 0; at < nodes.length; at += REMOVAL_CHUNK)
      await Promise.all(nodes.slice(at, at + REMOVAL_CHUNK).map((cid) => this.#deps.temporaryPins.remove(cid)))
    this.#ended.delete(lease)
  }

  /** Returns whether a temporary pin that the ledger had after the start is a node of a lease, and takes it over. */
  async #recover(cid: CidText, options: AbortOptions): Promise<boolean> {
    const has = ({ nodes }: Lease) => nodes.has(cid)
    if (this.#leases.values().some(has) || this.#ended.values().some(has)) return true
    const data = await this.#deps.ipfs.blockGet(cid, { ...options, isOffline: true }).catch((err: unknown) => {
      if (!isClusterError(err, 'CONTENT_NOT_HERE')) throw err
    })
    const { data: node } = leaseNode.safeParse(data && dagCbor.decode(data))
    if (node === undefined) return false
    const upload = node['ipfs-cluster-upload']
    const lease = this.#leases.get(upload) ?? this.#create({ ...node, upload }, Number.NEGATIVE_INFINITY)
    lease.nodes.add(cid)
    lease.bytes += node.bytes
    lease.expiresAt = Math.max(lease.expiresAt, node.expires)
    return true
  }
}
