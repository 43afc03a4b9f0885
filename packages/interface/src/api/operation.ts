/** How an operation is declared (docs/internals/architecture.md#api-operations). */

import type { AddedOutput } from '../ports.ts'
import type { Access } from './access.ts'
import type { BodySchema } from './body-schema.ts'
import type { Codec } from './codec.ts'
import type { Parameter } from './parameters.ts'
import type { Plain } from './plain.ts'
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
      /** The handler returns all items in one array. Otherwise, it yields arrays of them. */
      readonly isCollected?: boolean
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

export const one = <T>(codec: Named<T>) => ({ kind: 'one', codec: codec as Codec<T> }) as const
export const stream = <T>(codec: Named<T>) => ({ kind: 'stream', codec: codec as Codec<T> }) as const
export const collected = <T>(codec: Named<T>) => ({ ...stream(codec), isCollected: true }) as const
export const nothing = { kind: 'nothing' } as const

/** What only some routes have. */
interface RouteDetails {
  readonly query?: readonly Parameter[]
  /** The kind of the request body: by default `json` with a `bodySchema`. Three JSON bodies have the name of their schema instead. */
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
  /** The name of the methods of the client and of `ClusterApi`, if it is not that of the route. */
  readonly as?: string
}

export interface Route<T = unknown> extends RouteDetails {
  readonly method: Method
  /** `:name` matches one path segment, and `*` the rest of the path. */
  readonly path: string
  readonly access: Access
  readonly text: string
  readonly query: readonly Parameter[]
  readonly answer: Answer<T>
}

/** Carries the type of a handler whose arguments do not derive from its route. */
export interface Signature<Handler> {
  readonly type?: Handler
}
export const signature = <Handler>(): Signature<Handler> => ({})

/**
 * What the handler asks of other peers, by the RPC method `name`. A peer answers with the handler whose name ends in
 * `Here`. The values travel in the plain form of their schemas, except that a string or a CID as input is sent as such.
 */
export interface PeerCall {
  readonly name: `${string}.${string}`
  readonly input?: { readonly plain: Plain<unknown> }
  readonly output: { readonly plain: Plain<unknown> }
  /** Default: 16 MiB. */
  readonly replyBytesMax?: number
}

interface OperationDetails extends RouteDetails {
  /** The name in `ClusterApi`, if it is not that of the client's method. `sites.list` is `list` of its member `sites`. */
  readonly handler?: string
  /** The route then needs an explicit codec, in the server and in the client. */
  readonly signature?: Signature<unknown>
  /** The handler answers from memory, without a promise, and takes no options. */
  readonly isSync?: true
  /** The write ends when the client disconnects, as a stream does. Other writes go on, since they may be committed. */
  readonly isCancellable?: true
  readonly peerCall?: PeerCall
}

/** A method of `ClusterApi`. */
export interface Operation extends Pick<OperationDetails, 'as' | 'handler' | 'isCancellable' | 'peerCall'> {
  readonly access: Access
  readonly returns: 'value' | 'promise' | 'iterable'
}

type Line<Verb extends Method, Path extends string> = `${Verb} ${Path}`
/** Gives the parameter of a `bodySchema` its type. */
type WithBody = Pick<RouteDetails, 'bodySchema'>
type NoOthers<Given, Known> = { readonly [Name in Exclude<keyof Given, keyof Known>]: never }

/** A route with the exact types from which those of its methods derive. */
export type Declared<Verb, Path, Who, A, More> = Omit<Route, 'method' | 'path' | 'access' | 'answer' | keyof More> &
  More & { readonly method: Verb; readonly path: Path; readonly access: Who; readonly answer: A }

/** A route that has no method in `ClusterApi`, because it concerns only HTTP, or is a second way to call one. */
export function route<
  Verb extends Method,
  Path extends `/${string}`,
  Who extends Access,
  A extends Answer<unknown>,
  const More extends RouteDetails = Record<never, never>,
>(
  line: Line<Verb, Path>,
  access: Who,
  text: string,
  answer: A,
  more?: More & NoOthers<More, RouteDetails> & WithBody,
): NoInfer<Declared<Verb, Path, Who, A, More>> {
  const [method, path] = line.split(' ')
  // The type of `line` guarantees those of its two parts.
  return { method, path, access, text, answer, query: [], ...(more?.bodySchema && { body: 'json' }), ...more } as never
}

/** A method of `ClusterApi` with its route. */
export function operation<
  Verb extends Method,
  Path extends `/${string}`,
  Who extends Access,
  A extends Answer<unknown>,
  const More extends OperationDetails = Record<never, never>,
>(
  line: Line<Verb, Path>,
  access: Who,
  text: string,
  answer: A,
  more?: More & NoOthers<More, OperationDetails> & WithBody,
): NoInfer<Declared<Verb, Path, Who, A, More>> & Pick<Operation, 'returns'> {
  const isOne = answer.kind === 'one' || answer.kind === 'nothing' || 'isCollected' in answer
  const returns = more?.isSync ? 'value' : isOne ? 'promise' : 'iterable'
  // The route has all the properties of `more`.
  return { ...route<Verb, Path, Who, A, RouteDetails>(line, access, text, answer, more), returns } as never
}

/** A method of `ClusterApi` that has no route of its own. */
export const method = <Who extends Access, Handler>(
  access: Who,
  returns: Operation['returns'],
  signature: Signature<Handler>,
) => ({ access, returns, signature })
