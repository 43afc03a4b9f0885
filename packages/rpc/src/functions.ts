import type { AbortOptions, PeerId } from '@cluster/interface'
import { empty } from '@cluster/msgpack'
import type { RpcClient } from './client.ts'
import type { ArgOf, CallContext, Methods, ReplyOf } from './methods.ts'
import type { CallOptions } from './outgoing-call.ts'

/** The id of the calling peer, and a signal that aborts when the caller stops waiting. */
export type CallerOptions = Pick<CallContext, 'from'> & AbortOptions

/**
 * The function name that a unary method declares in its `as` option. For a method without that option, TypeScript
 * infers `string`, which this type maps to `never`.
 */
type FunctionName<T> = T extends { readonly kind: 'unary'; readonly as?: infer N extends string }
  ? string extends N
    ? never
    : N
  : never
/** A method whose argument is `empty()` becomes a function without an argument. */
type Arguments<T> = [ArgOf<T>] extends [undefined] ? [] : [arg: ArgOf<T>]
type Result<T> = Promise<[ReplyOf<T>] extends [undefined] ? void : ReplyOf<T>>

/**
 * Client stubs: for each method that has a function name (the `as` option), a function that calls the method on a
 * remote peer.
 */
export type Callers<M> = {
  readonly [K in keyof M as FunctionName<M[K]>]: (
    peer: PeerId,
    ...rest: [...Arguments<M[K]>, options?: CallOptions]
  ) => Result<M[K]>
}

/** The server-side implementations of the methods that have a function name (the `as` option). */
export type Answers<M> = {
  readonly [K in keyof M as FunctionName<M[K]>]: (...rest: [...Arguments<M[K]>, options: CallerOptions]) => Result<M[K]>
}

/** The RPC handlers that the `answers` function creates. */
export type AnswerHandlers<M> = {
  readonly [K in keyof M as FunctionName<M[K]> extends never ? never : K]: (
    arg: ArgOf<M[K]>,
    context: CallContext,
  ) => Promise<ReplyOf<M[K]>>
}

type Named = readonly [name: string, as: string, hasArgument: boolean]
const named = (methods: Methods): Named[] =>
  Object.entries(methods).flatMap(([name, method]): Named[] =>
    method.kind === 'unary' && method.as !== undefined ? [[name, method.as, method.arg !== empty()]] : [],
  )

export function callers<M extends Methods>(client: Pick<RpcClient<M>, 'call'>, methods: M): Callers<M> {
  // The types above guarantee that the arguments match, but TypeScript cannot track that through a loop.
  const call = client.call.bind(client) as (
    ...call: [peer: PeerId, name: string, arg: unknown, options: unknown]
  ) => Promise<unknown>
  const functions = named(methods).map(([name, as, hasArgument]) => [
    as,
    hasArgument
      ? (peer: PeerId, arg: unknown, options: unknown) => call(peer, name, arg, options)
      : (peer: PeerId, options: unknown) => call(peer, name, undefined, options),
  ])
  return Object.fromEntries(functions) as Callers<M>
}

/**
 * Creates RPC handlers that delegate to the object that `local()` returns. `local` is called for each request, and may
 * throw.
 */
export function answers<M extends Methods>(methods: M, local: () => Answers<NoInfer<M>>): AnswerHandlers<M> {
  const handlers = named(methods).map(([name, as, hasArgument]) => [
    name,
    async (arg: unknown, context: CallContext) => {
      const peer: object = local()
      return Reflect.apply(Reflect.get(peer, as), peer, hasArgument ? [arg, context] : [context])
    },
  ])
  return Object.fromEntries(handlers) as AnswerHandlers<M>
}
