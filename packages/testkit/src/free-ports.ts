import { createServer, type Server } from 'node:net'

/** The system hands out ephemeral ports from 32768 on: such a port, freed here, may be taken before its peer listens. */
const LOWEST = 10_240
const BLOCK_SIZE = 64
const BLOCKS = (32_768 - LOWEST) / BLOCK_SIZE

/** The ports of this process that it has not returned yet. */
const unused: number[] = []

/**
 * Returns a free port of loopback. No other caller gets it while this process lives, not even in another process, so a
 * peer that starts late or restarts still finds it free.
 */
export async function freePort(): Promise<number> {
  for (;;) {
    const port = unused.shift()
    if (port === undefined) {
      unused.push(...(await reserveBlock()))
      continue
    }
    const probe = await listen(port)
    if (probe === undefined) continue
    await new Promise((resolve) => probe.close(resolve))
    return port
  }
}

export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = []
  while (ports.length < count) ports.push(await freePort())
  return ports
}

/** A block belongs to the process that listens on its first port. The system releases that lock however the process ends. */
async function reserveBlock(): Promise<number[]> {
  const start = Math.floor(Math.random() * BLOCKS)
  for (let i = 0; i < BLOCKS; i++) {
    const first = LOWEST + ((start + i) % BLOCKS) * BLOCK_SIZE
    const lock = await listen(first)
    if (lock === undefined) continue
    lock.unref()
    return Array.from({ length: BLOCK_SIZE - 1 }, (_, offset) => first + 1 + offset)
  }
  throw new Error(`all ${BLOCKS} blocks of ports from ${LOWEST} on are reserved: end some test processes`)
}

/** Returns undefined if the port is taken. */
function listen(port: number): Promise<Server | undefined> {
  const server = createServer((socket) => socket.destroy())
  return new Promise((resolve, reject) => {
    server.once('error', (err: NodeJS.ErrnoException) => (err.code === 'EADDRINUSE' ? resolve(undefined) : reject(err)))
    server.listen(port, '127.0.0.1', () => resolve(server))
  })
}
