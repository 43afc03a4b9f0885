import { type CidText, errorText, isClusterError, type ReplicaSource } from '@cluster/interface'
import { Deadline } from '@cluster/runtime'
import type { CID } from 'multiformats/cid'
import { type BlockDisk, type BlockFault, type CidBlock, inspect } from './block-disk.ts'
import { hasKnownHash, isDataOf } from './hashes.ts'

/** Milliseconds without a new block after which the network is not asked any more. */
const FETCH_LIMIT_MS = 30_000
/** Copies are stored in batches of this size, because a write costs Kubo seconds however few blocks it has. */
const BATCH_BYTES = 32 * 1024 * 1024
const BATCH_BLOCKS = 4_096

export interface RepairDeps {
  disk: BlockDisk
  /** The pin, for messages. */
  root: CidText
  copiesOf: ReplicaSource
  signal: AbortSignal
  onStoring(): void
  onRepaired(): void
  /** A block stays bad. `why` says what the operator can do. */
  onFailed(why: string): void
}

type Replacement = CidBlock & BlockFault

/** Replaces the missing and damaged blocks of one pin. It removes nothing: a block is only overwritten by a verified copy. */
export class Repair implements Disposable {
  readonly #deps: RepairDeps
  readonly #patience: Deadline
  #batch: Replacement[] = []
  #batchBytes = 0
  #flushed: Promise<void> = Promise.resolve()
  #isStoring = false

  constructor(deps: RepairDeps) {
    this.#deps = deps
    this.#patience = new Deadline(deps.disk.clock, FETCH_LIMIT_MS, {
      signal: deps.signal,
      expired: () => new Error('nobody has it'),
    })
  }

  get isStoring(): boolean {
    return this.#isStoring
  }

  /** Call this for each intact block: it extends the time in which the network is asked. */
  progressed(): void {
    this.#patience.restart()
  }

  /** Returns the intact bytes, which are stored by the next `flush` at the latest. Undefined if nobody has them. */
  async replace(fault: BlockFault, signal: AbortSignal): Promise<Uint8Array | undefined> {
    const { cid, isMissing } = fault
    const copy = await this.#copyOf(cid, signal)
    if (copy !== undefined) {
      this.#batch.push({ ...fault, data: copy })
      this.#batchBytes += copy.length
      if (this.#batchBytes >= BATCH_BYTES || this.#batch.length >= BATCH_BLOCKS) await this.flush()
      return copy
    }
    // IPFS does not fetch a block that it has, and one wrong bit is better than no block at all.
    const fetched = isMissing ? await this.#fetch(cid, signal) : undefined
    if (fetched !== undefined) this.#deps.onRepaired()
    else this.#deps.onFailed(`${fault.why}, and no peer has an intact copy. ${this.#withoutCopy(fault)}`)
    return fetched
  }

  /** Resolves when all copies that `replace` has returned are stored, or reported as failed. */
  flush(): Promise<void> {
    this.#flushed = this.#flushed.then(() => this.#store())
    return this.#flushed
  }

  [Symbol.dispose](): void {
    this.#patience.end()
  }

  async #copyOf(cid: CID, signal: AbortSignal): Promise<Uint8Array | undefined> {
    if (!hasKnownHash(cid)) return undefined
    for await (const copy of this.#deps.copiesOf(cid.toString(), { signal })) if (isDataOf(cid, copy)) return copy
    return undefined
  }

  async #fetch(cid: CID, signal: AbortSignal): Promise<Uint8Array | undefined> {
    const { disk } = this.#deps
    try {
      await disk.fetch(cid, this.#patience.signal)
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
      const refusal = await disk.replace(batch, signal)
      const refused = new Set(refusal?.cids)
      for (const fault of batch) {
        if (!refused.has(fault.cid)) onRepaired()
        else onFailed(`${fault.why}, and ${refusal?.why}. A peer has an intact copy: ${this.#byHand(fault)}`)
      }
    } catch (err) {
      if (!isClusterError(err, 'IPFS_FAILED') && !isClusterError(err, 'DISK_FAILED')) throw err
      const remedy = `Make sure that the disk of IPFS is writable and has room, then ${this.#recover}`
      for (const { why } of batch) onFailed(`${why}, and its copy could not be stored (${errorText(err)}). ${remedy}`)
    } finally {
      this.#isStoring = false
      this.#patience.restart()
    }
  }

  #withoutCopy(fault: BlockFault): string {
    return fault.isMissing
      ? 'Bring back a peer that has one, or add the content again'
      : `Bring back a peer that has one. If you can add the content again, or IPFS can fetch it, first ${this.#byHand(fault)}`
  }

  #byHand({ cid }: BlockFault): string {
    const removal = this.#deps.disk.howToRemove?.(cid)
    return removal === undefined ? this.#recover : `${removal}, then ${this.#recover}`
  }

  get #recover(): string {
    return `run \`ipfs-cluster-ctl recover ${this.#deps.root}\``
  }
}
