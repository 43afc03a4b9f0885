import { LRUCache } from 'lru-cache'

interface LruOptions<V, K> {
  /** The share of the capacity that an entry takes: a positive integer, 1 by default. */
  readonly weightOf?: (value: V, key: K) => number
  /** Called for an entry that was dropped to make room, but not for one that was deleted or replaced. */
  readonly onEvict?: (value: V, key: K) => void
}

/**
 * Creates a bounded map, which drops its least recently used entries. `get` and `set` count as a use; `has` and `peek`
 * do not. Unlike an `LRUCache` with `max`, it allocates nothing in advance. Deleting its only entry takes time in
 * proportion to the largest size that it has had.
 */
export const lru = <V extends {}, K extends {} = string>(
  capacity: number,
  { weightOf = () => 1, onEvict }: LruOptions<V, K> = {},
): LRUCache<K, V> =>
  new LRUCache<K, V>({
    maxSize: capacity,
    sizeCalculation: weightOf,
    dispose: (value, key, reason) => {
      if (reason === 'evict') onEvict?.(value, key)
    },
  })
