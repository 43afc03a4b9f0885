import type { Clock, Logger, PeerId, Startable } from '@cluster/interface'
import { callAll, Loop } from '@cluster/runtime'
import type { RaftRemote } from '../remote.ts'
import type { Membership } from './membership.ts'

export interface RemovalWatchDeps {
  readonly self: PeerId
  readonly membership: Pick<Membership, 'successors' | 'confirmRemoved'>
  readonly remote: Pick<RaftRemote, 'id'>
  readonly intervalMs: number
  readonly clock: Clock
  readonly logger: Logger
}

/**
 * Finds out whether this peer's removal from the cluster is committed. A TypeScript leader notifies the removed peer of
 * the commit. A Go leader only sends the log entry of the removal, and then stops contacting the peer
 * (docs/go/raft.md#rules). With a Go leader, this peer therefore polls the remaining voters. The removal is committed
 * once a majority of them have that entry.
 */
export class RemovalWatch implements Startable {
  readonly #deps: RemovalWatchDeps
  readonly #loop: Loop

  constructor(deps: RemovalWatchDeps) {
    this.#deps = deps
    const { intervalMs, clock, logger } = deps
    const run = async (signal: AbortSignal) => void (await this.#poll(signal))
    this.#loop = new Loop({ name: 'checking whether this peer was removed', intervalMs, clock, logger, run })
  }

  start(): Promise<void> {
    return this.#loop.start()
  }

  stop(): Promise<void> {
    return this.#loop.stop()
  }

  async #poll(signal: AbortSignal): Promise<void> {
    const { self, membership, remote, clock } = this.#deps
    const others = membership.successors()
    let without = 0
    for await (const reply of callAll(others, (peer, call) => remote.id(peer, call), { clock, signal })) {
      if (!('value' in reply)) continue
      const { clusterPeers } = reply.value
      if (clusterPeers.length > 0 && !clusterPeers.includes(self)) without++
    }
    if (without > others.length / 2) membership.confirmRemoved()
  }
}
