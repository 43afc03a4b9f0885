import { PATH_NAMESPACES, PIN_TYPE_NAMES } from '@cluster/interface'
import type { Components, JsonSchema as Json, Parameter, Route } from '@cluster/interface/api'
import {
  backupLine,
  CONSISTENT,
  PIN_OPTIONS,
  PIN_TYPE_FILTER,
  ROUTES,
  SELECTION,
  STATUS_FILTER,
  STATUS_FILTER_NAMES,
  s,
} from '@cluster/interface/api'
import * as z from 'zod'
import { AGE_HEADERS } from './age-headers.ts'
import { ZOD } from './body-zod.ts'
import { BULK_LINE } from './bulk-json.ts'
import { UPLOAD_TYPE } from './content-types.ts'
import { inBandError, MISSING_BLOCK, NDJSON } from './in-band-error.ts'

const reference = (name: string): Json => ({ $ref: `#/components/schemas/${name}` })
const json = (schema: Json): Json => ({ content: { 'application/json': { schema } } })

const FILTER_VALUES: ReadonlyMap<Parameter, readonly string[]> = new Map([
  [PIN_TYPE_FILTER, Object.values(PIN_TYPE_NAMES).filter((name) => name !== 'bad-type')],
  [STATUS_FILTER, STATUS_FILTER_NAMES],
])

const queryParameter = (parameter: Parameter): Json => {
  const { name, type, text } = parameter
  const values = FILTER_VALUES.get(parameter)
  const item = values === undefined ? { type: 'string' } : { type: 'string', enum: values }
  const list = { schema: { type: 'array', items: item }, style: 'form', explode: false }
  return { name, in: 'query', description: text, ...(type === 'list' ? list : { schema: { type } }) }
}

const PATH_PARAMETERS: Readonly<Record<string, Json>> = {
  hash: { description: 'CID', schema: { type: 'string' } },
  peer: { description: "a peer's ID, its name, or a unique prefix of its ID", schema: { type: 'string' } },
  account: { description: 'account name', schema: { type: 'string' } },
  bucket: { description: 'bucket name', schema: { type: 'string' } },
  name: { description: 'name of the metric, pin or denylist', schema: { type: 'string' } },
  operation: { description: 'id of an operation in the history', schema: { type: 'string' } },
  id: { description: 'id of the invitation, token or pin request', schema: { type: 'string' } },
  path: { description: 'the rest of the path; may contain slashes', schema: { type: 'string' } },
}

/** Converts `/pins/:hash` to `/pins/{hash}`. */
const templateOf = ({ path }: Route): string => path.replace(/:(\w+)/g, '{$1}').replace('*', '{path}')

const pathParameters = (route: Route): readonly Json[] =>
  [...templateOf(route).matchAll(/\{(\w+)\}/g)].map(([, name = '']) => ({
    name,
    in: 'path',
    required: true,
    ...(PATH_PARAMETERS[name] ?? { schema: { type: 'string' } }),
    ...(name === 'namespace' && {
      description: 'path namespace',
      schema: { type: 'string', enum: route.namespaces ?? PATH_NAMESPACES },
    }),
  }))

const LINES =
  'One JSON object per line. An error after the first line is reported in a non-empty `X-Stream-Error` trailer; with' +
  ' `Accept: application/x-ndjson` it is also sent as the last line.'

const ADDED =
  'One JSON object per line. The root comes once its pin is committed. An error after the response has started is its' +
  ' last line, a StreamError, and the connection is then broken unless the request has `Accept: application/x-ndjson`.' +
  " Go's client, and a request with `TE: trailers`, get an `X-Stream-Error` trailer instead. With" +
  ' `stream-channels=false`, a single JSON array.'

const EVENTS =
  'An endless stream of server-sent events. In each, `event` is the type of the change, `id` is its log index, and `data` is a Change object. An error ends the stream' +
  ' with a `stream_error` event. With `Accept: application/x-ndjson`, the response has one Change object per line instead.'

const FILE =
  'One JSON object per line. On an error the connection is closed, so the final line, which holds the checksum, is missing.'

/**
 * Describes a streamed response in its two media types, JSON and NDJSON. `alternatives` are the schemas of other bodies
 * that the `application/json` response may have.
 */
const lines = (item: Json, alternatives: readonly Json[] = []): { content: Json } => ({
  content: {
    'application/json': { schema: alternatives.length === 0 ? item : { anyOf: [item, ...alternatives] } },
    [NDJSON]: { schema: { anyOf: [item, reference('StreamError')] } },
  },
})

const ERROR: Json = {
  description: 'An error.',
  headers: {
    'X-Cluster-Error': { description: 'machine-readable error code, if there is one', schema: { type: 'string' } },
  },
  ...json(reference('Error')),
}

const AGE: Json = {
  headers: {
    [AGE_HEADERS.appliedIndex]: {
      description: 'index of the last log entry applied to the pinset of this peer',
      schema: { type: 'integer' },
    },
    [AGE_HEADERS.ageMs]: {
      description: 'milliseconds since this peer was last known to have every committed entry; absent if unknown',
      schema: { type: 'integer' },
    },
  },
}

