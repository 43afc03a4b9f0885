import type * as z from 'zod'

/**
 * The schema of an optional value. An absent value is sent as `null`. A release that does not know the field omits it
 * altogether.
 */
export const orNone = <T>(schema: z.ZodType<T>) => schema.nullish().transform((value) => value ?? undefined)
