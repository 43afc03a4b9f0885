import type { AbortOptions, PeerId } from '@cluster/interface'
import { type BatchedCall, Batches } from '@cluster/runtime'
import { BATCH_CALLS_MAX, BATCH_MARK, BATCHED_BYTES_MAX, batchMethod } from './batch.ts'
import type { UnaryMethod } from './methods.ts'
import type { OutgoingCall } from './outgoing-call.ts'
import { remoteError } from './remote-error.ts'

/** What a message has left for its arguments, each of which takes up to 5 bytes for its length, as does their list. */
const ARGS_BYTES_MAX = batchMethod.argBytesMax - 5 * (BATCH_CALLS_MAX + 1)

interface Target<A = unknown, R = unknown> {
  readonly peer: PeerId
  readonly name: string
  readonly method: UnaryMethod<A, R>
}
type Call = BatchedCall<unknown, unknown>
type Open = (peer: PeerId, name: string, options: AbortOptions) => Promise<OutgoingCall>

/** Groups calls into batches if they go to the same peer and the same method. */
export class BatchSender {
  readonly #open: Open
  /** Keyed by peer, then by method name. */
  readonly #batches = new Map<PeerId, Map<string, Batches<unknown, unknown>>>()

  constructor(open: Open) {
    this.#open = open
  }

  call<A, R>(target: Target<A, R>, arg: A, options: AbortOptions): Promise<R> {
    // The reply is decoded with this method's codec, so it has type R.
    return this.#batchesOf(target).call(arg, options) as Promise<R>
  }

  #batchesOf(target: Target): Batches<unknown, unknown> {
    const ofPeer = this.#batches.get(target.peer) ?? new Map<string, Batches<unknown, unknown>>()
    let batches = ofPeer.get(target.name)
    if (batches === undefined) {
      batches = new Batches(BATCH_CALLS_MAX, (calls, options) => this.#send(target, calls, options))
      this.#batches.set(target.peer, ofPeer.set(target.name, batches))
    }
    return batches
  }

  async #send(target: Target, calls: readonly Call[], options: AbortOptions): Promise<void> {
    const { method } = target
    let batch = new Map<Call, Uint8Array>()
    let bytes = 0
    for (const call of calls) {
      const encoded = calls.length > 1 ? encodedIfSmall(method, call.arg) : undefined
      if (encoded === undefined) {
        void this.#sendAlone(target, call, options)
        continue
      }
      bytes += encoded.length
      if (bytes > ARGS_BYTES_MAX) {
        void this.#sendBatch(target, batch, options)
        batch = new Map()
        bytes = encoded.length
      }
      batch.set(call, encoded)
    }
    await this.#sendBatch(target, batch, options)
  }

  async #sendBatch(target: Target, batch: ReadonlyMap<Call, Uint8Array>, options: AbortOptions): Promise<void> {
    if (batch.size === 0) return
    try {
      await this.#sendTogether(target, batch, options)
    } catch (err) {
      for (const call of batch.keys()) call.reject(err)
    }
  }

  async #sendAlone({ peer, name, method }: Target, call: Call, options: AbortOptions): Promise<void> {
    try {
      call.resolve(await (await this.#open(peer, name, options)).unary(method, call.arg))
    } catch (err) {
      call.reject(err)
    }
  }

  async #sendTogether(
    { peer, name, method }: Target,
    calls: ReadonlyMap<Call, Uint8Array>,
    options: AbortOptions,
  ): Promise<void> {
    const open = new Map([...calls.keys()].entries())
    const outgoing = await this.#open(peer, name + BATCH_MARK, options)
    await outgoing.unary(batchMethod, [...calls.values()], (outcomes) => {
      for (const { index, reply, failure } of outcomes) {
        const call = open.get(index)
        if (call === undefined) throw new RangeError(`unexpected reply to call ${index} of a batch`)
        if (failure === undefined) call.resolve(method.reply.decode(reply))
        else call.reject(remoteError(name, failure))
        open.delete(index)
      }
      return open.size === 0
    })
  }
}

function encodedIfSmall(method: Target['method'], arg: unknown): Uint8Array | undefined {
  try {
    const encoded = method.arg.encode(arg)
    return encoded.length <= (method.batchedBytesMax ?? BATCHED_BYTES_MAX) ? encoded : undefined
  } catch {
    // Leave an argument that cannot be encoded out of the batch. Its call is then sent separately, and fails with the
    // encoding error.
    return undefined
  }
}
