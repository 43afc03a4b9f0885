/** Has a peer that stores a version compare it with another (docs/internals/sizing-versions.md). */

import type { AbortOptions, CidText, Clock, Logger, PeerId, PeerSet } from '@cluster/interface'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import type { Compared, Comparison, RemotePeers } from '@cluster/peer-kit/rpc'
import { within } from '@cluster/runtime'
import { lru } from '@cluster/runtime/lru'
import { differenceOf } from './difference.ts'
import type { Placement } from './ports.ts'

/** Only a hung peer takes this long: a first version with millions of blocks takes minutes. */
const TIMEOUT_MS = 3_600_000
const SERIES_MAX = 10_000

export interface Question extends Comparison {
  readonly cid: CidText
}

interface Deps {
  readonly self: PeerId
  readonly ipfs: Pick<IpfsPort, 'blockGet' | 'blockSizes'>
  readonly remote: Pick<RemotePeers, 'progress'>
  readonly placement: Pick<Placement, 'isUp'>
  readonly peerSet: Pick<PeerSet, 'storagePeers'>
  readonly clock: Clock
  readonly logger: Logger
}

export class VersionComparer {
  readonly #deps: Deps
  /** For each series, the latest root in whose DAG this peer has found all declared sizes to be true. */
  readonly #trueRoots = lru<CidText>(SERIES_MAX)

  constructor(deps: Deps) {
    this.#deps = deps
  }

  /** Asks the holders in turn, until one knows all that is asked. No allocations stand for all peers. */
  async ask(question: Question, allocations: readonly PeerId[], options: AbortOptions): Promise<Compared> {
    const { self, remote, placement, peerSet, clock, logger } = this.#deps
    const { cid, ...compare } = question
    const holders = allocations.length > 0 ? allocations : peerSet.storagePeers()
    // The order is fixed, so that each night asks the peer that has checked the night before.
    const others = holders.filter((peer) => peer !== self && placement.isUp(peer)).sort()
    const peers = holders.includes(self) ? [self, ...others] : others
    const call = async (peer: PeerId, to: { signal: AbortSignal }) =>
      peer === self
        ? this.answer(question, to)
        : (await remote.progress(peer, [{ cid, mode: 'recursive', compare }], to))[0]?.compared
    let found: Compared = {}
    for (const peer of peers) {
      try {
        found = { ...found, ...(await within(clock, TIMEOUT_MS, options, (to) => call(peer, to))) }
      } catch (err) {
        options.signal?.throwIfAborted()
        logger.debug('cannot have a peer compare two versions', { peer, cid, err })
      }
      const hasSize = compare.series === undefined || found.size !== undefined || found.isFalse
      if (hasSize && (compare.base === undefined || found.added !== undefined)) break
    }
    return found
  }

  /** Leaves out what this peer cannot tell from its own blocks. */
  async answer({ cid, series, base }: Question, { signal = new AbortController().signal }: AbortOptions) {
    const { ipfs, logger } = this.#deps
    const from = (base: CidText | undefined) =>
      differenceOf({ ipfs, signal }, cid, base).catch((err: unknown) => {
        signal.throwIfAborted()
        logger.debug('cannot compare two versions', { cid, base, err })
        return undefined
      })
    const ofBase = base === undefined ? undefined : await from(base)
    const compared: Compared = ofBase === undefined ? {} : { added: ofBase.added }
    if (series === undefined) return compared
    const trusted = this.#trueRoots.get(series)
    // The trusted version may have been removed and collected since.
    const checked = (trusted && (trusted === base ? ofBase : await from(trusted))) || (await from(undefined))
    if (checked === undefined) return compared
    if (checked.size === undefined) return { ...compared, isFalse: true }
    this.#trueRoots.set(series, cid)
    return { ...compared, size: checked.size }
  }
}
