import { Session } from 'node:inspector/promises'

/** Returns the bytes used by the heap and buffers after a full garbage collection. */
export async function usedMemory(): Promise<number> {
  const session = new Session()
  session.connect()
  await session.post('HeapProfiler.collectGarbage')
  session.disconnect()
  const { heapUsed, arrayBuffers } = process.memoryUsage()
  return heapUsed + arrayBuffers
}
