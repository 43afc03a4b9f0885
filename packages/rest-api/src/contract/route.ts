import type { AddedOutput, WithOptional } from '@cluster/interface'
import type * as z from 'zod'
import type { Access } from './access.ts'
import type { BodySchema } from './body-schema.ts'
import type { Codec } from './codec.ts'
import type { Named } from './schema.ts'

export type Method = 'GET' | 'POST' | 'DELETE'

/** The shape of a route's successful response (docs/internals/go/rest.md#responses, docs/internals/go/rest.md#lists). */
export type Answer<T> =
  /** A response with one JSON value. The HTTP status is 200, unless the `status` function derives it from the value. */
  | { readonly kind: 'one'; readonly codec: Codec<T>; status?(value: T): number }
  /** One JSON object per line with status 200, or 204 if empty. Errors after the first line are sent as trailers. */
  | {
      readonly kind: 'stream'
      readonly codec: Codec<T>
      /** Such an error is also sent as the last line, even if the client did not ask for NDJSON. */
      readonly isAlwaysNdjson?: boolean
    }
  /** An endless stream of changes, as server-sent events or as one JSON object per line. */
  | { readonly kind: 'events'; readonly codec: Codec<T> }
  /** A file of JSON lines. On an error the connection is closed, so the file lacks its last line. */
  | { readonly kind: 'text'; readonly codec: Codec<T> }
  /** Status 204 without a body. */
  | { readonly kind: 'nothing' }
  /** A file download. */
  | { readonly kind: 'file' }
  /** The special response format of `POST /add` (docs/internals/go/rest.md#responses-to-an-add). */
  | { readonly kind: 'add'; readonly codec: Codec<AddedOutput> }

export interface Parameter {
  readonly name: string
  readonly type: 'string' | 'boolean' | 'integer' | 'list'
  readonly text: string
}

/** What only some routes have. */
interface RouteDetails {
  /** The kind of the request body. Three JSON bodies have the name of their schema instead. */
  readonly body?:
    | 'json'
    | 'multipart'
    | 'frames'
    | 'lines'
    | 'changes'
    | 'text'
    | 'NewAccount'
    | 'QuotaChange'
    | 'TokenOptions'
  /** Validates and documents a JSON body. */
  readonly bodySchema?: BodySchema
  /** Accepts pin options in the request body, although it has no `body`. */
  readonly hasOptionsInBody?: true
  /** Unknown parameters are refused, as by every `GET` that streams. */
  readonly isStrict?: true
  /** The list can be filtered by `meta-KEY=value`. */
  readonly hasMetadataFilter?: true
  /** The values of `:namespace`, if they are not those of an IPFS path. */
  readonly namespaces?: readonly string[]
  readonly managesAccounts?: true
  readonly removesPeer?: true
  /** Exists only if the `ClusterApi` supports incremental uploads. */
  readonly isIncremental?: true
}

export interface Route<T = unknown> extends RouteDetails {
  readonly method: Method
  /** `:name` matches one path segment, and `*` the rest of the path. */
  readonly path: string
  readonly access: Access
  readonly text: string
  readonly query: readonly Parameter[]
  readonly answer: Answer<T>
  /** Whether `access` is `open`. */
  readonly open?: true
}

/** A route as a program may write it. Those in `ROUTES` all have `access`. */
export type PublicRoute<T = unknown> = WithOptional<Route<T>, 'access'>

/** A route with the exact types from which those of its handler and its client method derive. */
export interface TypedRoute<Path extends string, A, P extends Parameter, Body extends z.ZodType>
  extends Omit<Route, 'answer'> {
  readonly path: Path
  readonly answer: A
  readonly query: readonly P[]
  readonly bodySchema?: BodySchema<Body>
}

export const one = <T>(codec: Named<T>) => ({ kind: 'one', codec: codec as Codec<T> }) as const
export const stream = <T>(codec: Named<T>) => ({ kind: 'stream', codec: codec as Codec<T> }) as const
export const nothing = { kind: 'nothing' } as const

export function route<
  Path extends `/${string}`,
  A extends Answer<unknown>,
  const Query extends readonly Parameter[] = readonly [],
  Body extends z.ZodType = never,
>(
  line: `${Method} ${Path}`,
  access: Access,
  text: string,
  answer: A,
  more: Omit<RouteDetails, 'bodySchema'> & { readonly query?: Query; readonly bodySchema?: BodySchema<Body> } = {},
): TypedRoute<NoInfer<Path>, NoInfer<A>, NoInfer<Query>[number], NoInfer<Body>> {
  const [method, path] = line.split(' ') as [Method, Path] // guaranteed by the type of `line`
  return { method, path, access, text, answer, query: [], ...(access === 'open' && { open: true as const }), ...more }
}
