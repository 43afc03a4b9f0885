import { type Pin, PinType } from '@cluster/interface'
import type { SizeStore } from './size-store.ts'

/**
 * Returns the DAG depth down to which a pin's blocks count towards its size. For the meta pin of sharded content, the
 * whole DAG counts.
 */
export const sizedDepth = ({ type, maxDepth }: Pin): number => (type === PinType.meta ? -1 : maxDepth)

/**
 * The pin sizes that this peer knows. A size depends only on the CID and the pin depth, so it does not have to go
 * through consensus.
 */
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
