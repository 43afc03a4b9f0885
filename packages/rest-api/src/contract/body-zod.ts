import type { BodyZod } from '@cluster/interface/api'
import * as z from 'zod'

/**
 * An object with any keys. `z.record` would drop the key `__proto__`, and a filter without its only key selects
 * everything.
 */
function dictionary<Value extends z.ZodType>(value: Value): z.ZodType<Dictionary<Value>, Dictionary<Value>> {
  const record = z.record(z.string(), value)
  const schema = z.unknown().check(({ value: input, issues }) => {
    const own = Object.getOwnPropertyDescriptor(input ?? {}, '__proto__')
    const dropped = (own && value.safeParse(own.value).error?.issues) ?? []
    const all = [
      ...(record.safeParse(input).error?.issues ?? []),
      ...dropped.map((issue) => ({ ...issue, path: ['__proto__', ...issue.path] })),
    ]
    for (const { message, path } of all) issues.push({ code: 'custom', input, message, path })
  })
  const { $schema: _dialect, ...json } = z.toJSONSchema(record)
  // The check has established the type. `z.custom` would need no cast, but has no JSON Schema.
  return schema.meta(json) as z.ZodType<Dictionary<Value>, Dictionary<Value>>
}
type Dictionary<Value> = Record<string, z.output<Value>>

export const ZOD: BodyZod = {
  strictObject: z.strictObject,
  array: z.array,
  dictionary,
  union: z.union,
  literal: z.literal,
  enum: z.enum,
  string: z.string,
  boolean: z.boolean,
  number: z.number,
  int: z.int,
}
