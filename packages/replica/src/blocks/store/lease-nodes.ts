import { setMaxListeners } from 'node:events'
import { type CidText, type Clock, isClusterError, type Logger } from '@cluster/interface'
import type { IpfsPort, IpfsRemoval } from '@cluster/peer-kit/ipfs'
import { pause, unlessAborted } from '@cluster/runtime'
import { isIdentity, parseCid } from '@cluster/runtime/forms'
import type { Ledger } from '../../tracker/ledger.ts'
import { decodeNode } from './node-format.ts'

const RETRY_MS = 2_000
/** IPFS may still carry out a request that has failed here, so its node is unpinned once more after this time. */
const LATE_PIN_MS = 60_000
/** Maximum concurrent unpins. */
const LANES = 4

export interface LeaseNode {
  readonly cid: CidText
  /** Whether IPFS may have a pin of the node. */
  readonly isPinned: boolean
  /** Resolves when the request that stores the node has ended, to whether it has succeeded. */
  readonly written: Promise<boolean>
}

export interface LeaseNodesDeps {
  readonly ipfs: Pick<IpfsPort, 'blockGet' | 'indexVersion'> & Pick<IpfsRemoval, 'unpinTemporary'>
  readonly ledger: Pick<Ledger, 'get' | 'list' | 'forget'>
  readonly autoGc?: { whenSaved(cid: CidText): Promise<void> } | undefined
  readonly clock: Clock
  readonly logger: Logger
}

/** Counts the leases that share each node, and removes a node from IPFS and the ledger when the last has ended. */
export class LeaseNodes {
  readonly #deps: LeaseNodesDeps
  /** A node stays here until its ledger entry is gone. */
  readonly #users = new Map<CidText, number>()
  /** The promises of both sets never reject. */
  readonly #unpins = new Set<Promise<unknown>>()
  readonly #removals = new Set<Promise<unknown>>()
  /** The latest request of each lane. */
  readonly #lanes: Promise<unknown>[] = []
  readonly #stopped = new AbortController()
  /** The ledger's nodes that `found` has yet to read. Listing them takes seconds for each million pins. */
  #unread: Set<CidText> | undefined
  #requests = 0

  constructor(deps: LeaseNodesDeps) {
    this.#deps = deps
    setMaxListeners(0, this.#stopped.signal)
  }

  /** A node that is not removed yet stays in the ledger, and is found after the next start. */
  async stop(): Promise<void> {
    this.#stopped.abort()
    await Promise.all(this.#removals)
  }

  retain({ cid }: LeaseNode): void {
    this.#users.set(cid, (this.#users.get(cid) ?? 0) + 1)
  }

  release(node: LeaseNode): void {
    const users = (this.#users.get(node.cid) ?? 1) - 1
    this.#users.set(node.cid, users)
    if (users === 0) void track(this.#removals, this.#remove(node))
  }

  /** Resolves when IPFS has unpinned the nodes that have been released so far. */
  async whenUnpinned(): Promise<void> {
    await Promise.all(this.#unpins)
  }

  /** Yields the nodes from before this start. After a failure, the next call continues with the rest. */
  async *found(): AsyncGenerator<{ readonly cid: CidText } & ReturnType<typeof decodeNode>> {
    const { ledger } = this.#deps
    const { signal } = this.#stopped
    if (this.#unread === undefined) {
      const entries = await Array.fromAsync(ledger.list(({ state }) => state === 'temporary', { signal }))
      this.#unread = new Set(entries.flat().map(([cid]) => cid))
    }
    for (const cid of this.#unread) {
      if (!this.#users.has(cid) && (await ledger.get(cid)) !== undefined) {
        const data = await this.#read(cid)
        yield { cid, ...(data === undefined ? { links: [] } : decodeNode(data)) }
      }
      this.#unread.delete(cid)
    }
  }

  /** Returns undefined if IPFS has never stored the node. */
  async #read(text: CidText): Promise<Uint8Array | undefined> {
    const { ipfs } = this.#deps
    const { signal } = this.#stopped
    const cid = parseCid(text)
    if (isIdentity(cid)) return cid.multihash.digest
    // This throws while IPFS rebuilds its index, and would report the node as missing.
    await ipfs.indexVersion({ signal })
    try {
      return await ipfs.blockGet(text, { isOffline: true, signal })
    } catch (err) {
      if (!isClusterError(err, 'CONTENT_NOT_HERE')) throw err
      return undefined
    }
  }

  /** Rejects only if this peer stops. */
  async #remove({ cid, isPinned, written }: LeaseNode): Promise<void> {
    const { ipfs, ledger, autoGc, clock } = this.#deps
    const { signal } = this.#stopped
    const request = () => ipfs.unpinTemporary(cid, { signal })
    const unpin = () => this.#retry(cid, () => this.#inLane(request))
    // An unpin that overtook the write would leave the node pinned for good. A grace period takes over first.
    const saved = autoGc && this.#retry(cid, () => autoGc.whenSaved(cid))
    const ended = unlessAborted(saved?.then(() => written) ?? written, signal)
    if (isPinned) await track(this.#unpins, ended.then(unpin))
    if (!(await ended) && isPinned) await pause(clock, LATE_PIN_MS, signal).then(unpin)
    await this.#retry(cid, () => ledger.forget(cid))
    this.#users.delete(cid)
  }

  async #retry(cid: CidText, step: () => Promise<void>): Promise<void> {
    const { clock, logger } = this.#deps
    const { signal } = this.#stopped
    for (;;) {
      try {
        return await step()
      } catch (err) {
        signal.throwIfAborted()
        logger.debug('cannot remove the node of a lease yet; retrying', { cid, err })
        await pause(clock, RETRY_MS, signal)
      }
    }
  }

  #inLane(request: () => Promise<void>): Promise<void> {
    const lane = this.#requests++ % LANES
    const response = Promise.resolve(this.#lanes[lane]).then(request)
    this.#lanes[lane] = response.catch(() => undefined)
    return response
  }
}

/** Keeps a promise for the end of `work` in `running` until then, and returns `work`. */
function track(running: Set<Promise<unknown>>, work: Promise<void>): Promise<void> {
  const forget = (): boolean => running.delete(ended)
  const ended = work.then(forget, forget)
  running.add(ended)
  return work
}
