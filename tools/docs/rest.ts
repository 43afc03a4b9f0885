import { isDeepStrictEqual } from 'node:util'
import { ADD_OPTIONS, PIN_OPTIONS, SELECTION } from '@cluster/interface/api'
import { openApiDocument } from '@cluster/rest-api/harness'

/** The subset of OpenAPI that is needed to generate the REST reference page. */
interface Schema {
  $ref?: string
  type?: string | readonly string[]
  format?: string
  description?: string
  const?: string
  enum?: readonly string[]
  anyOf?: readonly Schema[]
  items?: Schema
  properties?: Readonly<Record<string, Schema>>
  required?: readonly string[]
  additionalProperties?: Schema | boolean
}
interface Parameter {
  name: string
  in: string
  description?: string
  schema: Schema
}
type Content = Readonly<Record<string, { schema: Schema }>>
interface Response {
  description: string
  headers?: Readonly<Record<string, { description: string; schema: Schema }>>
  content?: Content
}
interface Operation {
  operationId: string
  summary: string
  description?: string
  parameters?: readonly Parameter[]
  requestBody?: { content: Content }
  responses: Readonly<Record<string, Response>>
  'x-scope': string
}
interface Document {
  paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>
  components: { schemas: Readonly<Record<string, Schema>> }
}

interface Field {
  name: string
  /** The type and the description. */
  text: string
}

interface Route {
  /** The method and the path. */
  line: string
  operation: Operation
}

/** Lines that several routes have. The page prints them once, under `title`, and those routes link to it. */
interface Shared {
  title: string
  lines: readonly string[]
  /** The description that those routes share. */
  note?: string | undefined
}

const PARAMETER_GROUPS = { 'Pin options': PIN_OPTIONS, 'Add options': ADD_OPTIONS, 'List filters': SELECTION }

/** Query parameters that mean the same on every route that has them. */
const COMMON_PARAMETERS = new Set([
  'consistent',
  'dry-run',
  'group',
  'purge',
  'max-removals',
  'publish',
  'skip-unreadable',
])

/** The end of the description of each parameter that takes a time. */
const TIME_FORMAT = /: (RFC 3339, .*)/

/** The response formats that several routes have, each with one such route. */
const STREAMS = { 'List stream': 'GET /allocations', 'Upload stream': 'POST /add' }

/** The route whose responses all downloads have. */
const DOWNLOAD = 'GET /content/{namespace}/{path}'

/** Types that have all fields of another type. The page lists only the fields that they add or narrow. */
const BASE_TYPES: Readonly<Record<string, string>> = {
  Alert: 'Metric',
  NewAccessToken: 'AccessToken',
  NewInvitation: 'Invitation',
  NewS3Key: 'AccessToken',
  ReplicaHealth: 'ReplicaFaults',
}

/** Descriptions of responses that the page's introduction covers. */
const IMPLIED = new Set(['Success.', 'Success, no content.'])
const EMPTY_LIST = 'The list is empty.'

/** The page's names for OpenAPI's formats. */
const FORMAT_NAMES: Readonly<Record<string, string>> = { 'date-time': 'timestamp', binary: 'bytes' }

/** A field with a shorter description is repeated, which is quicker to read than a link. */
const MIN_LINKED_LENGTH = 100

/** The string formats that the page explains once, by the description of their fields. */
const FORMATS = new Map([
  ['peer id in base58btc', 'peer ID'],
  ['CID: version 0 in base58btc, version 1 in base32', 'CID'],
  ['RFC 3339, with up to nanosecond precision; year 1 means "never"', 'timestamp'],
])

/** Generates `docs/reference/rest.md` from the OpenAPI document. */
export function restPage(): string {
  const { paths, components } = withInlineLists(JSON.stringify(openApiDocument('')))
  const routes = Object.entries(paths)
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([path, methods]) =>
      Object.entries(methods).map(([method, operation]) => ({ line: `${method.toUpperCase()} ${path}`, operation })),
    )
  const groups = parameterGroups(routes)
  const streams = Object.entries(STREAMS).map(([title, example]) => ({
    title,
    lines: routes
      .filter(({ line }) => line === example)
      .flatMap(({ operation }) => operation.responses[200]?.description ?? []),
  }))
  const download = {
    title: 'Download',
    lines: routes.filter(({ line }) => line === DOWNLOAD).flatMap(({ operation }) => responseTexts(operation, streams)),
  }
  const parameters = routes.flatMap(({ operation }) => operation.parameters ?? [])
  const headers = routes.flatMap(({ operation }) => Object.entries(operation.responses[200]?.headers ?? {}))
  const timeFormat = parameters.map(({ description = '' }) => TIME_FORMAT.exec(description)?.[1]).find(Boolean)
  const shared: Shared[] = [
    { title: 'Path parameters', lines: parameters.filter((each) => each.in === 'path').map(parameterLine) },
    {
      title: 'Common parameters',
      lines: parameters.filter(({ name }) => COMMON_PARAMETERS.has(name)).map(parameterLine),
    },
    ...groups,
    {
      title: 'Response headers',
      lines: headers.map(([name, { schema, description }]) => item(name, typeText(schema), description)),
    },
    ...streams,
    { ...download, lines: download.lines.map((text) => `- ${text}`) },
  ]
  const resources = [...Map.groupBy(routes, ({ line }) => `/${line.split('/')[1]}`)]
  return `# REST API

The API listens on \`/ip4/127.0.0.1/tcp/9094\` by default; configure it in the \`api.restapi\` section. \`GET /openapi.json\` returns
this reference as an OpenAPI document. See also the [limits and formats](apis.md).

The routes are sorted by path, and followed by their [types](#types):
${resources.map(([name, [first]]) => `[\`${name}\`](#${anchorOf(first?.line ?? '')})`).join(',\n')}.

