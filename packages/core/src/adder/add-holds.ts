import {
  type AbortOptions,
  type BlockPutOptions,
  type CidText,
  type Clock,
  type IpfsConnector,
  isClusterError,
  type Logger,
  type PeerId,
  type Startable,
  type StateReader,
} from '@cluster/interface'
import { Deadline, pause, unlessAborted, yieldToEventLoop } from '@cluster/runtime'
import { decode } from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import { isHeldMark, type PinLedger } from '../tracker/ledger.ts'
import { pinnedHere } from '../tracker/pinned-here.ts'

/** How long to wait for the pin of an add after its blocks are stored. After that the add counts as failed. */
const PIN_TIMEOUT_MS = 60_000
/** Retry delay while IPFS is unreachable. */
const RETRY_MS = 2_000
const CHECKS_PER_YIELD = 200
/** Maximum concurrent requests to IPFS. */
const CONCURRENCY = 4

export interface AddHoldsDeps {
  readonly self: PeerId
  readonly ipfs: Pick<IpfsConnector, 'unpin' | 'blockGet'>
  readonly ledger: PinLedger
  readonly state: Pick<StateReader, 'get'>
  /** Whether the tracker has a pending operation for the CID. */
  readonly isBusy: (cid: CidText) => boolean
  readonly clock: Clock
  readonly logger: Logger
}

/**
 * An add pins its root only at the end, so IPFS could garbage-collect its blocks before that. To prevent this, the
 * connector pins temporary "hold" nodes that link to the blocks. This class unpins a hold node once the real pins exist
 * or the add has failed (docs/content.md).
 */
export class AddHolds implements Startable {
  readonly #deps: AddHoldsDeps
  /** The task that releases each hold node. These promises never reject. */
  readonly #held = new Map<CidText, Promise<void>>()
  /** Callbacks to run when the tracker is done with a CID. */
  readonly #waiting = new Map<CidText, Set<() => void>>()
  /** The latest request of each lane. Requests within a lane run sequentially. */
  readonly #lanes: Promise<unknown>[] = []
  readonly #stopped = new AbortController()
  #requests = 0
  #checks = 0

  constructor(deps: AddHoldsDeps) {
    this.#deps = deps
  }

  /** Call this before IPFS pins the nodes. It records them in the ledger, so that they are found after a crash. */
  readonly begin: NonNullable<BlockPutOptions['onHold']> = async (nodes, requestEnded) => {
    for (const { cid, links } of nodes) this.#held.set(cid, this.#hold(cid, links, requestEnded))
    await Promise.all(nodes.map(({ cid }) => this.#deps.ledger.set(cid, 'adding')))
  }

  /** Call this when the tracker has no more operations pending for a CID. */
  done(cid: CidText): void {
    for (const wake of this.#waiting.get(cid) ?? []) wake()
  }

  /** Resumes releasing the hold nodes that were pinned before this peer restarted. */
  async start(): Promise<void> {
    for await (const entries of this.#deps.ledger.list({ signal: this.#stopped.signal }))
      for (const [cid, mark] of entries)
        if (mark === 'adding' && !this.#held.has(cid)) this.#held.set(cid, this.#hold(cid))
  }

  async stop(): Promise<void> {
    this.#stopped.abort()
    await Promise.all(this.#held.values())
  }

  /** After a restart `links` is unknown, and is read from the hold node. */
  async #hold(cid: CidText, links?: readonly CidText[], requestEnded = Promise.resolve()): Promise<void> {
    const { ipfs, ledger, clock, logger } = this.#deps
    const { signal } = this.#stopped
    // Stopping only cancels the wait. The node stays in the ledger, and is released after the next start.
    const unlessStopped = (err: unknown) => {
      if (!signal.aborted) logger.error('failed to wait for the release of the temporary pin of an add', { cid, err })
    }
    // An unpin that overtakes the pin request would leave the node pinned forever.
    await unlessAborted(requestEnded, signal).catch(unlessStopped)
    using pinDeadline = new Deadline(clock, PIN_TIMEOUT_MS, { signal })
    while (!signal.aborted) {
      try {
        for (const link of links ?? (await this.#request(() => this.#linksOf(cid, { signal }))))
          await this.#untilSettled(link, pinDeadline)
        await this.#request(() => ipfs.unpin(cid, { signal }))
        await ledger.delete(cid)
        break
      } catch (err) {
        if (!signal.aborted) logger.debug('cannot release the temporary pin of an add yet; retrying', { cid, err })
        await pause(clock, RETRY_MS, signal).catch(unlessStopped)
      }
    }
    this.#held.delete(cid)
  }

  /** Resolves once IPFS has pinned the CID, or no pin is expected any more. */
  async #untilSettled(cid: CidText, pinDeadline: Deadline): Promise<void> {
    for (;;) {
      this.#stopped.signal.throwIfAborted()
      // Subscribe before checking, so that no notification is missed.
      using done = this.#listen(cid, pinDeadline.hasPassed ? this.#stopped.signal : pinDeadline.signal)
      const isDue = pinDeadline.hasPassed || (await this.#isPinned(cid))
      if (isDue && !this.#deps.isBusy(cid)) break
      await done.promise
    }
    // A node can have thousands of links.
    if (++this.#checks % CHECKS_PER_YIELD === 0) await yieldToEventLoop()
  }

  /** False if the content is allocated only to other peers: they may still be fetching it from this one. */
  async #isPinned(cid: CidText): Promise<boolean> {
    const { self, state, ledger } = this.#deps
    const pin = await state.get(cid)
    return pin !== undefined && pinnedHere(pin, self) && isHeldMark(await ledger.get(cid))
  }

  /** The promise resolves when the tracker is done with the CID, or when the signal fires. */
  #listen(cid: CidText, signal: AbortSignal): { promise: Promise<void> } & Disposable {
    const { promise, resolve } = Promise.withResolvers<void>()
    const wake = () => resolve()
    const all = this.#waiting.get(cid) ?? new Set()
    this.#waiting.set(cid, all.add(wake))
    signal.addEventListener('abort', wake)
    return {
      promise,
      [Symbol.dispose]: () => {
        signal.removeEventListener('abort', wake)
        all.delete(wake)
        if (all.size === 0) this.#waiting.delete(cid)
      },
    }
  }

  #request<T>(call: () => Promise<T>): Promise<T> {
    const lane = this.#requests++ % CONCURRENCY
    const response = Promise.resolve(this.#lanes[lane]).then(call)
    // The caller gets the error. The next request only waits for this one to settle.
    this.#lanes[lane] = response.catch(() => undefined)
    return response
  }

  /** Empty if the node was never stored. */
  async #linksOf(cid: CidText, { signal }: AbortOptions): Promise<readonly CidText[]> {
    try {
      const node: unknown = decode(await this.#deps.ipfs.blockGet(cid, { isOffline: true, ...(signal && { signal }) }))
      const links = typeof node === 'object' && node !== null && 'links' in node ? node.links : undefined
      return Array.isArray(links) ? links.flatMap((link) => CID.asCID(link)?.toString() ?? []) : []
    } catch (err) {
      if (isClusterError(err, 'CONTENT_NOT_HERE')) return []
      throw err
    }
  }
}
