import * as z from 'zod'

/** The cluster's `max_voters`. Of two limits, the one with the higher revision is the later one. */
export const voterLimit = z.object({ maxVoters: z.int().nonnegative(), revision: z.int().nonnegative() })
export type VoterLimit = z.output<typeof voterLimit>

/** What a peer stores about the choice of voters. The log cannot hold it, since the log and snapshots have Go's format. */
export const voterRecord = z.object({
  limit: voterLimit.optional(),
  /** The `max_voters` of this peer's configuration that has already been put into effect. */
  setting: z.int().nonnegative().optional(),
  /** The voters that are known to work without a vote. All others keep their votes, since they may be Go peers. */
  replaceable: z.array(z.string()).readonly(),
})
export type VoterRecord = z.output<typeof voterRecord>
