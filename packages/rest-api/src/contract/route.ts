import type { AddedOutput, WithOptional } from '@cluster/interface'
import type { Access } from './access.ts'
import type { Codec } from './codec.ts'

export type Method = 'GET' | 'POST' | 'DELETE'

/** The shape of a route's successful response (docs/go/rest.md#responses, docs/go/rest.md#lists). */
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
  /** The special response format of `POST /add` (docs/go/rest.md#responses-to-an-add). */
  | { readonly kind: 'add'; readonly codec: Codec<AddedOutput> }

export interface Parameter {
  readonly name: string
  readonly type: 'string' | 'boolean' | 'integer' | 'list'
  readonly text: string
}

export interface Route<T = unknown> {
  readonly method: Method
  /** `:name` matches one path segment, and `*` the rest of the path. */
  readonly path: string
  readonly access: Access
  readonly text: string
  readonly query: readonly Parameter[]
  /** The kind of the request body, or the name of its JSON schema. */
  readonly body?: 'json' | 'multipart' | 'lines' | 'changes' | 'NewAccount' | 'QuotaChange' | 'TokenOptions'
  readonly answer: Answer<T>
  /** Whether `access` is `open`. */
  readonly open?: true
}

/** A route as a program may write it. Those in `ROUTES` all have `access`. */
export type PublicRoute<T = unknown> = WithOptional<Route<T>, 'access'>
