import type { AbortOptions, Clock, Logger, PeerId, Pin } from '@cluster/interface'
import type { Holding, Progress } from '@cluster/peer-kit/rpc'
import { PEER_TIMEOUT_MS, within } from '@cluster/runtime'
import type { Probe, Question } from './probe.ts'

/** A slow peer must not hold up the round of a background loop, which asks again anyway. */
const REPORTED_TIMEOUT_MS = 5_000

export type Content = Pick<Pin, 'cid' | 'maxDepth'>
/** `silent`: the call has failed. `unsupported`: the peer cannot tell, as Go cannot. */
type NoAnswer = 'silent' | 'unsupported'
/** What each peer has of one DAG. */
export type Answers = Map<PeerId, Holding | NoAnswer>

export interface InquiryDeps {
  readonly self: PeerId
  readonly probe: Probe
  readonly clock: Clock
  readonly logger: Logger
}

/**
 * The questions of one task to several peers, with a method for each level of proof. Each returns one map of answers
 * for each item (docs/internals/replication.md#asking-the-peers).
 */
export class Inquiry {
  readonly #deps: InquiryDeps
  readonly #options: AbortOptions
  /** These peers are not asked for blocks again, so that each costs one timeout at most. */
  readonly #silent = new Set<PeerId>()

  constructor(deps: InquiryDeps, { signal }: AbortOptions) {
    this.#deps = deps
    this.#options = signal ? { signal } : {}
  }

  /** The word of the trackers, with one call per peer. */
  async reported(
    items: readonly { readonly question: Question; readonly peers: readonly PeerId[] }[],
  ): Promise<readonly ReadonlyMap<PeerId, Progress>[]> {
    const { probe, clock } = this.#deps
    // A peer that is up but slow has not confirmed its replica, and must not be taken for absent.
    const all = items.map(({ question, peers }) => ({
      question,
      answers: new Map<PeerId, Progress>(peers.map((peer) => [peer, { status: 'queued' }])),
    }))
    const ask = async (peer: PeerId, to: AbortOptions) => {
      const own = all.filter(({ answers }) => answers.has(peer))
      const questions = own.map(({ question }) => question)
      let at = 0
      for await (const chunk of probe.progress(peer, questions, to)) {
        to.signal?.throwIfAborted()
        for (const progress of chunk) own[at++]?.answers.set(peer, progress)
      }
    }
    const asked = [...new Set(items.flatMap(({ peers }) => peers))]
    const timed = (peer: PeerId) => within(clock, REPORTED_TIMEOUT_MS, this.#options, (to) => ask(peer, to))
    await Promise.all(asked.map((peer) => this.#answerOf(peer, timed(peer))))
    return all.map(({ answers }) => answers)
  }

  /** What is in the IPFS nodes, in the pinset or not. */
  async stored(contents: readonly Content[], peers: readonly PeerId[]): Promise<readonly Answers[]> {
    const cids = contents.map(({ cid }) => cid)
    const ask = async (peer: PeerId) => {
      if (this.#silent.has(peer)) return 'silent'
      const holdings = await this.#answerOf(peer, this.#deps.probe.holdings(peer, cids, this.#options))
      if (holdings === 'silent') this.#silent.add(peer)
      return holdings
    }
    const replies = await Promise.all(peers.map(async (peer) => [peer, await ask(peer)] as const))
    return cids.map(
      (_, i) =>
        new Map(replies.map(([peer, reply]) => [peer, reply === 'silent' ? reply : (reply[i] ?? 'unsupported')])),
    )
  }

  /**
   * Looks for one whole copy, whose peer gets the answer `pin`. A pin in IPFS is believed. Otherwise the blocks are read,
   * because a collection leaves those that other pins share, which may include the root. Except in a dry run, a running
   * collection does not delete them afterwards.
   */
  async read(contents: readonly Content[], others: readonly PeerId[], isDryRun: boolean): Promise<readonly Answers[]> {
    const own = await this.stored(contents, [this.#deps.self])
    const lacking = contents.flatMap((content, i) => (own[i] && !isFound(own[i]) ? { content, answers: own[i] } : []))
    const elsewhere = await this.stored(
      lacking.map(({ content }) => content),
      others,
    )
    for (const [i, { content, answers }] of lacking.entries()) {
      for (const [peer, answer] of elsewhere[i] ?? []) answers.set(peer, answer)
      for (const [peer, answer] of answers)
        if (answer === 'root' && !isFound(answers)) answers.set(peer, await this.#readOn(peer, content, isDryRun))
    }
    return own
  }

  async #readOn(peer: PeerId, content: Content, isDryRun: boolean): Promise<Holding | NoAnswer> {
    const { probe, clock } = this.#deps
    if (this.#silent.has(peer)) return 'silent'
    const startedAt = clock.monotonic()
    const answer = await this.#answerOf(peer, probe.hasContent(peer, { ...content, isDryRun }, this.#options))
    // A quick failure may concern only this content.
    if (answer === 'silent' && clock.monotonic() - startedAt >= PEER_TIMEOUT_MS) this.#silent.add(peer)
    if (typeof answer === 'string') return answer
    return answer ? 'pin' : 'root'
  }

  async #answerOf<T>(peer: PeerId, call: Promise<T>): Promise<T | 'silent'> {
    try {
      return await call
    } catch (err) {
      this.#options.signal?.throwIfAborted()
      this.#deps.logger.debug('cannot ask a peer what it holds', { peer, err })
      return 'silent'
    }
  }
}

export const isFound = (answers: Answers): boolean => answers.values().some((answer) => answer === 'pin')
