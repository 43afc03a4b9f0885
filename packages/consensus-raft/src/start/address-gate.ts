import { ClusterError, errorText, type PeerId } from '@cluster/interface'
import type { Membership } from '../session/membership.ts'
import { type JoinDeps, learnAddresses } from './join.ts'

/**
 * Keeps a non-voter from accepting a vote until it has the addresses of the earlier members
 * (docs/internals/raft.md#membership-changes). Of any two voters, the later one can then dial the other.
 */
export class AddressGate {
  readonly #deps: JoinDeps
  readonly #membership: Pick<Membership, 'peers' | 'voters'>
  readonly #stop = new AbortController()
  #learning: Promise<void> | undefined
  #isOpen = false

  constructor(deps: JoinDeps, membership: Pick<Membership, 'peers' | 'voters'>) {
    this.#deps = deps
    this.#membership = membership
  }

  /** Throws STARTING while this peer asks `leader` for the addresses. The leader then repeats its request. */
  assertOpen(leader: PeerId): void {
    this.#isOpen ||= this.#learning === undefined && !this.#mayLackAddresses()
    if (this.#isOpen) return
    // One attempt has to do. A leader that has died promotes nobody, and one that is slow may need this vote.
    this.#learning ??= learnAddresses(this.#deps, leader, this.#stop.signal).then(
      () => {
        this.#isOpen = true
      },
      (err: unknown) => this.#deps.logger.debug(errorText(err)),
    )
    throw new ClusterError('STARTING', {})
  }

  async stop(): Promise<void> {
    this.#stop.abort(new ClusterError('STOPPED', {}))
    await this.#learning
  }

  /** Until the local log lists this peer, it may also lack earlier members. */
  #mayLackAddresses(): boolean {
    const { self, network } = this.#deps
    if (this.#membership.voters().includes(self)) return false
    const members = this.#membership.peers()
    return !members.includes(self) || members.some((id) => id !== self && network.book.addressesOf(id).length === 0)
  }
}
