import { PIN_TYPE_NAMES } from '@cluster/interface'
import * as z from 'zod'
import { AGE_HEADERS } from './age-headers.ts'
import { NDJSON } from './in-band-error.ts'
import { CONSISTENT, PIN_OPTIONS, PIN_TYPE_FILTER, SELECTION, STATUS_FILTER } from './parameters.ts'
import type { Parameter, Route } from './route.ts'
import { PATH_NAMESPACES, ROUTES } from './routes.ts'
import { SCHEMAS } from './schemas.ts'
import { STATUS_FILTER_WORDS } from './status-json.ts'

type Json = Readonly<Record<string, unknown>>

const reference = (name: string): Json => ({ $ref: `#/components/schemas/${name}` })
const json = (schema: Json): Json => ({ content: { 'application/json': { schema } } })

const FILTER_WORDS: ReadonlyMap<Parameter, readonly string[]> = new Map([
  [PIN_TYPE_FILTER, Object.values(PIN_TYPE_NAMES).filter((name) => name !== 'bad-type')],
  [STATUS_FILTER, STATUS_FILTER_WORDS],
])

const queryParameter = (parameter: Parameter): Json => {
  const { name, type, text } = parameter
  const words = FILTER_WORDS.get(parameter)
  const item = words === undefined ? { type: 'string' } : { type: 'string', enum: words }
  const list = { schema: { type: 'array', items: item }, style: 'form', explode: false }
  return { name, in: 'query', description: text, ...(type === 'list' ? list : { schema: { type } }) }
}

const PATH_PARAMETERS: Readonly<Record<string, Json>> = {
  hash: { description: 'CID', schema: { type: 'string' } },
  peer: { description: 'peer id', schema: { type: 'string' } },
  name: { description: 'name of the metric', schema: { type: 'string' } },
  operation: { description: 'id of an operation in the history', schema: { type: 'string' } },
  namespace: { description: 'kind of path', schema: { type: 'string', enum: PATH_NAMESPACES } },
  path: { description: 'the path below; may contain slashes', schema: { type: 'string' } },
}

/** `/pins/:hash` as `/pins/{hash}`. */
const templateOf = ({ path }: Route): string => path.replace(/:(\w+)/g, '{$1}').replace('*', '{path}')

const pathParameters = (template: string): readonly Json[] =>
  [...template.matchAll(/\{(\w+)\}/g)].map(([, name = '']) => ({
    name,
    in: 'path',
    required: true,
    ...PATH_PARAMETERS[name],
  }))

const LINES =
  'One JSON object a line. An error after the first line is a trailer `X-Stream-Error` that is not empty; with' +
  ' `Accept: application/x-ndjson` it is the last line, too.'

const EVENTS =
  'Server-sent events without end: `event` is the type, `id` the log index, `data` a Change; an error is the event' +
  ' `stream_error`, the last one. With `Accept: application/x-ndjson` one Change a line.'

const FILE = 'One JSON object a line. If it cannot be completed, the connection is cut, and the last line is missing.'

/** The two forms of a list. `whole` are other possible answers in the first form. */
const lines = (item: Json, whole: readonly Json[] = []): { content: Json } => ({
  content: {
    'application/json': { schema: whole.length === 0 ? item : { anyOf: [item, ...whole] } },
    [NDJSON]: { schema: { anyOf: [item, reference('StreamError')] } },
  },
})

const ERROR: Json = {
  description: 'An error.',
  headers: {
    'X-Cluster-Error': { description: 'name of the error, where it has one', schema: { type: 'string' } },
  },
  ...json(reference('Error')),
}

const AGE: Json = {
  headers: {
    [AGE_HEADERS.appliedIndex]: {
      description: 'index of the last log entry that the pinset of this peer holds',
      schema: { type: 'integer' },
    },
    [AGE_HEADERS.ageMs]: {
      description: 'milliseconds since this peer held everything that was committed; missing while it does not know',
      schema: { type: 'integer' },
    },
  },
}

