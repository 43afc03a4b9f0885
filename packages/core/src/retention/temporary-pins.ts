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
import { confirms, type Ledger } from '../tracker/ledger.ts'
import { pinnedHere } from '../tracker/pinned-here.ts'

/**
 * How long to wait for an add's content to be pinned once its blocks are stored. After that, the add counts as failed.
 */
const PIN_TIMEOUT_MS = 60_000
/** Retry delay while IPFS is unreachable. */
const RETRY_MS = 2_000
const CHECKS_PER_YIELD = 200
/** Maximum concurrent requests to IPFS. */
const CONCURRENCY = 4

export interface TemporaryPinsDeps {
  readonly self: PeerId
  readonly ipfs: Pick<IpfsConnector, 'unpin' | 'blockGet'>
  readonly ledger: Ledger
  readonly state: Pick<StateReader, 'get'>
  readonly operations: { has(cid: CidText): boolean; on(event: 'done', listener: (cid: CidText) => void): unknown }
  readonly clock: Clock
  readonly logger: Logger
}

/**
 * An add (upload) pins its root only at the end, so IPFS could garbage-collect the uploaded blocks before then. To
 * prevent this, the IPFS connector pins temporary DAG nodes that link to the blocks. This class unpins
 * each of them once the content itself is pinned or the add has failed (docs/internals/content.md).
 */
export class TemporaryPins implements Startable {
  readonly #deps: TemporaryPinsDeps
  /** For each temporary node, the task that will unpin it. These promises never reject. */
  readonly #removals = new Map<CidText, Promise<void>>()
  /** Callbacks to run when the tracker is done with a CID. */
  readonly #waiting = new Map<CidText, Set<() => void>>()
  /** IPFS requests are spread over `CONCURRENCY` sequential lanes. This array has the latest request of each lane. */
  readonly #lanes: Promise<unknown>[] = []
  readonly #stopped = new AbortController()
  #resuming: Promise<void> | undefined
  #isTakenOver: (cid: CidText, options: AbortOptions) => Promise<boolean> = async () => false
  #requests = 0
  #checks = 0

