import { type AbortOptions, type BlockPutOptions, ClusterError, isClusterError } from '@cluster/interface'
import { Deadline, unlessAborted } from '@cluster/runtime'
import type { CID } from 'multiformats/cid'
import { dagImport, multipartOf } from './dag-import.ts'
import { carOf, type HeldRoots, holdersOf } from './hold.ts'
import type { KuboRpc } from './rpc.ts'

/** A group with this many uploads or bytes is sent without waiting. */
const GROUP_MAX = 64
const GROUP_BYTES = 2 * 1024 * 1024
/** A group waits at most this long for the request before it. */
const WAIT_MS = 1_000
/** After this time, a group's request is cancelled in case one of its uploads has made Kubo hang. */
const GROUP_TIMEOUT_MS = 10_000

type OnHold = NonNullable<BlockPutOptions['onHold']>

/** An upload whose blocks are all in memory. */
export interface SmallUpload {
  /** One CAR section for each block. */
  readonly sections: readonly Uint8Array[]
  /** The blocks to protect from garbage collection, with their descendants. */
  readonly roots: readonly CID[]
}

interface Group {
  /** The uploads whose callers are still waiting. */
  readonly uploads: Set<SmallUpload>
  bytes: number
  /** Resolves to false if each upload has to be sent on its own. */
  readonly isStored: PromiseWithResolvers<boolean>
  /** Aborted when all callers have left. */
  readonly abandoned: AbortController
}

/**
 * Group commit for small uploads. A temporary pin costs Kubo eight synced writes and a block, more than the upload
 * itself. So the uploads that arrive during one `dag/import` share the next one, and its temporary pin. An upload that
 * finds no request running is sent at once.
 */
export class SmallImports {
  readonly #rpc: KuboRpc
  readonly #held: HeldRoots
  readonly #onHold: OnHold
  /** The group that was sent last, until it has ended or taken `WAIT_MS`. */
  #running: Group | undefined
  #next: Group | undefined

  constructor(rpc: KuboRpc, held: HeldRoots, onHold: OnHold) {
    this.#rpc = rpc
    this.#held = held
    this.#onHold = onHold
  }

  /** Stores the blocks. Neither an error nor the cancellation of one upload fails another. */
  async put(upload: SmallUpload, { signal }: AbortOptions): Promise<void> {
    signal?.throwIfAborted()
    this.#next ??= { uploads: new Set(), bytes: 0, isStored: Promise.withResolvers(), abandoned: new AbortController() }
    const group = this.#next
    group.uploads.add(upload)
    for (const { length } of upload.sections) group.bytes += length
    if (this.#running === undefined || group.uploads.size >= GROUP_MAX || group.bytes >= GROUP_BYTES) this.#sendNext()
    try {
      if (await unlessAborted(group.isStored.promise, signal)) return
    } catch (err) {
      group.uploads.delete(upload)
      if (group.uploads.size === 0) this.#abandon(group)
      throw err
    }
    using deadline = new Deadline(this.#rpc.clock, 0, { signal })
    await this.#import([upload], deadline)
  }

  #abandon(group: Group): void {
    if (this.#next === group) this.#next = undefined
    group.abandoned.abort()
  }

  #sendNext(): void {
    const group = this.#next
    this.#running = group
    this.#next = undefined
    if (group === undefined) return
    const giveWay = () => {
      timer.cancel()
      if (this.#running === group) this.#sendNext()
    }
    const timer = this.#rpc.clock.schedule(WAIT_MS, giveWay)
    const { resolve, reject } = group.isStored
    this.#send(group).finally(giveWay).then(resolve, reject)
  }

  async #send({ uploads, abandoned }: Group): Promise<boolean> {
    const isShared = uploads.size > 1
    using deadline = this.#rpc.deadline('dag/import', isShared ? GROUP_TIMEOUT_MS : 0, abandoned.signal)
    try {
      await this.#import([...uploads], deadline)
      return true
    } catch (err) {
      // Kubo stops at the first block that it rejects, and only its message says which one that was.
      if (isShared && !isClusterError(err, 'IPFS_UNREACHABLE')) return false
      throw err
    }
  }

  async #import(uploads: readonly SmallUpload[], deadline: Deadline): Promise<void> {
    const holders = await holdersOf(uploads.flatMap(({ roots }) => roots))
    const sections = uploads.flatMap((upload) => upload.sections)
    const request = Promise.withResolvers<void>()
    try {
      if (holders.length > 0) await this.#onHold(holders, request.promise)
      const body = multipartOf([carOf(holders), ...sections])
      const why = await dagImport(this.#rpc, body, () => holders.length + sections.length, deadline)
      if (why === undefined) this.#held.add(holders)
      // Content that Kubo cannot pin must not cost the other uploads their protection.
      else if (uploads.length > 1) throw new ClusterError('IPFS_FAILED', { why })
    } finally {
      request.resolve()
    }
  }
}
