import * as z from 'zod'

/** The parts of zod that a body may use. Passing all of it would put every language of zod into the programs. */
export const ZOD = {
  strictObject: z.strictObject,
  array: z.array,
  record: z.record,
  union: z.union,
  literal: z.literal,
  enum: z.enum,
  string: z.string,
  boolean: z.boolean,
  number: z.number,
  int: z.int,
}

/**
 * The schema of a JSON request body. Unlike a response, a body is validated strictly, which zod does. The server passes
 * zod in, so that clients do not load it.
 */
export type BodySchema<Body extends z.ZodType = z.ZodType> = (zod: typeof ZOD) => Body
