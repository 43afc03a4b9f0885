import { MemoryLevel } from 'memory-level'
import type { Level, StateStores } from './stores.ts'

/**
 * In-memory stores. They outlive the `PinState` that uses them, as files outlive a process, so that a test can restart
 * a peer.
 */
export const memoryStores = (): StateStores => {
  let current: Level | undefined

  const fresh = async (): Promise<Level> => {
    const level = new MemoryLevel<Uint8Array, Uint8Array>({ keyEncoding: 'view', valueEncoding: 'view' })
    await level.open()
    return level
  }

  return {
    async open() {
      current ??= await fresh()
      await current.open()
      return current
    },
    async create() {
      const level = await fresh()
      return {
        level,
        adopt: async () => {
          current = level
          return level
        },
        discard: () => level.close(),
      }
    },
    close: (level) => level.close(),
    retire: (level) => level.close(),
  }
}