## Conventions

The parameters that a route lists go in the query. A time is ${timeFormat}.
Bodies are \`application/json\`, unless a route names another type.
A route returns status 200, unless it names another. An empty list stream has status 204. Every route can fail with an [Error](#error) as its body, and an [error code](errors.md) in the \`X-Cluster-Error\` header.

An access token needs the route's scope, and then sees only its own account. \`any\` means any valid credentials, \`upload\` an upload token, and \`open\` none.
Administrators can call every route. With the header \`X-Cluster-Account: NAME\`, they act in that account on every route
whose scope is not \`admin\`.

${shared.map(sharedSection).join('\n\n')}

## Routes

${routes.map((route) => section(route, groups, streams, download)).join('\n\n')}

## Types

A peer ID is a string in base58btc. A CID is a string in base58btc for version 0, and in base32 for version 1. A timestamp is an RFC 3339 string
with up to nanosecond precision, in which year 1 means "never".

${Object.entries(components.schemas)
  .map(([name, schema]) => type(name, schema, components.schemas))
  .join('\n\n')}
`
}

/** Parses the document, and replaces each type that is only a list with its definition, which saves the reader a link. */
function withInlineLists(json: string): Document {
  const { components }: Document = JSON.parse(json)
  const lists = new Map(Object.entries(components.schemas).filter(([, { type }]) => type === 'array'))
  const document: Document = JSON.parse(
    json,
    (_, value: Schema | null) => lists.get(value?.$ref?.split('/').at(-1) ?? '') ?? value,
  )
  const schemas = Object.entries(document.components.schemas).filter(([name]) => !lists.has(name))
  return { ...document, components: { schemas: Object.fromEntries(schemas) } }
}

/** Derives an anchor from a heading, as GitHub does. */
const anchorOf = (heading: string): string =>
  heading
    .toLowerCase()
    .replace(/[^a-z0-9 _-]/g, '')
    .replaceAll(' ', '-')

const link = ({ title }: Shared): string => `[${title.toLowerCase()}](#${anchorOf(title)})`
const item = (name: string, kind: string, description?: string): string =>
  `- \`${name}\` (${kind})${description ? `: ${description}` : ''}`

function parameterLine({ name, schema, description = '' }: Parameter): string {
  return item(name, TIME_FORMAT.test(description) ? 'time' : typeText(schema), description.replace(TIME_FORMAT, ''))
}

/** Takes the lines of each group of parameters from the first route that has the whole group. */
function parameterGroups(routes: readonly Route[]): Shared[] {
  return Object.entries(PARAMETER_GROUPS).map(([title, members]) => {
    const names = new Set(members.map(({ name }) => name))
    for (const { operation } of routes) {
      const lines = operation.parameters?.filter(({ name }) => names.has(name)).map(parameterLine)
      // A route's description is about metadata, which is not among the add options.
      if (lines?.length === names.size)
        return { title, lines, note: members === ADD_OPTIONS ? undefined : operation.description }
    }
    throw new Error(`no route has the ${title}`)
  })
}

const sharedSection = ({ title, lines, note }: Shared): string =>
  [`### ${title}`, [...new Set(lines)].join('\n'), note].filter(Boolean).join('\n\n')

function section(
  { line, operation }: Route,
  groups: readonly Shared[],
  streams: readonly Shared[],
  download: Shared,
): string {
  const { summary, description, parameters = [], requestBody } = operation
  const query = parameters.filter((each) => each.in !== 'path')
  const common = query.filter(({ name }) => COMMON_PARAMETERS.has(name))
  const all = query.filter((each) => !common.includes(each)).map(parameterLine)
  const used = groups.filter(({ lines }) => lines.every((each) => all.includes(each)))
  const links = [...used.map(link), ...common.map(({ name }) => `[\`${name}\`](#common-parameters)`)]
  const inputs = [
    ...all.filter((each) => !used.some(({ lines }) => lines.includes(each))),
    ...(links.length === 0 ? [] : [`- ${links.join(', ')}`]),
    ...(requestBody === undefined ? [] : [`- body: ${contentText(requestBody.content)}`]),
  ]
  const responses = responseTexts(operation, streams)
  const outputs = isDeepStrictEqual(responses, download.lines) ? [`Response: ${link(download)}.`] : responses
  const own = used.some(({ note }) => note === description) ? '' : description
  const introduction = [summary, own, `Scope: \`${operation['x-scope']}\`.`].filter(Boolean).join(' ')
  return [`### ${line}`, introduction, inputs.join('\n'), ...outputs].filter(Boolean).join('\n\n')
}

