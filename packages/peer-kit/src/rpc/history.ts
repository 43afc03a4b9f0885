import * as z from 'zod'

const index = z.int().nonnegative()

/** The log indexes after `after`, up to and including `through`. */
export const historyRequest = z.object({ after: index, through: index }).readonly()
export type HistoryRequest = z.infer<typeof historyRequest>

export const historyPage = z.object({
  /** `value` is the stored history entry in base64. `heldMs` is how much longer its content is kept for undo. */
  entries: z.array(z.object({ index, value: z.string(), heldMs: z.number().nonnegative() })).readonly(),
  hasMore: z.boolean(),
  /** Whether the peer has seen every log entry of the range. */
  isComplete: z.boolean(),
  /**
   * The operations whose history is incomplete on the peer, because its retention or size limit has dropped some of
   * their entries.
   */
  truncated: z.array(z.string().max(64)).max(1_000).readonly(),
})
export type HistoryPage = z.infer<typeof historyPage>
