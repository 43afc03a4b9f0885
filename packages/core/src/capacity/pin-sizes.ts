import { type Pin, PinType } from '@cluster/interface'
import type { SizeStore } from './size-store.ts'

/** The depth to which the size of a pin is counted. The root of sharded content stands for all of it. */
export const sizedDepth = ({ type, maxDepth }: Pin): number => (type === PinType.meta ? -1 : maxDepth)

/** The sizes that this peer knows. A size is an immutable fact of a CID and a depth, so peers need not agree on them. */
export class PinSizes {
  readonly #store: SizeStore

  constructor(store: SizeStore) {
    this.#store = store
  }

  async cached(pins: readonly Pin[]): Promise<readonly (number | undefined)[]> {
    const stored = await this.#store.getMany(pins.map(({ cid }) => cid))
    return pins.map((pin, i) => {
      if (pin.type === PinType.shard && pin.shardSize > 0n) return Number(pin.shardSize)
      const size = stored[i]
      return size?.depth === sizedDepth(pin) ? size.bytes : undefined
    })
  }

  record(pin: Pin, bytes: number): void {
    this.#store.set(pin.cid, { depth: sizedDepth(pin), bytes })
  }
}
