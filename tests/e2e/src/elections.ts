/**
 * The peer setup for election tests. It has no IPFS, since elections do not need it. It enables raft's debug log, which
 * the helpers in this file parse.
 */
export const PLAIN = {
  ipfs: { kubo: '/ip4/127.0.0.1/tcp/1' },
  env: { IPFS_CLUSTER_LOG_LEVEL: 'info,raft:debug' },
} as const

const LINE = /\traft\t(became leader|new leader)\t(\{.*\})$/gm

/** Tracks the leader of each term, as logged by the peers of one cluster. */
export class Elections {
  /**
   * For each term, how many times an election win was logged. A count above one violates raft's safety, even if the
   * same peer won each time.
   */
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

  get leadersPerTerm(): number {
    return Math.max(0, ...this.#won.values(), ...[...this.#seen.values()].map(({ size }) => size))
  }
}
