import { type AbortOptions, ClusterError } from '@cluster/interface'
import type { RaftNode } from '@cluster/raft'
import { unlessAborted } from '@cluster/runtime'

type Raft = Pick<RaftNode, 'status' | 'appliedIndex' | 'entriesAfter' | 'waitApplied'>

/** Orders the leader's proposals of account commands, so that one can depend on the state that it will be applied to. */
export class CommandGate {
  readonly #raft: Raft
  readonly #inFlight = new Set<Promise<unknown>>()
  /** Set while a conditional proposal holds back later ones. It never rejects. */
  #held: Promise<unknown> | undefined

  constructor(raft: Raft) {
    this.#raft = raft
  }

  async pass<T>(propose: () => Promise<T>): Promise<T> {
    while (this.#held !== undefined) await this.#held
    const proposal = propose()
    this.#inFlight.add(proposal)
    try {
      return await proposal
    } finally {
      this.#inFlight.delete(proposal)
    }
  }

  /** Proposes only if `condition` holds once all earlier commands are applied. Throws NOT_LEADER. */
  async passIf<T>(condition: () => boolean, propose: () => Promise<T>, options: AbortOptions): Promise<T | undefined> {
    while (this.#held !== undefined) await this.#held
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#held = promise
    try {
      const raft = this.#raft
      await unlessAborted(Promise.allSettled(this.#inFlight), options.signal)
      const term = this.#ownTerm()
      // The log may also end in cancelled proposals, and in those of an earlier leader.
      const last = raft.entriesAfter(raft.appliedIndex).at(-1)
      if (last !== undefined) await raft.waitApplied(last.index, options)
      return this.#ownTerm() === term && condition() ? await propose() : undefined
    } finally {
      this.#held = undefined
      resolve()
    }
  }

  #ownTerm(): number {
    const { role, term } = this.#raft.status()
    if (role !== 'leader') throw new ClusterError('NOT_LEADER', {})
    return term
  }
}
