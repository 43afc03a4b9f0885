/**
 * Measures the wall time of `ipfs-cluster-ctl --version` and `id`, relative to an empty Node process. The runs are
 * interleaved. Run after a build: `node apps/ctl/bench/start.ts [--runs N]`.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { parseArgs } from 'node:util'

const { values } = parseArgs({ options: { runs: { type: 'string', default: '25' } }, strict: false })
const RUNS = Number(values.runs)
const LIMIT_MS = 100
/**
 * The startup time of an empty Node process on the reference machine. If Node starts more slowly here, `LIMIT_MS` is
 * scaled up by the same factor.
 */
const NODE_MS = 30

const RESPONSE =
  '{"id":"12D3KooWPwrYNj7VficHw5qYidepMGA85756kYgMdNmRM9A1ZHjN","addresses":[],"cluster_peers":[],"ipfs":{"addresses":[],"error":""},"peername":"bench"}'
const server = createServer((_, res) => res.end(RESPONSE))
await once(server.listen(0, '127.0.0.1'), 'listening')
// A server listening on a TCP port always has an AddressInfo.
const { port } = server.address() as AddressInfo

const bin = join(import.meta.dirname, '../bin/ipfs-cluster-ctl.cjs')
const commands: Readonly<Record<string, readonly string[]>> = {
  'node -e 0': ['-e', '0'],
  'ctl --version': [bin, '--version'],
  'ctl id': [bin, '--host', `/ip4/127.0.0.1/tcp/${port}`, 'id'],
}
const times = new Map<string, number[]>(Object.keys(commands).map((name) => [name, []]))
// Round 0 is a warm-up that fills V8's compile cache.
for (let round = 0; round <= RUNS; round++) {
  for (const [name, args] of Object.entries(commands)) {
    const start = performance.now()
    const [code] = await once(spawn(process.execPath, args, { stdio: 'ignore' }), 'close')
    if (code !== 0) throw new Error(`${name} exited with ${code}`)
    if (round > 0) times.get(name)?.push(performance.now() - start)
  }
}
server.close()

const median = (values: number[]): number => values.sort((a, b) => a - b)[Math.floor(values.length / 2)] ?? Number.NaN
const node = median(times.get('node -e 0') ?? [])
for (const [name, values] of times) {
  const own = median(values)
  const isOk = own / node <= LIMIT_MS / NODE_MS
  if (!isOk) process.exitCode = 1
  console.log(
    `${name.padEnd(14)} median ${own.toFixed(0)} ms, min ${values[0]?.toFixed(0)} ms, ${(own / node).toFixed(2)} times a bare ` +
      `Node (goal ${(LIMIT_MS / NODE_MS).toFixed(2)}: ${LIMIT_MS} ms where Node takes ${NODE_MS}): ${isOk ? 'ok' : 'TOO SLOW'}`,
  )
}
