import { hash, randomUUID } from 'node:crypto'
import {
  type AddSource,
  type Block,
  type BlockRef,
  type CidText,
  type Clock,
  errorText,
  isClusterError,
  isObject,
} from '@cluster/interface'
import { CID_CHARACTERS_MAX, MISSING_BLOCKS_MAX } from '@cluster/interface/api'
import { systemClock, within } from '@cluster/runtime'
import { cidFromBytes } from '@cluster/runtime/forms'
import { lru } from '@cluster/runtime/lru'
import { UPLOAD_SAMPLE } from '../contract/content-types.ts'
import { encodeParts, type SentPart } from '../contract/upload-frames.ts'
import { BlockBuffers } from './block-buffers.ts'
import { type DagBuilder, dagBuilderFor } from './dag-builder.ts'
import { NewContent } from './new-content.ts'
import type { Upload } from './plain-upload.ts'
import { type Batch, UploadBatches, weightOf } from './upload-batches.ts'

/** The longest that built blocks, or the news that the source is alive, wait for a batch to fill. */
const WAIT_MS = 1_000
/** The first batch decides the upload's key, which should not depend on the speed of the disk. */
const FIRST_WAIT_MS = 2_000
const ANSWER_MS = 30_000
/** After this many questions in a row without an answer, all further blocks are sent. */
const UNANSWERED_MAX = 3
/** Progress is reported after this many bytes have been sent. */
const WRITE_BYTES = 256 * 1024

const ALIVE: SentPart = { type: 'skipped', bytes: 0 }

export type AskMissing = (blocks: readonly BlockRef[], signal: AbortSignal) => Promise<readonly CidText[]>

export interface StartedUpload {
  /** The body for `POST /add/blocks`. It throws the error of a source. */
  readonly body: AsyncIterable<Uint8Array>
  /** The value of the header `UPLOAD_SAMPLE`. */
  readonly sample: string
  /** The name of the last output so far, which for a CAR file is the name of that file. */
  carName(): string
  /** Stops reading the sources. */
  stop(): void
}

/** The last part of the body, or the error that takes its place. */
type End = { readonly part: SentPart } | { readonly failure: unknown }

interface Answered extends Batch<End> {
  /** The blocks of the batch that the cluster has. */
  readonly present: Set<CidText>
}

const blocksOf = ({ parts }: Batch<End>): readonly Block[] => parts.filter((part) => part.type === 'block')

function sampleOf(batch: Batch<End>): string {
  const blocks = blocksOf(batch).filter(({ cid }) => cid.length <= CID_CHARACTERS_MAX)
  const step = Math.ceil(blocks.length / UPLOAD_SAMPLE.blocksMax)
  return blocks.flatMap(({ cid, data }, i) => (i % step === 0 ? `${cid}:${data.length}` : [])).join()
}

/**
 * Three things happen at once, each to one batch: the first is sent, the peer is asked about the second, and the third is
 * built.
 */
class UploadBody {
  readonly #upload: Upload
  readonly #ask: AskMissing
  readonly #clock: Clock
  readonly #batches: UploadBatches<End>
  readonly #newContent: NewContent
  /** The blocks of earlier batches, which need no second question. A sparse file has the same ones in every batch. */
  readonly #recent = lru<true>(MISSING_BLOCKS_MAX)
  readonly #buffers = new BlockBuffers()
  /** Has room for one write of small blocks. */
  readonly #scratch = Buffer.allocUnsafeSlow(2 * WRITE_BYTES)
  readonly #stopped = new AbortController()
  #progress = { sentBytes: 0, skippedBytes: 0, queuedBytes: 0 }
  #unanswered = 0
  #isAsking = false
  /** Whether the source has delivered anything since the last batch. */
  #hasRead = false
  #lastBuilt: Block | undefined
  #lastSent: CidText | undefined
  lastName = ''

  constructor(upload: Upload, ask: AskMissing, clock: Clock) {
    this.#upload = upload
    this.#ask = ask
    this.#clock = clock
    this.#batches = new UploadBatches(clock)
    this.#newContent = new NewContent(clock)
  }

