import { createServer } from 'node:http'
import { bundleProgram } from '../../tools/build/bundle.ts'
import { type WarmUp, waitForExit, warmUp } from '../../tools/build/warm-up.ts'

const ID = '12D3KooWQYhTNQdmr3ArTeUHRYzFg94BKyTkoWBDWez9kSCVe2Xo'
const NODE = { id: ID, addresses: [`/ip4/127.0.0.1/tcp/9096/p2p/${ID}`] }
/** The answer to the warm-up's request. */
const PEER = { ...NODE, cluster_peers: [ID], ipfs: NODE }

await bundleProgram({
  entry: 'src/main.ts',
  folder: 'dist',
  separate: [
    'src/add/hamt-path.ts',
    'src/add/only-hash.ts',
    'src/libp2p/dialer.ts',
    '../../packages/cli/src/oclif-plugins.ts',
    '../../packages/rest-api/src/client/upload-body.ts',
  ],
  separatePackages: ['socks'],
})
await warmUp('bin/ipfs-cluster-ctl', oneCommand)
// The launcher starts a backup with V8 flags, so it has its own cache.
await warmUp('bin/ipfs-cluster-ctl', ({ start, signal }) =>
  waitForExit(start(['save', '--only-hash', 'bin'], { cached: true }), signal),
)

/**
 * Warms up V8's code cache by running one successful command. One is enough to exercise the code that all commands
 * share.
 */
async function oneCommand({ start, signal }: WarmUp): Promise<void> {
  const server = createServer((_, response) => response.end(JSON.stringify(PEER))).listen(0, '127.0.0.1')
  await new Promise((resolve) => server.once('listening', resolve))
  try {
    const address = server.address()
    if (address === null || typeof address === 'string') throw new Error('no port')
    await waitForExit(start(['--host', `/ip4/127.0.0.1/tcp/${address.port}`, 'id'], { cached: true }), signal)
  } finally {
    server.close()
  }
}
