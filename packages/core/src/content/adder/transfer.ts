import { walkDag } from '@cluster/connector-kit'
import { type Block, type CidText, isClusterError, type PeerId, type Pin } from '@cluster/interface'
import { isIdentity, parseCid } from '@cluster/interface/forms'
import { decodableLinks } from '../../common/links.ts'
import { callWhileResponsive } from '../../rpc/responsive.ts'
import { awaitProtected } from './await-protected.ts'
import { BatchSender, type LeaseTerms } from './batch-sender.ts'
import { BlockSpread, type SendBlocks } from './block-spread.ts'
import { blockReader } from './dag-check.ts'
import type { AddDeps } from './deps.ts'

/** The most that the DAGs of an upload may contain. */
export interface SizeLimit {
  readonly bytesMax: number
  /** Throws if DAGs of this size are too large. */
  assertFits(bytes: number): void
}

export const NO_LIMIT: SizeLimit = { bytesMax: Number.MAX_SAFE_INTEGER, assertFits: () => {} }

export const lacksBlock = (cid: unknown, holders: string): string =>
  `the upload is incomplete: it lacks block ${cid}, and ${holders}. Run the command again`

/**
 * The blocks of one upload on their way to its destinations. After `confirm`, every destination that has not been
 * dropped has them all on disk, and there is at least one.
 */
export class Transfer {
  readonly #deps: AddDeps
  readonly #signal: AbortSignal
  readonly #isIncremental: boolean
  readonly #sender: BatchSender
  readonly #spread: BlockSpread

  constructor(deps: AddDeps, destinations: readonly PeerId[], lease: LeaseTerms, signal: AbortSignal) {
    this.#deps = deps
    this.#signal = signal
    this.#isIncremental = lease.key !== ''
    this.#sender = new BatchSender(deps, lease)
    const send = this.#sender.to(destinations, { areMissing: this.#isIncremental })
    this.#spread = new BlockSpread(destinations, { ...deps, send, signal })
  }

  put(block: Block): Promise<void> {
    return this.#spread.put(block)
  }

  /** Resolves when the destinations have stored all blocks that were put. */
  flush(): Promise<void> {
    return this.#spread.finish()
  }

  /**
   * Call this after `flush`, if blocks of the DAGs were left out. Each destination fetches them with IPFS. One that
   * cannot is sent them by this peer. Throws BAD_REQUEST if no peer has one of them.
   */
  async complete(roots: readonly CidText[], limit: SizeLimit): Promise<void> {
    const spread = this.#spread
    const lacking: PeerId[] = []
    const complete = async (peer: PeerId) => {
      if (!(await this.#sender.complete(peer, roots, limit.bytesMax, this.#signal))) lacking.push(peer)
    }
    await Promise.all(spread.peers.map((peer) => complete(peer).catch((err: unknown) => spread.drop(peer, err))))
    this.#signal.throwIfAborted()
    try {
      if (lacking.length > 0) await this.#copy(roots, lacking, limit)
    } catch (err) {
      const isEssential = spread.peers.every((peer) => lacking.includes(peer))
      if (isEssential || this.#signal.aborted || isClusterError(err, 'QUOTA_EXCEEDED')) throw err
      for (const peer of lacking) spread.drop(peer, err)
    }
    spread.checkMembers()
  }

  /** Call this after the roots are committed, since a peer can be removed or lose its lease until then. */
  async confirm(roots: readonly CidText[], pins: readonly Pin[]): Promise<void> {
    for (const peer of await this.#sender.end(roots, this.#spread.peers))
      this.#spread.drop(peer, new Error(`${peer} has not confirmed that it has kept the blocks. Run the command again`))
    this.#spread.checkMembers()
    for (const pin of pins) await awaitProtected(this.#deps, pin, this.#spread.peers, this.#signal)
  }

  /** Aborts all transfers. The leases of an incremental upload stay, if another attempt can use them. */
  abandon(why: unknown): void {
    this.#spread.abandon(why)
    const isHopeless = isClusterError(why, 'QUOTA_EXCEEDED') || isClusterError(why, 'PEER_FULL')
    if (!this.#isIncremental || isHopeless) void this.#sender.end([], [])
  }

  /** Reads the DAGs from whichever peers have their blocks, and sends them to `peers`. */
  async #copy(roots: readonly CidText[], peers: readonly PeerId[], limit: SizeLimit): Promise<void> {
    const deps = this.#deps
    const signal = this.#signal
    const batches = this.#sender.to(peers)
    // Even if all of these peers stall, they hold up the destinations that are complete.
    const send: SendBlocks = (peer, blocks, sending) =>
      peer === deps.self
        ? batches(peer, blocks, sending)
        : callWhileResponsive(deps, peer, sending, (options) => batches(peer, blocks, { ...sending, ...options }))
    const copy = new BlockSpread(peers, { ...deps, send, signal })
    const read = blockReader(deps, { signal }, lacksBlock)
    let bytes = 0
    let turn = Promise.resolve()
    try {
      for (const root of roots.map(parseCid)) {
        const visit = async (cid: typeof root) => {
          const data = await read(cid)
          bytes += data.length
          limit.assertFits(bytes)
          if (cid === root || isIdentity(cid)) return data
          turn = turn.then(() => copy.put({ cid: cid.toString(), data }))
          await turn
          return data
        }
        await walkDag({ root, depth: -1, signal, visit, links: decodableLinks })
        // A peer takes the last block of a stream for its root.
        await copy.put({ cid: root.toString(), data: await read(root) })
      }
      await copy.finish()
    } catch (err) {
      copy.abandon(err)
      throw err
    }
    for (const peer of peers) if (!copy.peers.includes(peer)) this.#spread.drop(peer, copy.failureOf(peer))
  }
}
