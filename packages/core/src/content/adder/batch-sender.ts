import { randomUUID } from 'node:crypto'
import { type Block, type CidText, isClusterError, type PeerId } from '@cluster/interface'
import { PEER_TIMEOUT_MS, unlessAborted, within } from '@cluster/runtime'
import type { BlockStore } from '../../blocks/index.ts'
import { lacksMethod } from '../../rpc/lacks-method.ts'
import { callWhileResponsive } from '../../rpc/responsive.ts'
import { BATCH_BLOCKS, type BatchMessage, type BatchSupport, type BeginUpload, BLOCK_STATE } from '../../rpc/uploads.ts'
import { BatchSource } from './batch-source.ts'
import { type Batch, Batches, refsOf } from './batches.ts'
import type { SendBlocks } from './block-spread.ts'
import type { AddDeps } from './deps.ts'

/** Up to this size, asking what a destination lacks takes longer than sending it everything. */
const SMALL_BYTES = 1024 * 1024
/** Batches in flight per destination. They stay in memory, so that no destination depends on another. */
const WINDOW = 3
/** IPFS nodes write each fetched block on its own, so smaller blocks are faster to send in one stream. */
const FETCHED_BLOCK_BYTES = 64 * 1024

type Receiver = Pick<BlockStore, 'missingBlocks' | 'beginUpload' | 'storeBatch' | 'completeDags' | 'endUpload'>
export type LeaseTerms = Pick<BeginUpload, 'key' | 'bytesMax'>
type Sending = { readonly signal: AbortSignal; onProgress(): void }

/** The destination's side of an upload, on this peer or another. */
export const receiverOn = ({ self, store, remote }: AddDeps, peer: PeerId): Receiver =>
  peer === self
    ? store
    : {
        missingBlocks: (blocks, options) => remote.missingBlocks(peer, blocks, options),
        beginUpload: (request, options) => remote.beginUpload(peer, request, options),
        storeBatch: (messages, options) => remote.storeBatch(peer, messages, options),
        completeDags: (request, options) => remote.completeDags(peer, request, options),
        endUpload: (request, options) => remote.endUpload(peer, request, options),
      }

/** Sends every block in one stream, which all implementations accept. */
export const streamSender =
  ({ self, store, remote }: AddDeps): SendBlocks =>
  (peer, blocks, { signal }) =>
    peer === self ? store.storeStream(blocks, { signal }) : remote.blockStream(peer, blocks, { signal })

/** Takes the blocks of one upload to its destinations in the cheapest way (docs/internals/content.md#how-an-upload-travels). */
export class BatchSender {
  readonly #deps: AddDeps
  readonly #upload = randomUUID()
  readonly #lease: LeaseTerms
  readonly #support = new Map<PeerId, Promise<BatchSupport>>()
  /** The peers that have a lease. */
  readonly #leased = new Set<PeerId>()

  constructor(deps: AddDeps, lease: LeaseTerms) {
    this.#deps = deps
    this.#lease = lease
  }

