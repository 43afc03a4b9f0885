import {
  type AbortOptions,
  type CidText,
  type Clock,
  ClusterError,
  errorText,
  IpfsPinStatus,
  type Logger,
} from '@cluster/interface'
import { type Level, LevelBatch } from '@cluster/pinset'
import { flushDriveCache } from '@cluster/runtime/files'
import * as z from 'zod'
import type { IpfsPort } from '../../common/ipfs/index.ts'

/** Sorts before every CID. */
const META_KEY = Buffer.from('!')
const CHUNK = 500
/** A collection walks all pins, so removals wait for each other, and share this many collections per grace period. */
const COLLECTIONS_PER_PERIOD = 8
const CHECK_MS = { min: 500, max: 60_000 }

/** All times are the peer's running time, in milliseconds. */
const Meta = z.object({
  now: z.number(),
  /** Any block may have been unpinned until this time, without an entry. */
  unknownAt: z.number().optional(),
  /** When a failed upload first left blocks, which nothing has to spare. */
  leftoversAt: z.number().optional(),
})

type Entry = { readonly cid: CidText; readonly at: number }

export interface TrashStore {
  /** A corrupt store is replaced with an empty one, and `onLoss` is called with the reason. Throws DISK_FAILED. */
  open(onLoss: (why: string) => void): Promise<Level>
  /** Called when a peer starts without `auto_gc`, since the store would lack what is unpinned from then on. */
  destroy(): Promise<void>
}

export interface TrashDeps {
  readonly store: Pick<TrashStore, 'open'>
  readonly gracePeriodMs: number
  readonly ipfs: Pick<IpfsPort, 'repoStat' | 'pinLsCid' | 'blockSizes'>
  readonly clock: Pick<Clock, 'monotonic'>
  readonly logger: Logger
}

/**
 * The roots that this peer has stopped protecting, which automatic collections spare for the grace period
 * (docs/internals/content.md#automatic-collection).
 *
 * Invariant: a root is on disk here before its pin or lease is removed. Its age is the time that this peer has run
 * since, so neither the history, nor downtime, nor the system clock can shorten the period.
 */
export class Trash {
  readonly #deps: TrashDeps
  readonly #unwritten = new Map<CidText, Entry>()
  #level: Level | undefined
  #marks: Omit<z.infer<typeof Meta>, 'now'> = {}
  /** The running time minus the monotonic time. */
  #offset = 0
  /** No entry is older. */
  #oldest = Infinity
  #turns: Promise<unknown> = Promise.resolve()
  #isStopped = false

  private constructor(deps: TrashDeps) {
    this.#deps = deps
  }

  /** Call this before anything is stored or unpinned. Throws DISK_FAILED. */
  static async open(deps: TrashDeps): Promise<Trash> {
    const trash = new Trash(deps)
    await trash.#inTurn((level) => trash.#load(level))
    return trash
  }

  async #load(level: Level): Promise<void> {
    const { ipfs, clock } = this.#deps
    const stored = metaOf(await level.get(META_KEY))
    // A repository of unknown size counts as used, which only delays the first automatic collection.
    const isEmpty = async () => (await ipfs.repoStat().catch(() => undefined))?.repoSize === 0n
    const { now, ...marks } = stored ?? { now: 0, unknownAt: (await isEmpty()) ? undefined : 0 }
    this.#offset = now - clock.monotonic()
    this.#marks = marks
    if (stored === undefined) await level.clear().then(() => this.#write(level))
    for await (const chunk of entriesOf(level)) for (const { at } of chunk) this.#oldest = Math.min(this.#oldest, at)
  }

