import type { FieldMeta } from '@cluster/interface/settings'
import * as z from 'zod'
import { serviceSchema } from './schema.ts'
import { REFERENCE_PREFIX } from './secret-references.ts'
import { leaves } from './walk.ts'

/**
 * The JSON Schema keywords that describe a setting. They are also used to generate the reference documentation of the
 * settings.
 */
export interface EditorSchema {
  description?: string
  /** The value that applies if the key is absent. */
  default?: unknown
  properties?: Record<string, EditorSchema>
  required?: readonly string[]
  anyOf?: readonly object[]
}

/**
 * The file name of the JSON Schema. The file is written next to service.json, and service.json refers to it by this
 * name.
 */
export const SCHEMA_FILE = 'service.schema.json'

/**
 * The top-level keys that service.json must contain. Any other top-level key may be omitted, and then gets its
 * defaults.
 */
const REQUIRED = ['cluster', 'consensus', 'informer']

const CUSTOM_META = [
  'noEffect',
  'tiedTo',
  'formerInit',
  'hidden',
  'secret',
  'unsetByEmpty',
] satisfies (keyof FieldMeta)[]

/** Lets the setting at `path` be a reference to a file too. */
function allowReference(properties: Record<string, EditorSchema>, [key = '', ...rest]: readonly string[]): void {
  const { description = '', default: absent, ...value } = properties[key] ?? {}
  const reference = { type: 'string', pattern: `^${REFERENCE_PREFIX}.` }
  if (rest.length > 0) allowReference(value.properties ?? {}, rest)
  else
    properties[key] = {
      description: `${description} \`${REFERENCE_PREFIX}PATH\` reads it from a file.`,
      default: absent,
      anyOf: [value, reference],
    }
}

/** Returns the JSON Schema of service.json. Editors use it for autocompletion, inline documentation and validation. */
export function editorSchema(): EditorSchema {
  const { properties = {}, ...schema }: EditorSchema = z.toJSONSchema(serviceSchema, {
    io: 'input',
    unrepresentable: 'any',
    override: ({ jsonSchema }) => {
      for (const name of CUSTOM_META) delete jsonSchema[name]
      if (jsonSchema.maximum === Number.MAX_SAFE_INTEGER) delete jsonSchema.maximum
      if (jsonSchema.minimum === Number.MIN_SAFE_INTEGER) delete jsonSchema.minimum
    },
  }) as EditorSchema
  for (const [name, group] of Object.entries(properties)) if (!REQUIRED.includes(name)) delete group.required
  for (const { path, meta } of leaves(serviceSchema)) if (meta.secret) allowReference(properties, path)
  return {
    ...schema,
    required: REQUIRED,
    properties: {
      $schema: { description: 'Location of this schema, for editors.' },
      source: {
        description: 'URL of a remote configuration to use instead of this file. It is fetched on every start.',
      },
      ...properties,
      datastore: { description: "Go's storage settings for crdt mode. They have no effect here." },
    },
  }
}
