export type JsonSchema = Readonly<Record<string, unknown>>
/** The named schemas of an OpenAPI document. */
export type Components = Map<string, JsonSchema>

/** Encodes an API type exactly as Go does, and decodes it. Decoding tolerates fields that older peers omit. */
export interface Codec<T> {
  /** The name of the type in the OpenAPI document. */
  readonly name: string
  encode(value: T): string
  /** Throws TypeError if the JSON has the wrong type. Missing fields get their zero value. */
  decode(json: unknown): T
  /** Returns the JSON schema, and adds the named schemas that it refers to. Every codec in `ROUTES` has this method. */
  describe?(components: Components): JsonSchema
}

/** A codec that passes any JSON through unchecked. */
export const anyJson = (name: string): Codec<unknown> => ({
  name,
  encode: (value) => JSON.stringify(value),
  decode: (json) => json,
})
