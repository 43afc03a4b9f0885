import * as z from 'zod'

/** The metadata record. It is written with every batch, so that it is always consistent with the pins in the store. */
export const Meta = z.strictObject({
  format: z.literal(1),
  applied: z.int().nonnegative(),
  count: z.int().nonnegative(),
  digest: z
    .string()
    .regex(/^[0-9a-f]{16}$/)
    .optional(),
  trail: z.string().optional(),
})
export type StoreMeta = Omit<z.infer<typeof Meta>, 'format'>
