import { errorText } from '@cluster/interface'
import {
  array,
  bytes,
  bytesView,
  type CodecOf,
  field,
  int,
  nullable,
  optional,
  struct,
  text,
  uint,
} from '@cluster/msgpack'
import { yieldToEventLoop } from '@cluster/runtime'
import { type UnaryMethod, unary } from './methods.ts'
import { type Failure, failureOf, serverFailure } from './remote-error.ts'

/** The wire format of batches: several calls of one method in one message (packages/rpc/README.md#batches). */

/** Appended to a method name to mark a batch. No Go method can have such a name. */
export const BATCH_MARK = '[]'
export const BATCH_CALLS_MAX = 64
/** The default of a method's `batchedBytesMax`. */
export const BATCHED_BYTES_MAX = 8 << 10

/** A message of replies ends with the one that reaches this size. */
const MESSAGE_BYTES = 64 << 10

const failure = struct('ugorji', {
  error: field('e', text()),
  errorType: optional('t', int()),
  code: optional('c', text()),
  data: optional('d', text()),
})
const outcome = struct('ugorji', {
  /** The position of the call in its batch. */
  index: field('i', uint()),
  reply: optional('r', bytesView({ isImmutable: true })),
  failure: optional('f', nullable(failure)),
})
export type Outcome = CodecOf<typeof outcome>

/**
 * The RPC method that carries a batch. Each argument and reply is encoded separately, so that an invalid value only
 * fails its own call.
 */
export const batchMethod = unary({
  arg: array(bytes(), { maxLength: BATCH_CALLS_MAX }),
  reply: array(outcome, { maxLength: BATCH_CALLS_MAX }),
  // This value is unused: the server checks the access level of the method that the batch calls.
  access: 'closed',
  replyBytesMax: 64 << 20,
})

type Method = UnaryMethod<unknown, unknown>
type Handle = (arg: unknown) => Promise<unknown>

/**
 * Runs the calls of a batch concurrently. Yields the outcomes that are ready after each event-loop iteration, so that a
 * slow call does not delay the other replies.
 */
export async function* outcomesOf(
  method: Method,
  args: readonly Uint8Array[],
  handle: Handle,
): AsyncGenerator<Outcome[]> {
  const ready: Outcome[] = []
  let woken = Promise.withResolvers<void>()
  const add = (done: Outcome) => {
    if (ready.push(done) === 1) woken.resolve()
  }
  for (const [index, arg] of args.entries()) void outcomeOf(method, index, arg, handle).then(add)
  for (let left = args.length; left > 0;) {
    await woken.promise
    if (ready.length < left) await yieldToEventLoop()
    left -= ready.length
    woken = Promise.withResolvers()
    yield* byMessage(ready.splice(0))
  }
}

/** The caller gets no reply of a message before all have arrived, so large ones do not share theirs. */
function* byMessage(outcomes: readonly Outcome[]): Generator<Outcome[]> {
  const some: Outcome[] = []
  let size = 0
  for (const each of outcomes) {
    some.push(each)
    size += each.reply.length
    if (size < MESSAGE_BYTES) continue
    size = 0
    yield some.splice(0)
  }
  if (some.length > 0) yield some
}

async function outcomeOf(method: Method, index: number, encoded: Uint8Array, handle: Handle): Promise<Outcome> {
  let arg: unknown
  try {
    if (encoded.length > method.argBytesMax) throw new RangeError(`more than ${method.argBytesMax} bytes`)
    arg = method.arg.decode(encoded)
  } catch (err) {
    return failed(index, serverFailure(`msgpack decode error: ${errorText(err)}`))
  }
  try {
    const value = await handle(arg)
    const reply = method.reply.encode(value)
    method.release?.(value)
    return { index, reply, failure: undefined }
  } catch (err) {
    return failed(index, failureOf(err))
  }
}

const failed = (index: number, failure: Failure): Outcome => ({ index, reply: new Uint8Array(), failure })