  /** Returns the transport for one `BlockSpread`. With `areMissing`, the destinations are not asked what they have. */
  to(destinations: readonly PeerId[], { areMissing = false } = {}): SendBlocks {
    const source = new BatchSource(this.#deps, destinations)
    return (peer, blocks, sending) => {
      const sent = this.#send({ peer, source, areMissing }, new Batches(blocks, this.#deps.clock), sending)
      return peer === source.peer ? sent.finally(() => source.end()) : sent
    }
  }

  /** Makes a destination fetch what it lacks of the DAGs. Returns false if it needs to be sent their blocks. */
  complete(peer: PeerId, roots: readonly CidText[], bytesMax: number, signal: AbortSignal): Promise<boolean> {
    const complete = async (options: { signal?: AbortSignal }) => {
      if ((await this.#begin(peer, undefined, options)) === 'none') return false
      for (let at = 0; at < roots.length; at += BATCH_BLOCKS) {
        const request = { upload: this.#upload, roots: roots.slice(at, at + BATCH_BLOCKS), bytesMax }
        if (!(await receiverOn(this.#deps, peer).completeDags(request, options))) return false
      }
      return true
    }
    return peer === this.#deps.self ? complete({ signal }) : callWhileResponsive(this.#deps, peer, { signal }, complete)
  }

  /**
   * Ends the leases, once the peers have pinned `roots`. Returns the peers among `awaited` that cannot confirm that they
   * have kept their blocks until now. Never rejects: a lease that is not ended expires.
   */
  async end(roots: readonly CidText[], awaited: readonly PeerId[]): Promise<readonly PeerId[]> {
    const hasKept = (peer: PeerId) =>
      within(this.#deps.clock, PEER_TIMEOUT_MS, {}, (options) =>
        receiverOn(this.#deps, peer).endUpload({ upload: this.#upload, roots }, options),
      ).catch(() => false)
    const replies = new Map(this.#leased.values().map((peer) => [peer, hasKept(peer)]))
    const kept = await Promise.all(awaited.map((peer) => replies.get(peer) ?? true))
    return awaited.filter((_, i) => !kept[i])
  }

  #begin(peer: PeerId, source: PeerId | undefined, options: { signal?: AbortSignal }): Promise<BatchSupport> {
    const begin = async () => {
      const request = { upload: this.#upload, ...this.#lease, source }
      const support = await receiverOn(this.#deps, peer)
        .beginUpload(request, options)
        .catch((err: unknown) => {
          if (!lacksMethod(err)) throw err
          return 'none' as const
        })
      if (support !== 'none') this.#leased.add(peer)
      return support
    }
    const support = this.#support.get(peer) ?? begin()
    this.#support.set(peer, support)
    return support
  }

  async #send(route: Route, batches: Batches, outer: Sending): Promise<void> {
    const { peer, source } = route
    const first = await batches.next()
    if (first.isLast && first.blocks.length === 0) return
    const isSmall = this.#lease.key === '' && first.isLast && first.bytes <= SMALL_BYTES
    const from = peer === source.peer ? undefined : source.peer
    const support = isSmall ? 'none' : await this.#begin(peer, from, outer)
    if (support === 'none') {
      if (from === undefined) source.end()
      return streamSender(this.#deps)(peer, batches.from(first), outer)
    }
    const failed = new AbortController()
    const sending = { ...outer, signal: AbortSignal.any([outer.signal, failed.signal]) }
    let mayFetch = false
    const store = async (batch: Batch) => {
      const isFetched = mayFetch && batch.bytes >= batch.blocks.length * FETCHED_BLOCK_BYTES
      if (isFetched && (await source.hasStored(batch, sending.signal))) {
        sending.onProgress()
        if (await this.#tryStore(peer, batch, { fetches: true, sent: [] }, sending)) return
        const lacked = await this.#push(peer, batch, sending)
        if (lacked > batch.blocks.length / 2) mayFetch = false
      } else if (route.areMissing) await this.#store(peer, batch, { fetches: false, sent: batch.blocks }, sending)
      else await this.#push(peer, batch, sending)
      if (from === undefined) source.stored(batch)
    }
    const running: Promise<void>[] = []
    try {
      for (let batch = first; ; batch = await unlessAborted(batches.next(), sending.signal)) {
        if (batch.blocks.length > 0) running.push(store(batch).catch((err: unknown) => failed.abort(err)))
        if (batch.isLast) break
        if (running.length === WINDOW) await running.shift()
      }
      await Promise.all(running)
      sending.signal.throwIfAborted()
    } finally {
      failed.abort()
    }
  }

  /** Sends the blocks that a destination lacks, and returns their number. */
  async #push(peer: PeerId, batch: Batch, sending: Sending): Promise<number> {
    const { blocks } = batch
    const missing = await receiverOn(this.#deps, peer).missingBlocks(refsOf(batch), sending)
    const sent = blocks.filter((_, i) => missing[i] !== BLOCK_STATE.present)
    // Kubo may collect a block between the query and the lease.
    const isStored =
      sent.length < blocks.length && (await this.#tryStore(peer, batch, { fetches: false, sent }, sending))
    if (!isStored) await this.#store(peer, batch, { fetches: false, sent: blocks }, sending)
    return sent.length
  }

  /** Returns false if the destination has not found the blocks that it was not sent. */
  #tryStore(peer: PeerId, batch: Batch, mode: Mode, sending: Sending): Promise<boolean> {
    return this.#store(peer, batch, mode, sending).then(
      () => true,
      (err: unknown) => {
        if (!isClusterError(err, 'CONTENT_NOT_HERE')) throw err
        return false
      },
    )
  }

  async #store(peer: PeerId, batch: Batch, { sent }: Mode, { signal, onProgress }: Sending): Promise<void> {
    const header = { upload: this.#upload, blocks: refsOf(batch), restBytes: 0 }
    async function* messages(): AsyncGenerator<BatchMessage> {
      yield { header, block: undefined }
      for (const block of sent) {
        yield { header: undefined, block }
        onProgress()
      }
    }
    await receiverOn(this.#deps, peer).storeBatch(messages(), { signal })
    onProgress()
  }
}

interface Route {
  readonly peer: PeerId
  readonly source: BatchSource
  readonly areMissing: boolean
}

interface Mode {
  readonly fetches: boolean
  readonly sent: readonly Block[]
}
