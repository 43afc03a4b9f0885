import * as z from 'zod'
import { goDuration } from '../duration-codec.ts'

/**
 * Metadata of a configuration key. It is used to write and display service.json, and to generate the configuration
 * reference. The `doctor` command also reads it.
 */
export interface FieldMeta {
  /** What the key does, and what a larger or smaller value changes. */
  description?: string | undefined
  /** Why this Go setting has no effect in this implementation. `doctor` prints it. */
  noEffect?: string | undefined
  /** Another key of the section, which must be changed together with this one. */
  tiedTo?: string | undefined
  /**
   * For a key that has no effect: the value that `init` wrote in earlier Go releases. `doctor` does not warn if the key
   * still has this value.
   */
  formerInit?: string
  /** The key is omitted from service.json as long as it has its initial value. */
  hidden?: boolean
  /** The value is a secret, and is never displayed. */
  secret?: boolean
  /** An empty string selects the default. */
  unsetByEmpty?: boolean
}

/** Adds a description to a key, for docs/reference/config.md and for editors. */
export const about = <S extends z.ZodType>(schema: S, ...sentences: readonly string[]): S =>
  schema.describe(sentences.join(' '))

/**
 * Returns `schema` with the description of another schema, `key`. The service needs this when it overrides the schema
 * of a setting that is defined in another package.
 */
export const describedAs = <S extends z.ZodType>(key: z.ZodType, schema: S): S => about(schema, key.description ?? '')

/** Returns the default value that the schema of a configuration key defines. */
export const defaultOf = <S extends z.ZodType>(key: S): z.output<S> => key.parse(undefined)

/** Marks a key as having no effect. Its value is still validated, and `doctor` warns if it was changed. */
export const withoutEffect = <S extends z.ZodType>(schema: S, noEffect: string, tiedTo?: string): S =>
  schema.meta({ description: `No effect: ${noEffect}.`, noEffect, tiedTo })

/** Rejects the value that a codec is decoding. */
export const refuseValue = (ctx: z.core.ParsePayload, message: string): never => {
  ctx.issues.push({ code: 'custom', input: ctx.value, message })
  return z.NEVER
}

/** Reports an error from a check across several keys. The error names `key` and its value. */
export const refuseKey = <S extends object>(
  ctx: z.core.ParsePayload<S>,
  key: keyof S & string,
  message: string,
): void => {
  ctx.issues.push({ code: 'custom', path: [key], message, input: ctx.value[key], continue: true })
}

export const durationAtLeast = (minMs: number, text: string) => goDuration.refine((ms) => ms >= minMs, { error: text })

/** Returns a transform that replaces 0 with `value`, for settings in which 0 selects the default, as in Go. */
export const orDefault = (value: number) =>
  z.codec(z.int(), z.int(), { decode: (n) => (n === 0 ? value : n), encode: (n) => n })

export const positiveInt = z.int().positive()
export const wholeNumber = z.int().nonnegative()
