import * as z from 'zod'

/** The content of `origin.json`: how a peer's cluster began (docs/raft.md#a-second-cluster). */
export const origin = z.object({
  /**
   * `start`: a peer that found no log bootstrapped it unasked, so an older cluster of the same peers may exist.
   * `operator`: it was imported, restored or recovered.
   */
  by: z.enum(['start', 'operator']),
  /** The initial peers that have not yet said whether they have an older log. */
  unheard: z.array(z.string()).optional(),
  /** Set once `peer` has shown that an older cluster of `members` exists. */
  older: z.object({ peer: z.string(), members: z.array(z.string()) }).optional(),
})

export type Origin = z.infer<typeof origin>