  async stop(): Promise<void> {
    if (this.#isStopped) return
    await this.#saveTime()
    this.#isStopped = true
    await this.#turns
    await this.#level?.close()
  }

  /** Starts the grace period of everything below a root. Await `whenSaved` before its protection ends. */
  add(cid: CidText): void {
    const at = this.#now
    this.#unwritten.set(cid, { cid, at })
    this.#oldest = Math.min(this.#oldest, at)
  }

  /** Concurrent calls share a write. Throws DISK_FAILED. */
  async whenSaved(cid: CidText): Promise<void> {
    if (this.#unwritten.has(cid)) await this.#inTurn(async (level) => this.#unwritten.has(cid) && this.#write(level))
  }

  /** Call this when a failed upload has left blocks. */
  addLeftovers(): void {
    this.#marks.leftoversAt ??= this.#now
  }

  /** Whether `ipfs gc` may free something that automatic collections spare. */
  get sparesContent(): boolean {
    return this.#oldest < Infinity || this.#marks.unknownAt !== undefined
  }

  /** How often to call `isDue`. A crash loses the running time since the last call. */
  get checkIntervalMs(): number {
    const { gracePeriodMs } = this.#deps
    return Math.min(Math.max(gracePeriodMs / COLLECTIONS_PER_PERIOD || Infinity, CHECK_MS.min), CHECK_MS.max)
  }

  /** Whether a collection is likely to free something. Reads no blocks. */
  async isDue(options: AbortOptions): Promise<boolean> {
    const { ipfs, gracePeriodMs } = this.#deps
    await this.#saveTime()
    const { unknownAt, leftoversAt = Infinity } = this.#marks
    const cutoff = this.#now - gracePeriodMs
    if (unknownAt !== undefined) return unknownAt <= cutoff
    const overdue = cutoff - gracePeriodMs / COLLECTIONS_PER_PERIOD
    const isPinnedAgain = async ({ cid, at }: Entry) =>
      at <= overdue && (await ipfs.pinLsCid({ cid, maxDepth: -1 }, options)) === IpfsPinStatus.recursive
    if (this.#oldest <= overdue) await this.#drop(isPinnedAgain, options)
    return Math.min(this.#oldest, leftoversAt) <= overdue
  }

  /**
   * Call this before a collection, and `end` once that has succeeded. Throws GC_MUST_WAIT for an automatic collection
   * that would have to spare every block.
   */
  beginCollection({ isAutomatic, ...options }: { readonly isAutomatic: boolean } & AbortOptions) {
    const { ipfs, gracePeriodMs, logger } = this.#deps
    const cutoff = this.#now - gracePeriodMs
    const { unknownAt } = this.#marks
    if (isAutomatic) this.#assertKnownAfter(cutoff)
    // A root that is still stored may have been unpinned during the collection, and then keeps its grace period.
    const isOver = async ({ cid, at }: Entry) =>
      at <= cutoff || (!isAutomatic && (await ipfs.blockSizes([cid], options)).includes(undefined))
    const end = async () => {
      this.#marks = this.#marks.unknownAt === unknownAt ? {} : this.#marks
      await this.#drop(isOver, options).catch((err: unknown) => logger.warn('cannot update the trash', { err }))
    }
    return { spare: isAutomatic ? () => this.#rootsAfter(cutoff) : undefined, end }
  }

  get #now(): number {
    return this.#deps.clock.monotonic() + this.#offset
  }

  #assertKnownAfter(cutoff: number): void {
    if ((this.#marks.unknownAt ?? cutoff) <= cutoff) return
    const why =
      'this peer does not know when its unpinned blocks were removed, and keeps them for removal_grace_period. `ipfs-cluster-ctl ipfs gc` deletes them now'
    throw new ClusterError('GC_MUST_WAIT', { why })
  }

  /** Writes nothing, since the disk may be full. */
  async *#rootsAfter(cutoff: number): AsyncGenerator<CidText> {
    yield* [...this.#unwritten.keys()]
    const level = await this.#inTurn(async (opened) => opened)
    this.#assertKnownAfter(cutoff)
    for await (const chunk of entriesOf(level)) for (const { cid, at } of chunk) if (at > cutoff) yield cid
  }

  /** Takes one turn, so that it deletes no entry that has been renewed since it was read. */
  #drop(matches: (entry: Entry) => Promise<boolean>, { signal }: AbortOptions): Promise<void> {
    return this.#inTurn(async (level) => {
      let oldest = Infinity
      await this.#write(level)
      for await (const chunk of entriesOf(level)) {
        signal?.throwIfAborted()
        const found = await Promise.all(chunk.map(matches))
        const dropped = chunk.filter((_, i) => found[i])
        await level.batch(dropped.map(({ cid }) => ({ type: 'del', key: Buffer.from(cid) })))
        for (const [i, { at }] of chunk.entries()) if (!found[i]) oldest = Math.min(oldest, at)
      }
      this.#oldest = this.#unwritten.values().reduce((min, { at }) => Math.min(min, at), oldest)
    })
  }

  /** A failure only makes the grace periods longer. */
  async #saveTime(): Promise<void> {
    if (!this.sparesContent && this.#marks.leftoversAt === undefined) return
    await this.#inTurn((level) => this.#write(level)).catch((err: unknown) =>
      this.#deps.logger.debug('cannot save the age of the trash', { err }),
    )
  }

  async #write(level: Level): Promise<void> {
    const entries = [...this.#unwritten.values()]
    const options = { sync: true }
    try {
      const batch = new LevelBatch(level)
      for (const { cid, at } of entries) batch.put(Buffer.from(cid), Buffer.from(String(at)))
      await batch.put(META_KEY, Buffer.from(JSON.stringify({ now: this.#now, ...this.#marks }))).write(options)
      await flushDriveCache(level)
    } catch (cause) {
      throw new ClusterError('DISK_FAILED', { file: 'the trash', why: errorText(cause) }, { cause })
    }
    for (const entry of entries) if (this.#unwritten.get(entry.cid) === entry) this.#unwritten.delete(entry.cid)
  }

  /** The store is reopened after a failure, because a torn write would make later writes unreadable. */
  #inTurn<T>(work: (level: Level) => Promise<T>): Promise<T> {
    if (this.#isStopped) return Promise.reject(new ClusterError('STOPPED', {}))
    const onLoss = (why: string) => {
      this.#marks.unknownAt = this.#now
      this.#deps.logger.warn('the trash is corrupt: automatic garbage collection waits for a grace period', { why })
    }
    const result = this.#turns.then(async () => {
      const level = this.#level ?? (await this.#deps.store.open(onLoss))
      this.#level = level
      try {
        return await work(level)
      } catch (err) {
        this.#level = undefined
        await level.close()
        throw err
      }
    })
    this.#turns = result.catch(() => undefined)
    return result
  }
}

const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString()

/** Returns undefined if the record is missing or malformed. */
function metaOf(record: Uint8Array | undefined): z.infer<typeof Meta> | undefined {
  try {
    return record && Meta.parse(JSON.parse(textOf(record)))
  } catch {
    return undefined
  }
}

async function* entriesOf(level: Level): AsyncGenerator<readonly Entry[]> {
  await using iterator = level.iterator({ gt: META_KEY })
  for (let chunk = await iterator.nextv(CHUNK); chunk.length > 0; chunk = await iterator.nextv(CHUNK)) {
    // An entry whose time is unreadable stays until `ipfs gc` has deleted its root.
    yield chunk.map(([key, value]) => ({ cid: textOf(key), at: timeOf(Number(textOf(value))) }))
  }
}

const timeOf = (at: number): number => (Number.isNaN(at) ? Number.MAX_VALUE : at)
