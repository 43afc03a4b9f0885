import { createServer, type Server } from 'node:net'

/** The system hands out ephemeral ports from 32768 on: such a port, freed here, may be taken before its peer listens. */
const LOWEST = 10_240
const HIGHEST = 32_767
/** Test files that run at the same time: a peer that is down for a moment must find its port free again. */
const WORKERS_MAX = 4
const SHARE = Math.floor((HIGHEST - LOWEST + 1) / WORKERS_MAX)
const FIRST = LOWEST + SHARE * (Number(process.env.VITEST_POOL_ID ?? 0) % WORKERS_MAX)

/** Peers of a cluster get their ports one after the other, and listen later: none is given twice. */
const given = new Set<number>()

/** Ports of loopback that are free now, and that nobody was given before. */
export async function freePorts(count: number): Promise<number[]> {
  const held: { port: number; server: Server }[] = []
  while (held.length < count) {
    const port = FIRST + Math.floor(Math.random() * SHARE)
    if (given.has(port)) continue
    given.add(port)
    const server = await listen(port)
    if (server !== undefined) held.push({ port, server })
  }
  await Promise.all(held.map(({ server }) => new Promise((resolve) => server.close(resolve))))
  return held.map(({ port }) => port)
}

/** Undefined where the port is taken. */
function listen(port: number): Promise<Server | undefined> {
  const server = createServer()
  return new Promise((resolve) => {
    server.once('error', () => resolve(undefined))
    server.listen(port, '127.0.0.1', () => resolve(server))
  })
}