const successOf = ({ answer, query }: Route): Json => {
  const age = query.includes(CONSISTENT) ? AGE : {}
  switch (answer.kind) {
    case 'nothing':
      return { 204: { description: 'Done.' } }
    case 'file': {
      const content = { 'application/octet-stream': { schema: { type: 'string', format: 'binary' } } }
      return { 200: { description: 'The content.', content } }
    }
    case 'one': {
      const ok = { description: 'The answer.', ...age, ...json(reference(answer.codec.name)) }
      if (answer.status === undefined) return { 200: ok }
      const notNow = json({ anyOf: [reference(answer.codec.name), reference('Error')] })
      return { 200: ok, 503: { description: 'Not now.', ...age, ...notNow } }
    }
    case 'stream':
      return {
        200: { description: LINES, ...age, ...lines(reference(answer.codec.name)) },
        204: { description: 'There is none.', ...age },
      }
    case 'text':
      return { 200: { description: FILE, content: { [NDJSON]: { schema: reference(answer.codec.name) } } } }
    case 'events': {
      const { content } = lines(reference(answer.codec.name))
      const forms = { 'text/event-stream': { schema: { type: 'string' } }, [NDJSON]: content[NDJSON] }
      return { 200: { description: EVENTS, ...age, content: forms } }
    }
    case 'add': {
      const line = reference(answer.codec.name)
      const list = { type: 'array', items: line }
      return { 200: { description: `${LINES} One list without stream-channels.`, ...lines(line, [list]) } }
    }
  }
}

const BODIES: Readonly<Record<NonNullable<Route['body']>, Json>> = {
  json: json({ type: 'object', properties: { peer_id: { type: 'string' } }, required: ['peer_id'] }),
  lines: { content: { [NDJSON]: { schema: reference('BackupLine') } } },
  changes: { content: { [NDJSON]: { schema: reference('BulkLine') } } },
  multipart: {
    content: {
      'multipart/form-data': {
        schema: {
          type: 'object',
          properties: { file: { type: 'array', items: { type: 'string', format: 'binary' } } },
        },
      },
    },
  },
}

/** Routes with these parameters also accept metadata, whose names are not fixed. */
const WITH_METADATA: readonly (readonly [readonly Parameter[], string])[] = [
  [PIN_OPTIONS, 'Metadata of the pin comes as parameters `meta-KEY=value`.'],
  [SELECTION, 'Parameters `meta-KEY=value` select pins that have this metadata.'],
]
const descriptionOf = ({ query }: Route): Json => {
  const [, description] = WITH_METADATA.find(([[first]]) => first !== undefined && query.includes(first)) ?? []
  return description === undefined ? {} : { description }
}

const operationOf = (name: string, route: Route): Json => {
  const parameters = [...pathParameters(templateOf(route)), ...route.query.map(queryParameter)]
  return {
    operationId: name,
    summary: route.text,
    ...descriptionOf(route),
    ...(parameters.length === 0 ? {} : { parameters }),
    ...(route.body === undefined ? {} : { requestBody: { required: true, ...BODIES[route.body] } }),
    responses: { ...successOf(route), default: ERROR },
    security: route.open ? [] : [{}, { basic: [] }, { token: [] }],
  }
}

const pathsOf = (): Json => {
  const paths: Record<string, Record<string, Json>> = {}
  for (const [name, route] of Object.entries<Route>(ROUTES)) {
    const template = templateOf(route)
    paths[template] = { ...paths[template], [route.method.toLowerCase()]: operationOf(name, route) }
  }
  return paths
}

const schemasOf = (): Json => {
  const registry = z.registry<{ id: string }>()
  for (const [id, schema] of Object.entries(SCHEMAS)) registry.add(schema, { id })
  const { schemas } = z.toJSONSchema(registry, { uri: (id) => `#/components/schemas/${id}` })
  return Object.fromEntries(
    Object.entries(schemas).map(([id, { $schema: _dialect, $id: _place, ...schema }]) => [id, schema]),
  )
}

/** The OpenAPI 3.1 document of the REST API, made from the contract. */
export const openApiDocument = (version: string): Json => ({
  openapi: '3.1.0',
  info: { title: 'IPFS Cluster REST API', version },
  servers: [{ url: 'http://127.0.0.1:9094' }],
  paths: pathsOf(),
  components: {
    schemas: schemasOf(),
    securitySchemes: {
      basic: { type: 'http', scheme: 'basic' },
      token: { type: 'http', scheme: 'bearer', bearerFormat: 'JWT' },
    },
  },
})
