import * as z from 'zod'
import { goDuration } from '../duration-codec.ts'

/**
 * Metadata of a configuration key. Used to write and display service.json, by `doctor`, and to generate the reference.
 */
export interface FieldMeta {
  /** What the key does, and what a larger or smaller value changes. */
  description?: string | undefined
  /** Why this Go setting has no effect in this implementation. `doctor` prints it. */
  noEffect?: string | undefined
  /** Another key of the section, which must be changed together with this one. */
  tiedTo?: string | undefined
  /** For a key without effect: the value that `init` of earlier Go releases wrote. `doctor` does not warn about it. */
  formerInit?: string
  /** Not written to the file as long as it has its initial value. */
  hidden?: boolean
  /** Never displayed. */
  secret?: boolean
  /** An empty string selects the default. */
  unsetByEmpty?: boolean
}

/** Adds a description to a key, for docs/reference/config.md and for editors. */
export const about = <S extends z.ZodType>(schema: S, ...sentences: readonly string[]): S =>
  schema.describe(sentences.join(' '))

/** Copies the description of a package's key to the service's own schema for that key. */
export const describedAs = <S extends z.ZodType>(key: z.ZodType, schema: S): S => about(schema, key.description ?? '')

/** The default value of a package's key. */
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

/** For keys in which 0 means the default, as in Go. */
export const orDefault = (value: number) =>
  z.codec(z.int(), z.int(), { decode: (n) => (n === 0 ? value : n), encode: (n) => n })

export const positiveInt = z.int().positive()
export const wholeNumber = z.int().nonnegative()
