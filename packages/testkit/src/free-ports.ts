import { createServer, type Server } from 'node:net'

/**
 * The lowest port to hand out. All ports stay below the ephemeral range (32768 and up). Within that range, the OS could
 * give a port to another socket before the peer listens on it.
 */
const LOWEST = 10_240
const BLOCK_SIZE = 64
const BLOCKS = (32_768 - LOWEST) / BLOCK_SIZE

/** Ports reserved by this process that have not been handed out yet. */
const unused: number[] = []

/**
 * Returns a free loopback port. While this process runs, no other caller in any process gets the same port. The port
 * therefore stays free for a peer that starts late or restarts.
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

/**
 * Reserves a block of ports for this process. Listening on the block's first port serves as a lock, which the OS
 * releases when the process exits.
 */
async function reserveBlock(): Promise<number[]> {
  const start = Math.floor(Math.random() * BLOCKS)
  for (let i = 0; i < BLOCKS; i++) {
    const first = LOWEST + ((start + i) % BLOCKS) * BLOCK_SIZE
    const lock = await listen(first)
    if (lock === undefined) continue
    lock.unref()
    return Array.from({ length: BLOCK_SIZE - 1 }, (_, offset) => first + 1 + offset)
  }
  throw new Error(`all ${BLOCKS} port blocks from ${LOWEST} up are reserved: stop some test processes`)
}

/** Listens on a loopback port. Returns undefined if the port is taken. */
function listen(port: number): Promise<Server | undefined> {
  const server = createServer((socket) => socket.destroy())
  return new Promise((resolve, reject) => {
    server.once('error', (err: NodeJS.ErrnoException) => (err.code === 'EADDRINUSE' ? resolve(undefined) : reject(err)))
    server.listen(port, '127.0.0.1', () => resolve(server))
  })
}
