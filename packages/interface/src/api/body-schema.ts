import type * as z from 'zod'

/** The parts of zod that a body may use. Passing all of it would put every language of zod into the programs. */
export interface BodyZod
  extends Pick<
    typeof z,
    'strictObject' | 'array' | 'union' | 'literal' | 'enum' | 'string' | 'boolean' | 'number' | 'int'
  > {
  /** An object with any keys. */
  dictionary<Value extends z.ZodType>(
    value: Value,
  ): z.ZodType<Record<string, z.output<Value>>, Record<string, z.output<Value>>>
}

/**
 * The schema of a JSON request body. Unlike a response, a body is validated strictly, which zod does. The server passes
 * zod in, so that clients do not load it.
 */
export type BodySchema<Body extends z.ZodType = z.ZodType> = (zod: BodyZod) => Body
