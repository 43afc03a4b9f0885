import type { AddedOutput } from '@cluster/interface'
import type { Codec } from './codec.ts'

export type Method = 'GET' | 'POST' | 'DELETE'

/** How a route answers if there is no error (docs/go/rest.md#answers, docs/go/rest.md#lists). */
export type Answer<T> =
  /** One JSON value, with the status 200 or that of `status`. */
  | { readonly kind: 'one'; readonly codec: Codec<T>; status?(value: T): number }
  /** A JSON object in each line with the status 200, or 204 if there is none. Errors after the first line are trailers. */
  | { readonly kind: 'stream'; readonly codec: Codec<T> }
  /** Changes without an end, as server-sent events, or as a JSON object in each line. */
  | { readonly kind: 'events'; readonly codec: Codec<T> }
  /** A file of JSON lines. After an error the connection is closed, and the file lacks its last line. */
  | { readonly kind: 'text'; readonly codec: Codec<T> }
  /** Status 204 without a body. */
  | { readonly kind: 'nothing' }
  /** The bytes of a file, to be saved. */
  | { readonly kind: 'file' }
  /** The rules of `POST /add` (docs/go/rest.md#answers-to-an-add). */
  | { readonly kind: 'add'; readonly codec: Codec<AddedOutput> }

export interface Parameter {
  readonly name: string
  readonly type: 'string' | 'boolean' | 'integer' | 'list'
  readonly text: string
}

export interface Route<T = unknown> {
  readonly method: Method
  /** `:name` stands for one part of the path, and `*` for the rest. */
  readonly path: string
  readonly text: string
  readonly query: readonly Parameter[]
  readonly body?: 'json' | 'multipart' | 'lines' | 'changes'
  readonly answer: Answer<T>
  /** The route needs no credentials. */
  readonly open?: true
}
