import { once } from 'node:events'
import { closeSync, fdatasyncSync, openSync, rmSync, writeSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'

/**
 * Measures the disk baseline: how many times per second one thread can append 512 bytes to a file in `folder` and call
 * fdatasync.
 */
export function syncsPerSecond(folder: string, seconds = 1): number {
  const path = join(folder, 'limit')
  const fd = openSync(path, 'w')
  const block = Buffer.alloc(512, 1)
  const start = performance.now()
  let count = 0
  while (performance.now() - start < seconds * 1_000) {
    writeSync(fd, block)
    fdatasyncSync(fd)
    count++
  }
  const rate = (count * 1_000) / (performance.now() - start)
  closeSync(fd)
  rmSync(path)
  return rate
}

/** Baseline: the round-trip time in milliseconds for 64 B over loopback TCP, within this process. */
export async function roundTrip(): Promise<number> {
  const server = createServer((socket) => socket.setNoDelay().pipe(socket)).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const address = server.address()
  if (address === null || typeof address === 'string') throw new Error('no port')
  const socket = connect(address.port, '127.0.0.1').setNoDelay()
  const exchange = async (times: number) => {
    for (let i = 0; i < times; i++) {
      socket.write(Buffer.alloc(64, 1))
      await once(socket, 'data')
    }
  }
  await exchange(1_000)
  const start = performance.now()
  const times = 5_000
  await exchange(times)
  const took = (performance.now() - start) / times
  socket.destroy()
  server.close()
  return took
}
