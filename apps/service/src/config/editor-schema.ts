import type { FieldMeta } from '@cluster/interface/settings'
import * as z from 'zod'
import { serviceSchema } from './schema.ts'

/** The parts of a JSON Schema that the reference shows, too. */
export interface EditorSchema {
  description?: string
  /** The value that applies if the key is absent. */
  default?: unknown
  properties?: Record<string, EditorSchema>
  required?: readonly string[]
}

/** The JSON Schema is written beside service.json, which refers to it by this name. */
export const SCHEMA_FILE = 'service.schema.json'

/** Other groups have defaults when they are absent, and so have their sections. */
const REQUIRED = ['cluster', 'consensus', 'informer']

const OURS = ['noEffect', 'tiedTo', 'formerInit', 'hidden', 'secret', 'unsetByEmpty'] satisfies (keyof FieldMeta)[]

/** service.json as a JSON Schema, by which editors complete and explain keys, and mark what the program would refuse. */
export function editorSchema(): EditorSchema {
  const { properties = {}, ...schema }: EditorSchema = z.toJSONSchema(serviceSchema, {
    io: 'input',
    unrepresentable: 'any',
    override: ({ jsonSchema }) => {
      for (const name of OURS) delete jsonSchema[name]
      if (jsonSchema.maximum === Number.MAX_SAFE_INTEGER) delete jsonSchema.maximum
      if (jsonSchema.minimum === Number.MIN_SAFE_INTEGER) delete jsonSchema.minimum
    },
  }) as EditorSchema
  for (const [name, group] of Object.entries(properties)) if (!REQUIRED.includes(name)) delete group.required
  return {
    ...schema,
    required: REQUIRED,
    properties: {
      $schema: { description: 'Where this schema is, for editors.' },
      source: { description: 'URL of a configuration that counts instead of this file. It is fetched at every start.' },
      ...properties,
    },
  }
}
