import {
  type AbortOptions,
  type CidText,
  type Clock,
  type PeerId,
  type PinInfo,
  type Replica,
  replicaOf,
  TrackerStatus,
  type UnixNanos,
} from '@cluster/interface'
import type {
  ContentRequest,
  Holding,
  Progress,
  ProgressQuestion,
  ReadRequest,
  ReadResult,
  RemotePeers,
} from '@cluster/peer-kit/rpc'
import { callOrDefault, callWhileResponsive, HOLDINGS, HOLDINGS_MAX, PROGRESS_MAX } from '@cluster/peer-kit/rpc'
import { PEER_TIMEOUT_MS, within } from '@cluster/runtime'
import { mapInParallel } from '@cluster/runtime/parallel'
import { LOOKUP_CONCURRENCY, type OwnHoldings } from './own-holdings.ts'

const HOLDINGS_CALLS = 8

export interface ProbeDeps {
  readonly self: PeerId
  readonly remote: Pick<
    RemotePeers,
    | 'status'
    | 'progress'
    | 'holdings'
    | 'blockGet'
    | 'storesWhole'
    | 'orphans'
    | 'hasContent'
    | 'readReplica'
    | 'version'
  >
  /** Undefined for the tracker, which is built earlier, and asks only other peers. */
  readonly own?: OwnHoldings
  readonly clock: Clock
}

/** `since` is when the pin was written. A Go peer is not asked for the mode, and may report an older pin of the CID. */
export type Question = ProgressQuestion & { readonly since?: UnixNanos | undefined }

/**
 * Asks one peer what it has (docs/internals/replication.md#asking-the-peers). It owns the size of each call, the
 * shortcut for this peer, and the fallbacks for Go.
 */
export class Probe {
  readonly #deps: ProbeDeps

  constructor(deps: ProbeDeps) {
    this.#deps = deps
  }

  status(peer: PeerId, cid: CidText, options: AbortOptions): Promise<PinInfo> {
    return this.#own(peer)?.status(cid, options) ?? this.#deps.remote.status(peer, cid, options)
  }

  /** Yields the answers in order. A Go peer gives one at a time, so a caller that gives up keeps the first ones. */
  async *progress(
    peer: PeerId,
    asked: readonly Question[],
    options: AbortOptions,
  ): AsyncGenerator<readonly Progress[]> {
    const own = this.#own(peer)
    for (const batch of batchesOf(asked, PROGRESS_MAX)) {
      const questions = batch.map(({ since: _, ...question }) => question)
      const answers = await (own
        ? Promise.all(questions.map((question) => own.progress(question, options)))
        : callOrDefault(this.#deps.remote, 'progress', peer, questions, options))
      if (answers !== 'unsupported') yield answers
      else
        for (const { cid, account, since } of batch) {
          // A Go peer applies no requests of accounts.
          const info = account === undefined ? await this.status(peer, cid, options) : undefined
          yield [progressFor(info ? replicaOf(peer, info, since).state : 'queued')]
        }
    }
  }

  /** Whether the peer has pinned at least the root block. Throws for a Go peer. */
  async pinsRoot(peer: PeerId, cid: CidText, options: AbortOptions): Promise<boolean> {
    const question = { cid, mode: 'direct' } as const
    const own = await this.#own(peer)?.progress(question, options)
    return (own ?? (await this.#deps.remote.progress(peer, [question], options))[0])?.status === 'pinned'
  }

  /**
   * How much of each DAG the peer has. An answer is undefined if the peer cannot tell: a Go peer knows only the pins that
   * are allocated to it, and a peer that does not trust this one tells nothing. Throws if a call fails or times out.
   */
  async holdings(peer: PeerId, cids: readonly CidText[], options: AbortOptions): Promise<(Holding | undefined)[]> {
    const { remote, clock } = this.#deps
    const ask = async (batch: readonly CidText[], to: AbortOptions) => {
      const bytes = await (this.#own(peer)?.holdings(batch, to) ?? callOrDefault(remote, 'holdings', peer, batch, to))
      if (bytes !== 'unsupported') return batch.map((_, i) => HOLDINGS[bytes[i] ?? -1])
      return mapInParallel(batch, LOOKUP_CONCURRENCY, async (cid) => {
        const info = await callOrDefault(remote, 'status', peer, cid, to)
        return info !== 'unsupported' && info.status === TrackerStatus.pinned ? ('pin' as const) : undefined
      })
    }
    const askInTime = (batch: readonly CidText[]) => within(clock, PEER_TIMEOUT_MS, options, (to) => ask(batch, to))
    return (await mapInParallel([...batchesOf(cids, HOLDINGS_MAX)], HOLDINGS_CALLS, askInTime)).flat()
  }

  /** Whether the peer has the blocks of a pin, even if IPFS has not pinned them. Throws for a Go peer. */
  async stores(peer: PeerId, cid: CidText, part: 'root' | 'whole', options: AbortOptions): Promise<boolean> {
    const { remote } = this.#deps
    const own = this.#own(peer)
    if (part === 'whole') return own?.storesWhole(cid, options) ?? remote.storesWhole(peer, cid, options)
    return own?.hasRoot(cid, options) ?? (await remote.blockGet(peer, cid, options)).length > 0
  }

  /** Waits for the peer's scan of IPFS, and returns up to `ORPHANS_MAX` of its orphans. */
  orphans(peer: PeerId, options: AbortOptions): Promise<readonly CidText[]> {
    return this.#own(peer)?.orphans(options) ?? callOrDefault(this.#deps.remote, 'orphans', peer, options)
  }

  /** Has the peer read all blocks. That takes as long as it needs, unless the peer or its IPFS node stops responding. */
  hasContent(peer: PeerId, request: ContentRequest, options: AbortOptions): Promise<boolean | 'unsupported'> {
    const call = (to: AbortOptions) => callOrDefault(this.#deps.remote, 'hasContent', peer, request, to)
    return this.#own(peer)?.hasContent(request, options) ?? callWhileResponsive(this.#deps, peer, options, call)
  }

  /** Does not wait for a long read: ask again while the result is `reading`. A failed call yields `unknown`. */
  async read(peer: PeerId, request: ReadRequest, options: AbortOptions): Promise<ReadResult> {
    const { remote, clock } = this.#deps
    const call = (to: AbortOptions) => callOrDefault(remote, 'readReplica', peer, request, to)
    try {
      const result = await (this.#own(peer)?.readReplica(request, options) ??
        within(clock, PEER_TIMEOUT_MS, options, call))
      // A Go peer cannot read its replica, and has to be believed.
      return result === 'unsupported' ? 'intact' : result
    } catch {
      options.signal?.throwIfAborted()
      return 'unknown'
    }
  }

  #own(peer: PeerId): OwnHoldings | undefined {
    return peer === this.#deps.self ? this.#deps.own : undefined
  }
}

const progressFor = (state: Replica['state']): Progress =>
  state === 'unreachable' ? { status: 'queued', isUnreachable: true } : { status: state }

function* batchesOf<T>(items: readonly T[], size: number): Generator<readonly T[]> {
  for (let at = 0; at < items.length; at += size) yield items.slice(at, at + size)
}
