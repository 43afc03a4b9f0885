import * as z from 'zod'

/** The metadata record. It is written with every batch, so that it is always consistent with the pins in the store. */
export const Meta = z.strictObject({
  /**
   * Format 2 has a secondary index. A release before 1.0.0 (data format 3) would take its entries for pins. Instead,
   * that release fails to parse this record, and rebuilds the store from the raft log or the crdt DAG.
   */
  format: z.literal([1, 2]),
  applied: z.int().nonnegative(),
  count: z.int().nonnegative(),
  digest: z
    .string()
    .regex(/^[0-9a-f]{16}$/)
    .optional(),
  trail: z.string().optional(),
  /** True if the secondary index is complete. While it is being built: the last indexed key, in hex. */
  indexed: z.union([z.literal(true), z.hex()]).optional(),
})
export type StoreMeta = Omit<z.infer<typeof Meta>, 'format'>
