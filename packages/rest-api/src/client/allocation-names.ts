import { errorText, findPeer, hasPeerIdForm, isClusterError, type NamedPeer, type PinOptions } from '@cluster/interface'
import type { CallOptions, Exchange } from './exchange.ts'
import { RestError } from './rest-error.ts'

type Options = Partial<Pick<PinOptions, 'userAllocations'>>

export async function peerNames(exchange: Exchange, { signal }: CallOptions = {}): Promise<readonly NamedPeer[]> {
  try {
    return await exchange.one('peerNames', { signal })
  } catch (cause) {
    // Go peers lack the route.
    if (!(cause instanceof RestError) || ![404, 405].includes(cause.status)) throw cause
    const why = 'the contacted peer cannot look up peers by name: it is a Go peer. Use the full ID'
    throw new RestError(501, why, undefined, { cause })
  }
}

export const hasOnlyIds = ({ userAllocations = [] }: Options): boolean => userAllocations.every(hasPeerIdForm)

/** Replaces names and ID prefixes with full IDs. Go peers would silently ignore them. */
export class AllocationNames {
  readonly #exchange: Exchange
  readonly #call: CallOptions | undefined
  #known: Promise<readonly NamedPeer[]> | undefined

  /** One instance serves one call, and fetches the names at most once. */
  constructor(exchange: Exchange, call: CallOptions | undefined) {
    this.#exchange = exchange
    this.#call = call
  }

  async resolve<T extends Options>(options: T): Promise<T> {
    if (hasOnlyIds(options)) return options
    this.#known ??= peerNames(this.#exchange, this.#call)
    const known = await this.#known
    try {
      const ids = options.userAllocations?.map((text) => (hasPeerIdForm(text) ? text : findPeer(text, known).id))
      return { ...options, userAllocations: ids }
    } catch (cause) {
      throw isClusterError(cause) ? new RestError(400, errorText(cause), cause.code, { cause }) : cause
    }
  }

  /** Starts a streaming call with the resolved options. */
  stream<T extends Options, Item>(options: T, start: (options: T) => AsyncIterable<Item>): AsyncIterable<Item> {
    return hasOnlyIds(options) ? start(options) : this.#startLater(options, start)
  }

  async *#startLater<T extends Options, Item>(options: T, start: (options: T) => AsyncIterable<Item>) {
    yield* start(await this.resolve(options))
  }
}
