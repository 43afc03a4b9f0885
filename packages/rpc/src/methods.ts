import type { PeerId } from '@cluster/interface'
import type { Codec } from '@cluster/msgpack'

/**
 * Who may call a method. `open`: any connected peer. `trusted`: peers for which `isTrusted` is true. `closed`: no
 * remote peer.
 */
export type Access = 'open' | 'trusted' | 'closed'

/** A method with one argument and one reply. */
export interface UnaryMethod<A, R> {
  readonly kind: 'unary'
  /** The name of this method's client stub (see `callers`) and server-side implementation (see `answers`). */
  readonly as?: string
  /**
   * If true, calls made to the same TypeScript peer in one event-loop iteration share one message. Each call still gets
   * its own reply or error.
   */
  readonly isBatched?: boolean
  /** A call with a larger argument is sent alone. Default 8 KiB, and at most 512 KiB. */
  readonly batchedBytesMax?: number
  /** Set for a method that moves much data. Its calls take the `Carrier`, if both peers have one. */
  readonly isBulk?: boolean
  readonly access: Access
  readonly arg: Codec<A>
  readonly reply: Codec<R>
  /** Maximum argument and reply sizes. Default 1 MiB and 16 MiB. */
  readonly argBytesMax: number
  readonly replyBytesMax: number
  /** Frees the buffers of a handler's reply. The server calls it once it has encoded that reply. */
  release?(reply: R): void
}

/** A bidirectional streaming method, with any number of arguments and replies. */
export interface StreamingMethod<A, R> {
  readonly kind: 'streaming'
  readonly isBulk?: boolean
  readonly access: Access
  readonly arg: Codec<A>
  readonly reply: Codec<R>
  readonly argBytesMax: number
  readonly replyBytesMax: number
}

/**
 * A method that Go peers have, but that must not be called remotely. It is listed in the method table so that callers
 * get "not allowed" rather than "does not exist".
 */
export interface ClosedMethod {
  readonly kind: 'closed'
  readonly access: 'closed'
}

export type Method = UnaryMethod<unknown, unknown> | StreamingMethod<unknown, unknown> | ClosedMethod
/** The keys have the form `Service.Method`. */
export type Methods = Readonly<Record<string, Method>>

export interface MethodOptions<A, R> {
  access: Access
  arg: Codec<A>
  reply: Codec<R>
  isBulk?: boolean
  argBytesMax?: number
  replyBytesMax?: number
}

const SIZES = { argBytesMax: 1 << 20, replyBytesMax: 16 << 20 }

export const unary = <A, R, const N extends string = never>(
  options: MethodOptions<A, R> & { readonly as?: N } & Pick<
      UnaryMethod<A, R>,
      'isBatched' | 'batchedBytesMax' | 'release'
    >,
): UnaryMethod<A, R> & { readonly as?: N } => ({ kind: 'unary', ...SIZES, ...options })

export const streaming = <A, R>(options: MethodOptions<A, R>): StreamingMethod<A, R> => ({
  kind: 'streaming',
  ...SIZES,
  ...options,
})

export const closed = (): ClosedMethod => ({ kind: 'closed', access: 'closed' })

/** A table of methods. The types of the client and of the handlers are derived from it. */
export const defineMethods = <const M extends Methods>(methods: M): M => methods

export type UnaryName<M> = { [K in keyof M]: M[K] extends { kind: 'unary' } ? K : never }[keyof M] & string
export type StreamingName<M> = { [K in keyof M]: M[K] extends { kind: 'streaming' } ? K : never }[keyof M] & string
export type ArgOf<T> = T extends { arg: Codec<infer A> } ? A : never
export type ReplyOf<T> = T extends { reply: Codec<infer R> } ? R : never

export interface CallContext {
  /** The calling peer, as authenticated by the connection. */
  readonly from: PeerId
  /** Aborts when the caller cancels the call or disconnects. */
  readonly signal: AbortSignal
}

export type Handler<T> =
  T extends UnaryMethod<infer A, infer R>
    ? (arg: A, context: CallContext) => Promise<R>
    : T extends StreamingMethod<infer A, infer R>
      ? (args: AsyncIterable<A>, context: CallContext) => AsyncIterable<R>
      : never

/**
 * The functions that serve the methods. An error that a handler throws is sent to the caller. A method without a handler
 * is answered as unknown, so a program keeps working when a table that it imports grows.
 */
export type Handlers<M> = { readonly [K in UnaryName<M> | StreamingName<M>]?: Handler<M[K]> }