  constructor(deps: TemporaryPinsDeps) {
    this.#deps = deps
    deps.operations.on('done', (cid) => {
      for (const wake of this.#waiting.get(cid) ?? []) wake()
    })
  }

  /**
   * Call this before IPFS pins the temporary DAG nodes that protect an upload's blocks. It records those nodes in this
   * peer's ledger of IPFS pins, so that they can still be found and unpinned after a crash.
   */
  readonly begin: NonNullable<BlockPutOptions['onHold']> = async (nodes, requestEnded) => {
    for (const { cid, links } of nodes) this.#removals.set(cid, this.#remove(cid, links, requestEnded))
    await Promise.all(nodes.map(({ cid }) => this.#deps.ledger.set(cid, { state: 'temporary' })))
  }

  /** Leaves a temporary pin that is found after the start to `takeOver`, if that returns true. */
  leaveTo(takeOver: (cid: CidText, options: AbortOptions) => Promise<boolean>): void {
    this.#isTakenOver = takeOver
  }

  /** Resolves once the content of an add needs no more protection, or this peer stops. Never rejects. */
  async whenSettled(roots: readonly CidText[]): Promise<void> {
    const { clock } = this.#deps
    const { signal } = this.#stopped
    using pinDeadline = new Deadline(clock, PIN_TIMEOUT_MS, { signal })
    for (const root of roots)
      while (
        !signal.aborted &&
        !(await this.#untilSettled(root, pinDeadline).then(
          () => true,
          () => false,
        ))
      )
        await pause(clock, RETRY_MS, signal).catch(() => undefined)
  }

  /** Unpins a temporary node now. Never rejects. If this peer stops first, the node is found after the next start. */
  remove(cid: CidText): Promise<void> {
    const removal = this.#remove(cid, [])
    this.#removals.set(cid, removal)
    return removal
  }

  /**
   * Finds the temporary pins that protected uploads before this peer restarted, and resumes the work of removing those
   * pins. The search runs in the background: it reads the whole ledger, which would delay the peer's first metrics by
   * seconds for each million pins.
   */
  async start(): Promise<void> {
    this.#resuming = this.#resume()
  }

  async stop(): Promise<void> {
    this.#stopped.abort()
    await this.#resuming
    await Promise.all(this.#removals.values())
  }

  async #resume(): Promise<void> {
    const { ledger, logger } = this.#deps
    const { signal } = this.#stopped
    try {
      for await (const entries of ledger.list(({ state }) => state === 'temporary', { signal }))
        for (const [cid] of entries) if (!this.#removals.has(cid)) this.#removals.set(cid, this.#remove(cid))
    } catch (err) {
      if (!signal.aborted)
        logger.error('cannot find the temporary pins of earlier adds; will retry at the next start', { err })
    }
  }

  /**
   * Unpins the temporary node `cid` once the content that it links to no longer needs protection. After a restart
   * `links` is unknown, so the links are read from the node itself.
   */
  async #remove(cid: CidText, links?: readonly CidText[], requestEnded = Promise.resolve()): Promise<void> {
    const { ipfs, ledger, clock, logger } = this.#deps
    const { signal } = this.#stopped
    // Ignore the error if this peer is stopping. The temporary pin then stays recorded on disk, and is removed after
    // the next start.
    const unlessStopped = (err: unknown) => {
      if (!signal.aborted) logger.error('cannot tell whether an add still needs its temporary pin', { cid, err })
    }
    // Wait for the request that creates the temporary pin. If the unpin request reached IPFS first, that pin would
    // never be removed.
    await unlessAborted(requestEnded, signal).catch(unlessStopped)
    using pinDeadline = new Deadline(clock, PIN_TIMEOUT_MS, { signal })
    while (!signal.aborted) {
      try {
        if (links === undefined && (await this.#request(() => this.#isTakenOver(cid, { signal })))) break
        for (const link of links ?? (await this.#request(() => this.#linksOf(cid, { signal }))))
          await this.#untilSettled(link, pinDeadline)
        await this.#request(() => ipfs.unpin(cid, { signal }))
        await ledger.forget(cid)
        break
      } catch (err) {
        if (!signal.aborted) logger.debug('cannot remove the temporary pin of an add yet; retrying', { cid, err })
        await pause(clock, RETRY_MS, signal).catch(unlessStopped)
      }
    }
    this.#removals.delete(cid)
  }

  /** Resolves once the tracker is done with the CID, and either IPFS has pinned the CID or `pinDeadline` has passed. */
  async #untilSettled(cid: CidText, pinDeadline: Deadline): Promise<void> {
    for (;;) {
      this.#stopped.signal.throwIfAborted()
      // Subscribe before checking, so that no notification is missed.
      using done = this.#listen(cid, pinDeadline.hasPassed ? this.#stopped.signal : pinDeadline.signal)
      const isDue = pinDeadline.hasPassed || (await this.#isPinned(cid))
      if (isDue && !this.#deps.operations.has(cid)) break
      await done.promise
    }
    // Yield to the event loop now and then, since this method may run for thousands of links in a row.
    if (++this.#checks % CHECKS_PER_YIELD === 0) await yieldToEventLoop()
  }

  /**
   * Whether the CID is allocated to this peer and pinned in its IPFS node. Content that is allocated only to other
   * peers does not count, since those peers may still be fetching it from this peer.
   */
  async #isPinned(cid: CidText): Promise<boolean> {
    const { self, state, ledger } = this.#deps
    const pin = await state.get(cid)
    return pin !== undefined && pinnedHere(pin, self) && confirms(await ledger.get(cid), pin)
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
    // Swallow the error in this copy of the promise, which only tells the next request when to start. The caller still
    // gets the error from `response`.
    this.#lanes[lane] = response.catch(() => undefined)
    return response
  }

  /** Returns the CIDs that the temporary DAG node `cid` links to, or an empty list if IPFS never stored that node. */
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
