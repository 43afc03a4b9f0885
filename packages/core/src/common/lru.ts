import { LRUCache } from 'lru-cache'

/** A cache that is bounded by the total weight of its values. Unlike one with `max`, it allocates nothing in advance. */
export const lru = <V extends {}>(weightMax: number, weightOf: (value: V) => number = () => 1): LRUCache<string, V> =>
  new LRUCache<string, V>({ maxSize: weightMax, sizeCalculation: weightOf })
