import { cp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { bundleProgram } from '../../tools/build/bundle.ts'
import { type WarmUp, waitForExit, waitForOutput, warmUp } from '../../tools/build/warm-up.ts'

await bundleProgram({
  entry: 'src/main.ts',
  folder: 'dist',
  // Native modules stay out of the bundle. The embedded IPFS node is bundled, but its code only runs in peers that are
  // configured to use it.
  external: ['classic-level', 'koffi', 'sodium-native'],
  separate: ['../../packages/pinset/src/import-thread.ts', '../../packages/cli/src/oclif-plugins.ts'],
  separatePackages: [
    // Fastify loads these for JSON schemas, `inject()` and its own logger.
    '@fastify/ajv-compiler',
    '@fastify/fast-json-stringify-compiler',
    'light-my-request',
    'pino',
    // These serve optional features: metrics, SOCKS proxies and the header of a denylist.
    'prom-client',
    'socks',
    'yaml',
  ],
})
// Place the dashboard's files next to the bundle, where the program looks for them.
const page = 'dist/page'
await rm(page, { recursive: true, force: true })
await cp('../../packages/dashboard/dist/page', page, { recursive: true })
await warmUp('bin/ipfs-cluster-service', joinAndPin)

/**
 * The warm-up run that fills V8's code cache: one peer joins another and forwards pin requests to it. Caching this code
 * means that a peer that starts under load does not have to compile it first.
 */
async function joinAndPin({ folder, start, signal }: WarmUp): Promise<void> {
  const daemon = async (name: string, args: readonly string[], cached: boolean) => {
    const env = {
      IPFS_CLUSTER_PATH: join(folder, name),
      CLUSTER_SECRET: '00'.repeat(32),
      CLUSTER_LISTENMULTIADDRESS: '/ip4/127.0.0.1/tcp/0',
      CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: '/ip4/127.0.0.1/tcp/0',
      CLUSTER_IPFSPROXY_LISTENMULTIADDRESS: '/ip4/127.0.0.1/tcp/0',
      CLUSTER_PINSVCAPI_HTTPLISTENMULTIADDRESS: '/ip4/127.0.0.1/tcp/0',
      CLUSTER_IPFSHTTP_NODEMULTIADDRESS: '/ip4/127.0.0.1/tcp/1',
      CLUSTER_MDNSINTERVAL: '0s',
    }
    await waitForExit(start(['init'], { env, cached }), signal)
    const child = start(['daemon', ...args], { env, cached })
    const [address, rest] = await Promise.all([
      waitForOutput(child, /\/ip4\/127\.0\.0\.1\/tcp\/\d+\/p2p\/\w+/, signal),
      waitForOutput(child, /RESTAPI \(HTTP\): \/ip4\/127\.0\.0\.1\/tcp\/(\d+)/, signal),
      waitForOutput(child, /READY/, signal),
    ])
    return { child, address: address[0], rest: `http://127.0.0.1:${rest[1]}` }
  }
  const first = await daemon('first', [], false)
  const second = await daemon('second', ['--bootstrap', first.address], true)
  for (let i = 0; i < 20; i++) await fetch(`${second.rest}/id`, { signal }).then((response) => response.text())
  const cid = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'
  for (let i = 0; i < 20; i++) {
    const pinned = await fetch(`${second.rest}/pins/${cid}?name=${i}`, { method: 'POST', signal })
    if (!pinned.ok) throw new Error(`pinning: ${pinned.status} ${await pinned.text()}`)
    await pinned.text()
  }
  for (const { child } of [second, first]) {
    child.kill('SIGTERM')
    await waitForExit(child, signal)
  }
}
