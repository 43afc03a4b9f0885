import * as z from 'zod'

/** Longer strings cannot be peer IDs, and would be slow to decode. */
export const peerId = z.string().max(128)

/** An older cluster: the member that showed its log, and the peerset and cluster ID in that log. */
export const olderCluster = z.object({ peer: peerId, members: z.array(peerId), group: z.string().optional() })

export type OlderCluster = z.infer<typeof olderCluster>

/** The content of `origin.json`: how a peer's cluster began (docs/internals/raft.md#a-second-cluster). */
export const origin = z.object({
  /**
   * `start`: a peer that found no log bootstrapped it unasked, so an older cluster of the same peers may exist.
   * `operator`: it was imported, restored or recovered.
   */
  by: z.enum(['start', 'operator']),
  /** The initial peers that have not yet said whether they have an older log. */
  unheard: z.array(z.string()).optional(),
  /** Set once `peer` has shown that an older cluster of `members` exists. */
  older: olderCluster.optional(),
})

export type Origin = z.infer<typeof origin>
