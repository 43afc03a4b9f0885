/** The types of the methods that derive from a declaration: those of `ClusterApi`, and the arguments of the client's. */

import type * as z from 'zod'
import type { CidText, PeerId } from '../pin.ts'
import type { ChangeOptions } from '../runtime.ts'
import type { BodySchema } from './body-schema.ts'
import type { Codec } from './codec.ts'
import type { Signature } from './operation.ts'
import type { Option } from './parameters.ts'

/** A caller gives the client a value as `sent`, and the server gives it to the handler as `parsed`. */
type Side = 'sent' | 'parsed'

/** The arguments for the placeholders of a path. The tuples give them the names that editors show. */
type PathArguments<Path> = Path extends `${string}/:${infer Name}/${infer Rest}`
  ? [...Placeholder<Name>, ...PathArguments<`/${Rest}`>]
  : Path extends `${string}/:${infer Name}`
    ? Placeholder<Name>
    : []
type Placeholder<Name> = Name extends keyof Placeholders ? Placeholders[Name] : [name: string]
interface Placeholders {
  hash: [cid: CidText]
  peer: [peer: PeerId]
  id: [id: string]
  bucket: [bucket: string]
  operation: [operation: string]
  /** Together with the `*` that follows it. */
  namespace: [path: string]
}

type OptionValue<P, At extends Side> =
  P extends Option<string, infer Sent, infer Parsed> ? (At extends 'sent' ? Sent : Parsed) : never

type QueryArguments<Query, At extends Side> = Query extends readonly [infer First, ...infer Rest]
  ? [...(First extends { isArgument: true } ? [value: OptionValue<First, At>] : []), ...QueryArguments<Rest, At>]
  : []

type BodyArgument<R, At extends Side> = R extends { bodySchema: BodySchema<infer Body> }
  ? [body: At extends 'sent' ? z.input<Body> : z.output<Body>]
  : []

/** The arguments before the options: the placeholders of the path, the required parameters, and the JSON body. */
export type Arguments<R extends { path: unknown; query: unknown }, At extends Side> = [
  ...PathArguments<R['path']>,
  ...QueryArguments<R['query'], At>,
  ...BodyArgument<R, At>,
]

type OptionName<P, At extends Side> = P extends { isArgument: true } | (At extends 'sent' ? never : { isForHttp: true })
  ? never
  : P extends { option: infer Name extends string }
    ? Name
    : never

/** The options that the query parameters `P` stand for. */
export type Options<P, At extends Side> = {
  readonly [Each in P as OptionName<Each, At>]?: OptionValue<Each, At> | (At extends 'sent' ? undefined : never)
}

/** The response type of an answer, or the item type if the response is a list. */
export type ValueIn<A> = A extends { codec: Codec<infer T> } ? T : undefined

type Value<A> = A extends { kind: 'stream' } ? readonly ValueIn<A>[] : ValueIn<A>
type Result<A> = A extends { kind: 'nothing' }
  ? Promise<void>
  : A extends { kind: 'one' } | { isCollected: true }
    ? Promise<Value<A>>
    : AsyncIterable<A extends { kind: 'text' } ? string : Value<A>>

/** The method of `ClusterApi` for an operation. */
export type HandlerOf<O> = O extends { signature: Signature<infer Handler> }
  ? Handler
  : O extends { path: string; query: readonly (infer P)[]; answer: infer A; access: unknown }
    ? O extends { isSync: true }
      ? (...args: Arguments<O, 'parsed'>) => Value<A>
      : (...args: [...Arguments<O, 'parsed'>, options?: Options<P, 'parsed'> & ChangeOptions]) => Result<A>
    : never
