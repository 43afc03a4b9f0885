import { type CidText, errorText, isClusterError, isOneOf, type ReplicaSource } from '@cluster/interface'
import { Deadline } from '@cluster/runtime'
import type { CID } from 'multiformats/cid'
import { type BlockDisk, type BlockFault, type CidBlock, inspect } from './block-disk.ts'
import { hasKnownHash, isDataOf } from './hashes.ts'

/** Stop fetching from the network after this long without a new block. */
const FETCH_TIMEOUT_MS = 30_000
/**
 * Replacement blocks are stored in batches of this size, because Kubo needs seconds for each write request, even if the
 * request has only one block.
 */
const BATCH_BYTES = 32 * 1024 * 1024
const BATCH_BLOCKS = 4_096

export interface RepairDeps {
  disk: BlockDisk
  /** The pin's CID, for error messages. */
  root: CidText
  copiesOf: ReplicaSource
  signal: AbortSignal
  onStoring(): void
  onRepaired(): void
  /** Called for each block that could not be repaired. `why` tells the operator what to do. */
  onFailed(why: string): void
}

type Replacement = CidBlock & BlockFault

/** Replaces one pin's missing and corrupt blocks. Never deletes: a block is only overwritten by a verified copy. */
export class Repair implements Disposable {
  readonly #deps: RepairDeps
  readonly #fetchDeadline: Deadline
  #batch: Replacement[] = []
  #batchBytes = 0
  #flushed: Promise<void> = Promise.resolve()
  #isStoring = false

  constructor(deps: RepairDeps) {
    this.#deps = deps
    this.#fetchDeadline = new Deadline(deps.disk.clock, FETCH_TIMEOUT_MS, {
      signal: deps.signal,
      expired: () => new Error('timed out fetching the block'),
    })
  }

  get isStoring(): boolean {
    return this.#isStoring
  }

  /** Call for each intact block, to reset the fetch timeout. */
  progressed(): void {
    this.#fetchDeadline.restart()
  }

  /**
   * Fetches an intact copy of a missing or corrupt block and returns its bytes, or undefined if no copy is found. The
   * copy is stored no later than the next `flush`.
   */
  async replace(fault: BlockFault, signal: AbortSignal): Promise<Uint8Array | undefined> {
    const { cid, isMissing } = fault
    const copy = await this.#copyOf(cid, signal)
    if (copy !== undefined) {
      this.#batch.push({ ...fault, data: copy })
      this.#batchBytes += copy.length
      if (this.#batchBytes >= BATCH_BYTES || this.#batch.length >= BATCH_BLOCKS) await this.flush()
      return copy
    }
    // Ask IPFS to fetch the block only if it is missing, since IPFS does not refetch a block that it already has. A
    // corrupt block is not deleted to force a fetch, because it is better than no block.
    const fetched = isMissing ? await this.#fetch(cid, signal) : undefined
    if (fetched !== undefined) this.#deps.onRepaired()
    else this.#deps.onFailed(`${fault.why}, and no peer has an intact copy. ${this.#noCopyAdvice(fault)}`)
    return fetched
  }

  /** Resolves once every copy returned by `replace` has been stored or reported as failed. */
  flush(): Promise<void> {
    this.#flushed = this.#flushed.then(() => this.#store())
    return this.#flushed
  }

  [Symbol.dispose](): void {
    this.#fetchDeadline.end()
  }

  async #copyOf(cid: CID, signal: AbortSignal): Promise<Uint8Array | undefined> {
    if (!hasKnownHash(cid)) return undefined
    for await (const copy of this.#deps.copiesOf(cid.toString(), { signal })) if (isDataOf(cid, copy)) return copy
    return undefined
  }

  async #fetch(cid: CID, signal: AbortSignal): Promise<Uint8Array | undefined> {
    const { disk } = this.#deps
    try {
      await disk.fetch(cid, this.#fetchDeadline.signal)
    } catch (err) {
      signal.throwIfAborted()
      if (isClusterError(err, 'IPFS_UNREACHABLE')) throw err
      return undefined
    }
    const found = await inspect(disk, cid, signal)
    return found instanceof Uint8Array ? found : undefined
  }

  async #store(): Promise<void> {
    const { disk, signal, onStoring, onRepaired, onFailed } = this.#deps
    const batch = this.#batch
    if (batch.length === 0) return
    this.#batch = []
    this.#batchBytes = 0
    this.#isStoring = true
    onStoring()
    try {
      const failure = await disk.replace(batch, signal)
      const failed = new Set(failure?.cids)
      for (const fault of batch) {
        if (!failed.has(fault.cid)) onRepaired()
        else onFailed(`${fault.why}, and ${failure?.why}. A peer has an intact copy: ${this.#manualFix(fault)}`)
      }
    } catch (err) {
      if (!isOneOf(err, ['IPFS_FAILED', 'IPFS_NO_SPACE', 'IPFS_READ_ONLY', 'DISK_FAILED'])) throw err
      const remedy = `Make sure that the IPFS disk is writable and has free space, then ${this.#recover}`
      for (const { why } of batch) onFailed(`${why}, and its copy could not be stored (${errorText(err)}). ${remedy}`)
    } finally {
      this.#isStoring = false
      this.#fetchDeadline.restart()
    }
  }

  #noCopyAdvice(fault: BlockFault): string {
    return fault.isMissing
      ? 'Bring back a peer that has one, or add the content again'
      : `Bring back a peer that has one. Alternatively, add the content again or let IPFS fetch it; for that, first ${this.#manualFix(fault)}`
  }

  #manualFix({ cid }: BlockFault): string {
    const removal = this.#deps.disk.howToRemove?.(cid)
    return removal === undefined ? this.#recover : `${removal}, then ${this.#recover}`
  }

  get #recover(): string {
    return `run \`ipfs-cluster-ctl recover ${this.#deps.root}\``
  }
}