const successOf = ({ answer, method, query }: Route, components: Components): Json => {
  const value = ('codec' in answer && answer.codec.describe?.(components)) || {}
  const age = query.includes(CONSISTENT) ? AGE : {}
  switch (answer.kind) {
    case 'nothing':
      return { 204: { description: 'Success, no content.' } }
    case 'file': {
      const content = { 'application/octet-stream': { schema: { type: 'string', format: 'binary' } } }
      if (method === 'POST')
        return {
          200: { description: 'The archive.', content: { 'application/x-tar': content['application/octet-stream'] } },
        }
      const archives = ['application/vnd.ipld.car', 'application/vnd.ipld.raw', 'application/x-tar']
      const formats = Object.fromEntries(archives.map((type) => [type, content['application/octet-stream']]))
      return {
        200: { description: 'The content.', content: { ...content, ...formats } },
        206: { description: 'The requested range.', content },
        304: { description: 'The content matches `If-None-Match`.' },
        412: { description: 'The content does not match `If-Match`.' },
        416: { description: 'The range starts after the end of the content.' },
      }
    }
    case 'one': {
      const ok = { description: 'Success.', ...age, ...json(value) }
      if (answer.status === undefined) return { 200: ok }
      const notReady = json({ anyOf: [value, reference('Error')] })
      return { 200: ok, 503: { description: 'Not ready.', ...age, ...notReady } }
    }
    case 'stream':
      return {
        200: { description: LINES, ...age, ...lines(value) },
        204: { description: 'The list is empty.', ...age },
      }
    case 'text':
      return { 200: { description: FILE, content: { [NDJSON]: { schema: value } } } }
    case 'events': {
      const { content } = lines(value)
      const forms = { 'text/event-stream': { schema: { type: 'string' } }, [NDJSON]: content[NDJSON] }
      return { 200: { description: EVENTS, ...age, content: forms } }
    }
    case 'add': {
      const list = { type: 'array', items: value }
      return {
        200: { description: ADDED, ...lines(value, [list]) },
      }
    }
  }
}

const BODIES: Readonly<Record<string, Json>> = {
  json: json({ type: 'object', properties: { peer_id: { type: 'string' } }, required: ['peer_id'] }),
  lines: { content: { [NDJSON]: { schema: reference(backupLine.name) } } },
  changes: { content: { [NDJSON]: { schema: reference('BulkLine') } } },
  text: { content: { 'text/plain': { schema: { type: 'string' } } } },
  frames: { content: { [UPLOAD_TYPE]: { schema: { type: 'string', format: 'binary' } } } },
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

const requestBodyOf = ({ body, bodySchema }: Route, components: Components): Json => {
  if (body === undefined) return {}
  if (bodySchema === undefined) return { requestBody: { required: true, ...BODIES[body] } }
  const { $schema: _dialect, ...schema } = z.toJSONSchema(bodySchema(ZOD))
  if (body !== 'json') components.set(body, schema)
  return { requestBody: { required: true, ...json(body === 'json' ? schema : reference(body)) } }
}

/**
 * The parameter lists of routes that also accept `meta-KEY` parameters. OpenAPI cannot list such parameters, because
 * their names are not fixed. Each list is therefore paired with a sentence that is added to the route's description.
 */
const WITH_METADATA: readonly (readonly [readonly Parameter[], string])[] = [
  [PIN_OPTIONS, 'Pass pin metadata as `meta-KEY=value` parameters.'],
  [SELECTION, 'Filter by metadata with `meta-KEY=value` parameters.'],
  [ROUTES.requests.query, 'Filter by metadata with `meta-KEY=value` parameters.'],
]
const descriptionOf = ({ query }: Route): Json => {
  const [, description] = WITH_METADATA.find(([[first]]) => first !== undefined && query.includes(first)) ?? []
  return description === undefined ? {} : { description }
}

const operationOf = (name: string, route: Route, components: Components): Json => {
  const parameters = [...pathParameters(route), ...route.query.map(queryParameter)]
  return {
    operationId: name,
    summary: route.text,
    ...descriptionOf(route),
    ...(parameters.length === 0 ? {} : { parameters }),
    ...requestBodyOf(route, components),
    responses: { ...successOf(route, components), default: ERROR },
    'x-scope': route.access,
    security:
      route.access === 'open' ? [] : route.access === 'upload' ? [{ token: [] }] : [{}, { basic: [] }, { token: [] }],
  }
}

const pathsOf = (components: Components): Json => {
  const paths: Record<string, Record<string, Json>> = {}
  for (const [name, route] of Object.entries<Route>(ROUTES)) {
    const template = templateOf(route)
    paths[template] = { ...paths[template], [route.method.toLowerCase()]: operationOf(name, route, components) }
  }
  return paths
}

/** Adds the schemas that no response refers to by its codec, and sorts all by name. */
const schemasOf = (components: Components): Json => {
  inBandError.describe(components)
  components.set(
    'Error',
    s.shape({ code: s.count, message: s.string, missingBlock: MISSING_BLOCK }).describe(components),
  )
  components.set('BulkLine', BULK_LINE.describe(components))
  return Object.fromEntries([...components].sort(([a], [b]) => a.localeCompare(b, 'en')))
}

/** The OpenAPI 3.1 document of the REST API, generated from the route table. */
export function openApiDocument(version: string): Json {
  const components: Components = new Map()
  const paths = pathsOf(components)
  return {
    openapi: '3.1.0',
    info: { title: 'IPFS Cluster REST API', version },
    servers: [
      // A relative URL stays right below a prefix, behind a proxy and on any port.
      { url: '.', description: 'The peer that served this document' },
      { url: 'http://127.0.0.1:9094', description: 'The default address' },
    ],
    paths,
    components: {
      schemas: schemasOf(components),
      securitySchemes: {
        basic: { type: 'http', scheme: 'basic' },
        token: { type: 'http', scheme: 'bearer', description: 'An access token, or a JWT from `POST /token`.' },
      },
    },
  }
}
