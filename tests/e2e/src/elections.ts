import { expect } from 'vitest'
import { within } from './checks.ts'
import type { Peer } from './peer.ts'

/** Peers without IPFS, which has no part in elections, and with what raft says of those: this file reads it. */
export const PLAIN = {
  ipfs: { kubo: '/ip4/127.0.0.1/tcp/1' },
  env: { IPFS_CLUSTER_LOG_LEVEL: 'info,raft:debug' },
} as const

const LINE = /\traft\t(became leader|new leader)\t(\{.*\})$/gm

/** The leader of each term, as the peers of one cluster tell it themselves. */
export class Elections {
  /** How often a peer became the leader of a term: a second time is one too many, also for the same peer. */
  readonly #won = new Map<number, number>()
  readonly #seen = new Map<number, Set<string>>()

  read(log: string): void {
    for (const [, what, data = ''] of log.matchAll(LINE)) {
      const { term, leader }: { term: number; leader?: string } = JSON.parse(data)
      if (what === 'became leader') this.#won.set(term, (this.#won.get(term) ?? 0) + 1)
      else if (leader !== undefined) this.#seen.set(term, (this.#seen.get(term) ?? new Set()).add(leader))
    }
  }

  get count(): number {
    return this.#won.size
  }

  get leadersATerm(): number {
    return Math.max(0, ...this.#won.values(), ...[...this.#seen.values()].map(({ size }) => size))
  }
}

const TRIES = 5

/**
 * Waits until a peer that hears of no leader has asked for votes some times: long enough for whatever it must not do.
 */
export async function triesInVain(peer: Peer, peers: readonly Peer[]): Promise<void> {
  const before = peer.log.length
  await within(30_000, peers, async () => {
    const tries = peer.log.slice(before).match(/\tbecame pre-candidate\t/g) ?? []
    expect(tries.length, `elections that ${peer.name} has lost`).toBeGreaterThanOrEqual(TRIES)
  })
}
