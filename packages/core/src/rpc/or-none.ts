import type * as z from 'zod'

/** A value that may be absent. On the wire it is then `null`, or it is left out by a release that does not know it. */
export const orNone = <T>(schema: z.ZodType<T>) => schema.nullish().transform((value) => value ?? undefined)
