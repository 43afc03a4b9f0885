import type { AbortOptions, PeerId, Pin, RestoredPin } from '@cluster/interface'
import { callOrDefault, callWhileResponsive, HOLDINGS, HOLDINGS_MAX, type Holding } from '@cluster/peer-kit/rpc'
import { PEER_TIMEOUT_MS, within } from '@cluster/runtime'
import type { UndoDeps } from './deps.ts'

export type Content = Pick<Pin, 'cid' | 'maxDepth'>
type Question = Content & { readonly isDryRun?: boolean | undefined }
type Finding = Pick<RestoredPin, 'content' | 'contentNote'>
/** `silent`: the call has failed. `unsupported`: the peer lacks the method, as Go does. */
type NoAnswer = 'silent' | 'unsupported'
/** What each peer has of one pin. */
type Answers = Map<PeerId, Holding | NoAnswer>

const NAMED_PEERS_MAX = 3

/**
 * Whether this peer's IPFS node has all blocks of the content, in the pinset or not. Except in a dry run, a running
 * collection does not delete them afterwards.
 */
export async function hasContent(
  deps: UndoDeps,
  { isDryRun, ...content }: Question,
  options: AbortOptions,
): Promise<boolean> {
  const { collections, checker } = deps
  if (!isDryRun) await collections.protect(content, options)
  const how = { depth: 'whole', priority: 'verify', client: 'undo', failsIfIdle: true } as const
  const { verdict } = await checker.check(content, { ...options, ...how })
  return verdict === 'intact'
}

/**
 * Finds out whether the peers still have the content that one undo restores. A pin in IPFS is believed. Otherwise the
 * blocks are read, because a collection leaves those that other pins share, which may include the root.
 */
export class ContentCheck {
  readonly #deps: UndoDeps
  readonly #options: AbortOptions
  readonly #namesPeers: boolean
  readonly #isDryRun: boolean
  /** These peers are not asked again, so that each costs one timeout at most. */
  readonly #failed = new Map<PeerId, NoAnswer>()

  constructor(
    deps: UndoDeps,
    {
      namesPeers,
      isDryRun = false,
      signal,
    }: { readonly namesPeers: boolean; readonly isDryRun?: boolean } & AbortOptions,
  ) {
    this.#deps = deps
    this.#options = signal ? { signal } : {}
    this.#namesPeers = namesPeers
    this.#isDryRun = isDryRun
  }

  /** Returns one finding for each item. It is empty if a peer has the content. */
  async of(contents: readonly Content[]): Promise<readonly Finding[]> {
    const { self, peerSet, policy } = this.#deps
    const others = new Set([...peerSet.storagePeers(), ...(policy.sync.offlinePeers?.() ?? [])])
    others.delete(self)
    const all = contents.map((content): [Content, Answers] => [content, new Map()])
    await this.#lookUp(self, all)
    const elsewhere = all.filter(([, answers]) => answers.get(self) !== 'pin')
    await Promise.all([...others].map((peer) => this.#lookUp(peer, elsewhere)))
    const findings: Finding[] = []
    for (const [content, answers] of all)
      findings.push((await this.#isStored(content, answers)) ? {} : this.#explain(answers))
    return findings
  }

  async #lookUp(peer: PeerId, items: readonly (readonly [Content, Answers])[]): Promise<void> {
    const { self, tracker, remote, clock } = this.#deps
    for (let at = 0; at < items.length; at += HOLDINGS_MAX) {
      const batch = items.slice(at, at + HOLDINGS_MAX)
      const cids = batch.map(([{ cid }]) => cid)
      const ask = async (to: AbortOptions): Promise<readonly (Holding | undefined)[] | NoAnswer> => {
        if (peer === self) return Promise.all(cids.map((cid) => tracker.holding(cid, to)))
        const bytes = await callOrDefault(remote, 'holdings', peer, cids, to)
        return bytes === 'unsupported' ? bytes : Array.from(bytes, (byte) => HOLDINGS[byte])
      }
      const holdings =
        this.#failed.get(peer) ?? (await this.#answerOf(within(clock, PEER_TIMEOUT_MS, this.#options, ask)))
      if (typeof holdings === 'string') this.#failed.set(peer, holdings)
      for (const [i, [, answers]] of batch.entries())
        answers.set(peer, typeof holdings === 'string' ? holdings : (holdings[i] ?? 'silent'))
    }
  }

  /** Reads the content where its root is. Afterwards, `root` in `answers` means that the copy is incomplete. */
  async #isStored(content: Content, answers: Answers): Promise<boolean> {
    if (answers.values().some((answer) => answer === 'pin')) return true
    for (const [peer, answer] of answers) {
      const isWhole = answer === 'root' && (await this.#read(peer, content))
      if (isWhole === true) return true
      if (isWhole !== false) answers.set(peer, isWhole)
    }
    return false
  }

  /** Takes as long as the content needs, unless the peer or its IPFS node stops responding. */
  async #read(peer: PeerId, content: Content): Promise<boolean | NoAnswer> {
    const { self, remote, clock } = this.#deps
    const failure = this.#failed.get(peer)
    if (failure !== undefined) return failure
    const startedAt = clock.monotonic()
    const question = { ...content, isDryRun: this.#isDryRun }
    const answer = await this.#answerOf(
      peer === self
        ? hasContent(this.#deps, question, this.#options)
        : callWhileResponsive(this.#deps, peer, this.#options, (to) =>
            callOrDefault(remote, 'hasContent', peer, question, to),
          ),
    )
    // A quick failure may concern only this content.
    if (typeof answer === 'string' && clock.monotonic() - startedAt >= PEER_TIMEOUT_MS) this.#failed.set(peer, answer)
    return answer
  }

  async #answerOf<T>(call: Promise<T>): Promise<T | NoAnswer> {
    try {
      return await call
    } catch (err) {
      this.#options.signal?.throwIfAborted()
      this.#deps.logger.debug('cannot ask a peer for restored content', { err })
      return 'silent'
    }
  }

  #explain(answers: Answers): Finding {
    const { unsupported, silent, root } = Object.groupBy(answers, ([, answer]) => answer)
    if (unsupported)
      return {
        content: 'unchecked',
        contentNote: 'the content was not checked: a peer that may have it does not support the check',
      }
    // The history does not record whether the content was ever fetched, so the note must not claim a loss.
    if (!silent)
      return { content: 'gone', contentNote: root ? 'no peer has all of the content' : 'no peer has the content' }
    const names = silent.map(([peer]) => this.#deps.peerNames.nameOf(peer) || peer)
    const who = this.#namesPeers && names.length <= NAMED_PEERS_MAX ? names.join(', ') : 'some peers'
    return {
      content: 'unknown',
      contentNote: `the content may be gone: ${who} cannot be asked, and no other peer has it`,
    }
  }
}
