import { createHash } from 'node:crypto'
import { join } from 'node:path'
import { IpfsPinStatus, pinOf } from '@cluster/interface'
import { ipfsHttpConfig, KuboConnector } from '@cluster/ipfs-connector'
import { EmbeddedConnector, embeddedConfig } from '@cluster/ipfs-connector/embedded'
import { CID } from 'multiformats/cid'
import { create } from 'multiformats/hashes/digest'

/** Stores a block in the Kubo daemon at `kuboAddress`, then pins it on an embedded node in `folder`. */
export const run = async (kuboAddress: string, folder: string, print: (line: string) => void): Promise<void> => {
  const kubo = new KuboConnector({ config: ipfsHttpConfig.parse({ node_multiaddress: kuboAddress }) })
  const { addresses } = await kubo.id()
  const config = embeddedConfig.parse({
    folder: join(folder, 'ipfs'),
    listen_multiaddresses: ['/ip4/127.0.0.1/tcp/0'],
    peering: addresses,
    pin_timeout: '30s',
  })
  const embedded = new EmbeddedConnector({ config })
  await embedded.start()

  const data = new TextEncoder().encode('hello')
  const cid = CID.createV1(0x55, create(0x12, createHash('sha256').update(data).digest())).toString()
  await kubo.blockPut(
    (async function* () {
      yield { cid, data }
    })(),
  )
  await embedded.pin(pinOf(cid), { onProgress: ({ blocks }) => print(`${blocks} block`) })
  const pinned = (await embedded.pinLsCid({ cid, maxDepth: -1 })) === IpfsPinStatus.recursive
  print(`${cid} is ${pinned ? 'pinned' : 'not pinned'}`)

  await embedded.stop()
  await kubo.stop()
}
