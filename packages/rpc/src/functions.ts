import type { AbortOptions, PeerId } from '@cluster/interface'
import { empty } from '@cluster/msgpack'
import type { RpcClient } from './client.ts'
import type { ArgOf, CallContext, Methods, ReplyOf } from './methods.ts'
import type { CallOptions } from './outgoing-call.ts'

/** Who asks, and the signal that fires when it no longer waits. */
export type CallerOptions = Pick<CallContext, 'from'> & AbortOptions

/** Only methods with `as` become functions. Without it, TypeScript infers any string. */
type FunctionName<T> = T extends { readonly kind: 'unary'; readonly as?: infer N extends string }
  ? string extends N
    ? never
    : N
  : never
/** A method whose argument is `empty()` becomes a function without one. */
type Arguments<T> = [ArgOf<T>] extends [undefined] ? [] : [arg: ArgOf<T>]
type Result<T> = Promise<[ReplyOf<T>] extends [undefined] ? void : ReplyOf<T>>

/** A function for each method that has a name for it (`as`). It calls the method of another peer. */
export type Callers<M> = {
  readonly [K in keyof M as FunctionName<M[K]>]: (
    peer: PeerId,
    ...rest: [...Arguments<M[K]>, options?: CallOptions]
  ) => Result<M[K]>
}

/** The functions behind the same methods at the peer that is called. */
export type Answers<M> = {
  readonly [K in keyof M as FunctionName<M[K]>]: (...rest: [...Arguments<M[K]>, options: CallerOptions]) => Result<M[K]>
}

/** The handlers that `answers` creates. */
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
  // The types above say which arguments fit. TypeScript cannot follow them through a loop.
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

/** Handlers that call the functions of `local`. It is called anew each time, and may throw. */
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
