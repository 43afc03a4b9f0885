import type * as z from 'zod'

/** An optional value. On the wire it is `null` when absent, or omitted by a release that does not know the field. */
export const orNone = <T>(schema: z.ZodType<T>) => schema.nullish().transform((value) => value ?? undefined)