  /** Resolves with the body when the first batch is built, so that the peer does not wait for it. */
  async start(build: DagBuilder): Promise<Pick<StartedUpload, 'body' | 'sample'>> {
    const { signal } = this.#upload
    signal?.addEventListener('abort', () => this.stop(), { signal: this.#stopped.signal })
    if (signal?.aborted) this.stop()
    else void this.#build(build)
    const first = await this.#batches.take(FIRST_WAIT_MS)
    return { body: this.#chunks(first), sample: sampleOf(first) }
  }

  stop(): void {
    this.#stopped.abort()
    // Not a failure, which would hide the request's own error. The peer refuses a body that ends like this.
    this.#batches.end({ part: ALIVE })
  }

  async #build(build: DagBuilder): Promise<void> {
    const batches = this.#batches
    try {
      const roots = await build(this.#sources(), {
        allocate: this.#buffers.allocate,
        link: ({ size }) => this.#count({ built: size, skipped: size }),
        put: (cid, data) => {
          this.#lastBuilt = { cid: cidFromBytes(cid.bytes), data }
          this.#count({ built: data.length })
          return batches.add({ type: 'block', ...this.#lastBuilt })
        },
        emit: (output) => {
          this.lastName = output.name
          return batches.add({ type: 'output', output })
        },
      })
      batches.end({ part: { type: 'end', roots } })
    } catch (failure) {
      // The peer reports invalid input, so that the caller gets the same items and error as from a plain upload.
      const isInvalid = isClusterError(failure, 'BAD_REQUEST')
      batches.end(isInvalid ? { part: { type: 'invalid', why: errorText(failure) } } : { failure })
    }
  }

  async *#sources(): AsyncIterable<AddSource> {
    for await (const source of this.#watched(this.#upload.sources))
      yield source.type === 'file' ? { ...source, content: this.#watched(source.content) } : source
  }

  async *#watched<T>(items: AsyncIterable<T> | Iterable<T>): AsyncIterable<T> {
    try {
      for await (const item of items) {
        this.#stopped.signal.throwIfAborted()
        this.#hasRead = true
        yield item
      }
    } catch (failure) {
      // The importer might report this as a corrupt CAR file.
      this.#batches.end({ failure })
      throw failure
    }
  }

  async *#chunks(first: Batch<End>): AsyncIterable<Uint8Array> {
    const cids = blocksOf(first).map(({ cid }) => cid)
    // Uploads whose sources are slow to start must not share a key.
    yield* encodeParts([{ type: 'start', key: cids.length === 0 ? randomUUID() : hash('sha256', cids.join()) }])
    let next = this.#answered(first)
    for (;;) {
      // The peer drops an account's upload that is silent. Only a silent source may cause that, not a slow answer.
      while (await this.#isLate(next)) if (this.#isAsking) yield* encodeParts([ALIVE])
      const batch = await next
      if (batch.end === undefined) next = this.#batches.take(WAIT_MS).then((built) => this.#answered(built))
      if (batch.parts.length === 0 && this.#hasRead) yield* encodeParts([ALIVE])
      this.#hasRead = false
      yield* this.#send(batch)
      if (batch.end !== undefined) return yield* this.#finish(batch.end)
      // A transport has finished with a chunk when it asks for the next one.
      this.#buffers.release(blocksOf(batch).flatMap(({ data }) => (data === this.#lastBuilt?.data ? [] : [data])))
    }
  }

  async #isLate(answer: Promise<unknown>): Promise<boolean> {
    const { promise, resolve } = Promise.withResolvers<boolean>()
    const timer = this.#clock.schedule(WAIT_MS, () => resolve(true))
    const isLate = await Promise.race([promise, answer.then(() => false)])
    timer.cancel()
    return isLate
  }

  async #answered(batch: Batch<End>): Promise<Answered> {
    const sizes = new Map(blocksOf(batch).map(({ cid, data }) => [cid, data.length]))
    const repeated = new Set(sizes.keys().filter((cid) => this.#recent.has(cid)))
    for (const cid of sizes.keys()) this.#recent.set(cid, true)
    const asked = [...sizes]
      .map(([cid, size]) => ({ cid, size }))
      .filter(({ cid }) => !repeated.has(cid) && cid.length <= CID_CHARACTERS_MAX)
    return { ...batch, present: repeated.union(await this.#presentAmong(asked)) }
  }

  /** Never rejects: without an answer, the blocks are sent, and the upload reports whatever is wrong. */
  async #presentAmong(asked: readonly BlockRef[]): Promise<ReadonlySet<CidText>> {
    const bytes = asked.reduce((sum, { size }) => sum + size, 0)
    if (asked.length === 0 || this.#unanswered >= UNANSWERED_MAX || this.#newContent.continuesWith(bytes))
      return new Set()
    this.#isAsking = true
    try {
      const missing = await within(this.#clock, ANSWER_MS, this.#stopped, ({ signal }) => this.#ask(asked, signal))
      this.#unanswered = 0
      const present = new Set(asked.map(({ cid }) => cid)).difference(new Set(missing))
      this.#newContent.onAnswer({ isAllNew: present.size === 0 })
      return present
    } catch (err) {
      // The account's rate recovers with time.
      if (!(isObject(err) && err.code === 'RATE_LIMITED')) this.#unanswered++
      return new Set()
    } finally {
      this.#isAsking = false
    }
  }

  *#send({ parts, present, end }: Answered): Iterable<Uint8Array> {
    if (end !== undefined && this.#lastBuilt !== undefined) present.delete(this.#lastBuilt.cid)
    let skipped = 0
    const needed = parts.filter((part) => {
      if (part.type === 'output') return true
      const isPresent = present.has(part.cid)
      if (isPresent) skipped += part.data.length
      else present.add(part.cid)
      return !isPresent
    })
    let group: SentPart[] = skipped > 0 ? [{ type: 'skipped', bytes: skipped }] : []
    if (skipped > 0) this.#count({ skipped })
    let weight = 0
    for (const part of needed) {
      group.push(part)
      weight += weightOf(part)
      if (weight < WRITE_BYTES) continue
      yield* this.#write(group)
      group = []
      weight = 0
    }
    yield* this.#write(group)
  }

  *#write(parts: readonly SentPart[]): Iterable<Uint8Array> {
    yield* encodeParts(parts, this.#scratch)
    const blocks = parts.filter((part) => part.type === 'block')
    if (blocks.length === 0) return
    this.#lastSent = blocks.at(-1)?.cid
    this.#count({ sent: blocks.reduce((sum, { data }) => sum + data.length, 0) })
  }

  *#finish(end: End): Iterable<Uint8Array> {
    if ('failure' in end) throw end.failure
    // A peer that receives blocks takes the last one for the root. An earlier batch may have left it out.
    const last = this.#lastBuilt
    if (end.part.type === 'end' && last !== undefined && last.cid !== this.#lastSent)
      yield* encodeParts([{ type: 'block', ...last }])
    yield* encodeParts([end.part])
  }

  #count({ built = 0, sent = 0, skipped = 0 }): void {
    const { sentBytes, skippedBytes, queuedBytes } = this.#progress
    this.#progress = {
      sentBytes: sentBytes + sent,
      skippedBytes: skippedBytes + skipped,
      queuedBytes: queuedBytes + built - sent - skipped,
    }
    this.#upload.onProgress?.(this.#progress)
  }
}

/** Starts to build the DAG of an upload. Returns undefined, without reading the sources, if its options are invalid. */
export async function startUpload(
  upload: Upload,
  ask: AskMissing,
  clock: Clock = systemClock,
): Promise<StartedUpload | undefined> {
  const build = dagBuilderFor(upload.options)
  if (build === undefined) return undefined
  const body = new UploadBody(upload, ask, clock)
  return { ...(await body.start(build)), carName: () => body.lastName, stop: () => body.stop() }
}
