import type { Route } from '@cluster/interface/api'
import { ROUTES, type RouteName } from '@cluster/interface/api'
import * as z from 'zod'
import { openApiDocument } from '../src/contract/openapi.ts'
import type { RawResponse } from './raw-request.ts'

/** The parts of an OpenAPI document that are used to validate responses. */
interface Response {
  headers?: Record<string, { schema: { type: string } }>
  content?: Record<string, { schema: object }>
}
interface Operation {
  operationId: string
  responses: Record<string, Response>
}
interface Document {
  paths: Record<string, Record<string, Operation>>
  components: { schemas: Record<string, object> }
}

const document: Document = JSON.parse(JSON.stringify(openApiDocument('1.1.6')))
const operations = new Map(
  Object.values(document.paths)
    .flatMap((path) => Object.values(path))
    .map((operation) => [operation.operationId, operation]),
)

/** Inlines the `$ref`s of a schema. */
const inlined = (schema: unknown): unknown => {
  if (Array.isArray(schema)) return schema.map(inlined)
  if (typeof schema !== 'object' || schema === null) return schema
  if ('$ref' in schema && typeof schema.$ref === 'string')
    return inlined(document.components.schemas[schema.$ref.replace('#/components/schemas/', '')])
  // Accept any number for an int64, because `JSON.parse` rounds integers beyond 53 bits.
  if ('format' in schema && schema.format === 'int64') return { type: 'number' }
  return Object.fromEntries(Object.entries(schema).map(([key, value]) => [key, inlined(value)]))
}

const validators = new Map<object, z.ZodType>()
const validatorOf = (schema: object): z.ZodType => {
  // The cast is safe: a schema with its `$ref`s inlined is still a valid JSON schema.
  const made = validators.get(schema) ?? z.fromJSONSchema(inlined(schema) as Parameters<typeof z.fromJSONSchema>[0])
  validators.set(schema, made)
  return made
}

const LISTS = new Set(
  Object.entries<Route>(ROUTES).flatMap(([name, { answer }]) =>
    ['stream', 'add'].includes(answer.kind) ? [name] : [],
  ),
)

/** Splits a response body into the values to validate, according to its content type. */
const valuesOf = (name: string, type: string, body: string): unknown[] => {
  if (type === 'application/octet-stream' || type === 'application/x-tar') return [body]
  if (type === 'text/event-stream') return [...body.matchAll(/^data: (.*)$/gm)].map(([, data = '']) => JSON.parse(data))
  const isList = type === 'application/x-ndjson' || (LISTS.has(name) && type === 'application/json')
  const texts = isList ? body.split('\n').filter((line) => line !== '') : [body]
  return texts.map((text) => JSON.parse(text))
}

const checkHeaders = (response: Response, { headers }: RawResponse): void => {
  for (const [name, { schema }] of Object.entries(response.headers ?? {})) {
    const value = headers.find(([key]) => key === name)?.[1]
    if (value !== undefined) validatorOf(schema).parse(schema.type === 'string' ? value : Number(value))
  }
}

/** Throws if a response does not match the OpenAPI description of its route. */
export const checkDocumented = (name: RouteName, res: RawResponse): void => {
  const responses = operations.get(name)?.responses ?? {}
  const response = responses[res.status] ?? (res.status >= 400 ? responses.default : undefined)
  if (response === undefined) throw new Error(`status ${res.status} is not documented`)
  checkHeaders(response, res)
  if (response.content === undefined) {
    if (res.body !== '') throw new Error(`a body is not documented: ${res.body}`)
    return
  }
  const type = res.headers.find(([key]) => key === 'Content-Type')?.[1] ?? ''
  const content = response.content[type]
  if (content === undefined) throw new Error(`content type ${type} is not documented`)
  // OpenAPI describes server-sent events as plain text, so validate their data against the schema of an NDJSON line.
  const { schema } = type === 'text/event-stream' ? (response.content['application/x-ndjson'] ?? content) : content
  for (const value of valuesOf(name, type, res.body)) validatorOf(schema).parse(value)
}
