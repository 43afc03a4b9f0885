import { openApiDocument } from '../../packages/rest-api/src/contract/openapi.ts'

/** The subset of OpenAPI that is needed to generate the REST reference page. */
interface Schema {
  $ref?: string
  type?: string | readonly string[]
  format?: string
  description?: string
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
  headers?: Readonly<Record<string, { description: string }>>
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

const cell = (text: string): string => text.replaceAll('|', '\\|').replaceAll('\n', ' ')
const table = (columns: readonly string[], rows: readonly (readonly string[])[]): string =>
  [columns, columns.map(() => '---'), ...rows].map((row) => `| ${row.map(cell).join(' | ')} |`).join('\n')

/** Generates `docs/reference/rest.md` from the OpenAPI document. */
export function restPage(): string {
  const { paths, components }: Document = JSON.parse(JSON.stringify(openApiDocument('')))
  const operations = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => ({ line: `${method.toUpperCase()} ${path}`, operation })),
  )
  const rows = operations.map(({ line, operation }) => [
    `[\`${line}\`](#${anchorOf(line)})`,
    operation['x-scope'],
    operation.summary,
  ])
  return `# REST API

The API listens on \`/ip4/127.0.0.1/tcp/9094\` by default; configure it in the \`api.restapi\` section. \`GET /openapi.json\` returns
this reference as an OpenAPI document. Errors have the body \`{"code": <status>, "message": "..."}\`, with the error code in the
\`X-Cluster-Error\` header (see [errors](errors.md)).

An access token needs the listed scope, and then sees only its own account. \`any\` means any valid credentials, \`upload\` an upload token, and \`open\` none.
Administrators can call every route. With the header \`X-Cluster-Account: NAME\`, they act in that account on every route
whose scope is not \`admin\`.

${table(['route', 'scope', 'description'], rows)}

${operations.map(({ line, operation }) => section(line, operation)).join('\n\n')}

## Types

${Object.entries(components.schemas).map(type).join('\n\n')}
`
}

/** Derives an anchor from a heading, as GitHub does. */
const anchorOf = (heading: string): string =>
  heading
    .toLowerCase()
    .replace(/[^a-z0-9 _-]/g, '')
    .replaceAll(' ', '-')

function section(line: string, operation: Operation): string {
  const { summary, description, parameters = [], requestBody, responses } = operation
  const query = parameters.map((each) => [`\`${each.name}\``, each.in, typeText(each.schema), each.description ?? ''])
  const rows = Object.entries(responses).map(([status, response]) => [
    status === 'default' ? 'other' : status,
    contentText(response.content),
    response.description,
    Object.keys(response.headers ?? {})
      .map((name) => `\`${name}\``)
      .join(', '),
  ])
  const hasHeaders = rows.some(([, , , headers]) => headers !== '')
  const columns = ['status', 'body', 'meaning', ...(hasHeaders ? ['headers'] : [])]
  return [
    `## ${line}`,
    [summary, description ?? '', operation['x-scope'] === 'open' ? 'No authentication required.' : '']
      .filter((text) => text)
      .join(' '),
    ...(query.length === 0 ? [] : [table(['parameter', 'in', 'type', 'meaning'], query)]),
    ...(requestBody === undefined ? [] : [`Body: ${contentText(requestBody.content)}.`]),
    table(
      columns,
      rows.map((row) => row.slice(0, columns.length)),
    ),
  ].join('\n\n')
}

const contentText = (content: Content = {}): string =>
  Object.entries(content)
    .map(([name, { schema }]) => `\`${name}\`: ${typeText(schema)}`)
    .join('; ')

function type([name, schema]: readonly [string, Schema]): string {
  const fields = Object.entries(schema.properties ?? {}).map(([field, value]) => [
    `\`${field}\`${schema.required?.includes(field) ? '' : ' (optional)'}`,
    typeText(value),
    value.description ?? '',
  ])
  return `### ${name}\n\n${fields.length === 0 ? `A ${typeText(schema)}.` : table(['field', 'type', 'meaning'], fields)}`
}

function typeText(schema: Schema): string {
  if (schema.$ref !== undefined) {
    const name = schema.$ref.split('/').at(-1) ?? ''
    return `[${name}](#${anchorOf(name)})`
  }
  if (schema.anyOf !== undefined) return schema.anyOf.map(typeText).join(' or ')
  if (schema.enum !== undefined) return schema.enum.map((word) => `\`${word}\``).join(', ')
  if (schema.type === 'array') return `list of ${typeText(schema.items ?? {})}`
  if (schema.type === 'object') return objectText(schema)
  const { type: kind = 'anything' } = schema
  return [
    typeof kind === 'string' ? kind : kind.join(' or '),
    ...(schema.format === undefined ? [] : [`(${schema.format})`]),
  ].join(' ')
}

function objectText({ properties, additionalProperties }: Schema): string {
  if (properties === undefined)
    return typeof additionalProperties === 'object' ? `map of ${typeText(additionalProperties)}` : 'object'
  const fields = Object.entries(properties).map(([name, value]) => `\`${name}\` ${typeText(value)}`)
  return `{ ${fields.join(', ')} }`
}