const responseTexts = ({ responses }: Operation, streams: readonly Shared[]): string[] =>
  Object.entries(responses)
    .filter(([status, response]) => status !== 'default' && response.description !== EMPTY_LIST)
    .map(([status, response]) => responseText(status, response, streams))

function responseText(
  status: string,
  { description, content, headers = {} }: Response,
  streams: readonly Shared[],
): string {
  const stream = streams.find(({ lines }) => lines.includes(description))
  const json = content?.['application/json']?.schema ?? {}
  const body = stream === undefined ? contentText(content) : `${link(stream)} of ${typeText(json.anyOf?.[0] ?? json)}`
  const names = Object.keys(headers).map((name) => `\`${name}\``)
  return [
    `Response${status === '200' ? '' : ` ${status}`}${body && `: ${body}`}.`,
    ...(stream !== undefined || IMPLIED.has(description) ? [] : [description]),
    ...(names.length === 0 ? [] : [`[Headers](#response-headers): ${names.join(', ')}.`]),
  ].join(' ')
}

const contentText = (content: Content = {}): string =>
  Object.entries(content)
    .map(([name, { schema }]) =>
      name === 'application/json' ? typeText(schema) : `${typeText(schema)} as \`${name}\``,
    )
    .join('; ')

function type(name: string, schema: Schema, schemas: Document['components']['schemas']): string {
  const base = BASE_TYPES[name]
  const fields = fieldsOf(schema)
  const inherited = base === undefined ? [] : fieldsOf(schemas[base] ?? {})
  const own = fields.filter((field) => !inherited.some((other) => isDeepStrictEqual(field, other)))
  if (!inherited.every((field) => fields.some((other) => other.name === field.name)))
    throw new Error(`${name} lacks fields of ${base}`)
  const textOf = (field: Field): string => {
    if (field.text.length < MIN_LINKED_LENGTH) return field.text
    const [home = name] =
      Object.entries(schemas).find(([, other]) => fieldsOf(other).some((each) => isDeepStrictEqual(each, field))) ?? []
    return home === name ? field.text : `(as in ${typeText({ $ref: home })})`
  }
  // Fields with the same type and description share a line.
  const lines = [
    ...(base === undefined ? [] : [`- the fields of ${typeText({ $ref: base })}`]),
    ...[...Map.groupBy(own, textOf)].map(
      ([text, same]) => `- ${same.map((field) => `\`${field.name}\``).join(', ')} ${text}`,
    ),
  ]
  return `### ${name}\n\n${lines.length === 0 ? `A ${typeText(schema)}.` : lines.join('\n')}`
}

function fieldsOf({ properties = {}, required }: Schema): Field[] {
  return Object.entries(properties).map(([name, value]) => {
    const optional = required?.includes(name) ? '' : ', optional'
    const format = value.type === 'string' ? FORMATS.get(value.description ?? '') : undefined
    const description = format === undefined && value.description ? `: ${value.description}` : ''
    return { name, text: `(${format ?? typeText(value)}${optional})${description}` }
  })
}

function typeText(schema: Schema): string {
  if (schema.$ref !== undefined) {
    const name = schema.$ref.split('/').at(-1) ?? ''
    return `[${name}](#${anchorOf(name)})`
  }
  if (schema.anyOf !== undefined) return schema.anyOf.map(typeText).join(' or ')
  if (schema.const !== undefined) return `\`${schema.const}\``
  if (schema.enum !== undefined) return schema.enum.map((word) => `\`${word}\``).join(', ')
  if (schema.type === 'array') return `list of ${typeText(schema.items ?? {})}`
  if (schema.type === 'object') return objectText(schema)
  const { type: kind = 'anything' } = schema
  const format = schema.format && (FORMAT_NAMES[schema.format] ?? schema.format)
  return [kind]
    .flat()
    .map((each) => (each === 'null' ? each : (format ?? each)))
    .join(' or ')
}

function objectText({ properties, additionalProperties }: Schema): string {
  if (properties === undefined)
    return typeof additionalProperties === 'object' ? `map of ${typeText(additionalProperties)}` : 'object'
  const fields = Object.entries(properties).map(([name, value]) => `\`${name}\` ${typeText(value)}`)
  return `{ ${fields.join(', ')} }`
}
