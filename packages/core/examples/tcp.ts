import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { createPeer } from '@cluster/core'
import { createHost } from '@cluster/host'
import { pinOf, TrackerStatus } from '@cluster/interface'
import { EmbeddedConnector, embeddedConfig } from '@cluster/ipfs-connector/embedded'
import { generateKeyPairFromSeed } from '@libp2p/crypto/keys'

const LOOPBACK = ['/ip4/127.0.0.1/tcp/0']
const CID = 'bafkqabtimvwgy3yk'

export const run = async (folder: string, print: (line: string) => void): Promise<void> => {
  const secret = randomBytes(32)
  const hosts = await Promise.all(
    [1, 2, 3].map(async (n) => {
      // A peer needs the same key at every start. In production, generate a random one and store it.
      const privateKey = await generateKeyPairFromSeed('Ed25519', new Uint8Array(32).fill(n))
      const host = await createHost({ privateKey }, { listen: LOOPBACK, secret })
      await host.start()
      return host
    }),
  )
  // Across machines, these addresses would come from your configuration.
  const initPeerset = hosts.flatMap((host) => host.getMultiaddrs().map(String))
  const peers = await Promise.all(
    hosts.map((libp2p, i) => {
      const own = join(folder, `peer${i}`)
      const config = embeddedConfig.parse({ folder: join(own, 'ipfs'), listen_multiaddresses: LOOPBACK })
      const ipfs = new EmbeddedConnector({ config })
      return createPeer({ ipfs, folder: own, libp2p, initPeerset })
    }),
  )
  const cluster = peers[0]?.cluster
  if (cluster === undefined) throw new Error('no peer has started')

  await cluster.pin(pinOf(CID, { replicationFactorMin: 2, replicationFactorMax: 2 }))
  const replicas = async () =>
    [...(await cluster.status(CID)).peerMap.values()].filter(({ status }) => status === TrackerStatus.pinned).length
  while ((await replicas()) < 2) await setTimeout(50)
  print(`pinned on ${await replicas()} of ${peers.length} peers`)

  await Promise.all(peers.map((peer) => peer.stop()))
  await Promise.all(hosts.map((host) => host.stop()))
}
