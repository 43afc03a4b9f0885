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

/** Milliseconds in which the pin of an add follows its blocks. Later the add has failed. */
const PIN_FOLLOWS_MS = 60_000
/** Milliseconds until the next try, when IPFS does not answer. */
const RETRY_MS = 2_000
const LOOKS_IN_A_TURN = 200
/** Requests to IPFS at the same time. */
const AT_ONCE = 4

export interface AddHoldsDeps {
  readonly self: PeerId
  readonly ipfs: Pick<IpfsConnector, 'unpin' | 'blockGet'>
  readonly ledger: PinLedger
  readonly state: Pick<StateReader, 'get'>
  /** Whether something is still to be done in IPFS about a CID. */
  readonly isBusy: (cid: CidText) => boolean
  readonly clock: Clock
  readonly logger: Logger
}

/**
 * While an add runs, IPFS could collect the blocks as garbage, since their pin is made only at the end. So the
 * connector first pins nodes that link to these blocks. This class unpins such a node when the real pins are made, or
 * when the add has failed (docs/content.md).
 */
export class AddHolds implements Startable {
  readonly #deps: AddHoldsDeps
  /** The work for each node that is held. It does not reject. */
  readonly #held = new Map<CidText, Promise<void>>()
  /** What to call when the tracker is done with a CID. */
  readonly #waiting = new Map<CidText, Set<() => void>>()
  /** The last request of each lane. Each waits for the one before it. */
  readonly #lanes: Promise<unknown>[] = []
  readonly #stopped = new AbortController()
  #requests = 0
  #looks = 0

  constructor(deps: AddHoldsDeps) {
    this.#deps = deps
  }

  /** Call this before IPFS pins the nodes. It notes them in the ledger, so that they are also found after a crash. */
  readonly begin: NonNullable<BlockPutOptions['onHold']> = async (nodes, requestEnded) => {
    for (const { cid, links } of nodes) this.#held.set(cid, this.#hold(cid, links, requestEnded))
    await Promise.all(nodes.map(({ cid }) => this.#deps.ledger.set(cid, 'adding')))
  }

  /** Call this when nothing is left to do in IPFS about a CID. */
  done(cid: CidText): void {
    for (const wake of this.#waiting.get(cid) ?? []) wake()
  }

  /** Continues with the nodes that an earlier run of this peer has pinned. */
  async start(): Promise<void> {
    for await (const entries of this.#deps.ledger.list({ signal: this.#stopped.signal }))
      for (const [cid, mark] of entries)
        if (mark === 'adding' && !this.#held.has(cid)) this.#held.set(cid, this.#hold(cid))
  }

  async stop(): Promise<void> {
    this.#stopped.abort()
    await Promise.all(this.#held.values())
  }

  /** `links` are unknown after a restart of this peer: then they are read from the node. */
  async #hold(cid: CidText, links?: readonly CidText[], requestEnded = Promise.resolve()): Promise<void> {
    const { ipfs, ledger, clock, logger } = this.#deps
    const { signal } = this.#stopped
    // A stop only ends the wait. The node stays in the ledger, and the next start goes on with it.
    const unlessStopped = (err: unknown) => {
      if (!signal.aborted) logger.error('a wait for an add that is held in IPFS has failed', { cid, err })
    }
    // An unpin that overtakes the request would leave the node pinned for ever.
    await unlessAborted(requestEnded, signal).catch(unlessStopped)
    using pinFollows = new Deadline(clock, PIN_FOLLOWS_MS, { signal })
    while (!signal.aborted) {
      try {
        for (const link of links ?? (await this.#request(() => this.#linksOf(cid, { signal }))))
          await this.#untilSettled(link, pinFollows)
        await this.#request(() => ipfs.unpin(cid, { signal }))
        await ledger.delete(cid)
        break
      } catch (err) {
        if (!signal.aborted) logger.debug('an add is still held in IPFS', { cid, err })
        await pause(clock, RETRY_MS, signal).catch(unlessStopped)
      }
    }
    this.#held.delete(cid)
  }

  /** Resolves when IPFS has the pin of the CID, or when none will come. */
  async #untilSettled(cid: CidText, pinFollows: Deadline): Promise<void> {
    for (;;) {
      this.#stopped.signal.throwIfAborted()
      // It listens before it looks, so that it misses nothing.
      using done = this.#listen(cid, pinFollows.hasPassed ? this.#stopped.signal : pinFollows.signal)
      const isDue = pinFollows.hasPassed || (await this.#isPinned(cid))
      if (isDue && !this.#deps.isBusy(cid)) break
      await done.promise
    }
    // A node can have thousands of links.
    if (++this.#looks % LOOKS_IN_A_TURN === 0) await yieldToEventLoop()
  }

  /** False if only other peers are to pin the content: they may still be fetching it from here. */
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
    const lane = this.#requests++ % AT_ONCE
    const answer = Promise.resolve(this.#lanes[lane]).then(call)
    // The caller gets the error. The next request only waits for the end of this one.
    this.#lanes[lane] = answer.catch(() => undefined)
    return answer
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
