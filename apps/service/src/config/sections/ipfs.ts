import { bytesOf, ipfsHttpConfig } from '@cluster/ipfs-connector'
import { z } from 'zod'
import { about, multiaddresses } from '../fields.ts'

const shape = ipfsHttpConfig.shape

export const ipfshttp = about(
  ipfsHttpConfig.extend({
    // As in Go, this key is required.
    node_multiaddress: shape.node_multiaddress.unwrap(),
    unpin_disable: shape.unpin_disable.meta({ hidden: true }),
    authorization: shape.authorization.meta({ hidden: true, secret: true }),
  }),
  'The Kubo daemon beside this peer.',
)
export const ipfshttpInit = { node_multiaddress: '/ip4/127.0.0.1/tcp/5001' } satisfies z.input<typeof ipfshttp>

const bytes = z.codec(z.string(), z.number(), {
  decode: (text, ctx) => {
    // Units may also be written in lower case.
    const count = bytesOf(text.toUpperCase().replace('I', 'i'))
    if (count !== undefined && Number.isSafeInteger(count) && count > 0) return count
    ctx.issues.push({ code: 'custom', input: text, message: 'no size: write it as 500MB, 10GB or 1TiB' })
    return z.NEVER
  },
  encode: (count) => (count % 1e9 === 0 ? `${count / 1e9}GB` : `${count}B`),
})

export const embedded = about(
  z.strictObject({
    folder: about(
      z.string().min(1).prefault('ipfs'),
      'Folder of the content, the pins and the key of the node, relative to the configuration folder.',
    ),
    listen_multiaddress: about(
      multiaddresses.prefault(['/ip4/0.0.0.0/tcp/4001', '/ip6/::/tcp/4001']),
      'Where other IPFS nodes reach this one, over TCP.',
    ),
    announce_multiaddress: about(
      multiaddresses.meta({ hidden: true }).prefault(''),
      'Where others reach the node, if that is not where it listens, as behind a mapping to another port.',
      'Empty: all addresses of this machine are told.',
    ),
    storage_max: about(
      bytes.prefault('10GB'),
      'Size of the content beyond which nothing more is stored. New pins go to the peers with the most space left.',
    ),
    connect_swarms_delay: shape.connect_swarms_delay,
    ipfs_request_timeout: shape.ipfs_request_timeout,
    pin_timeout: shape.pin_timeout,
    informer_trigger_interval: shape.informer_trigger_interval.meta({ hidden: true }),
    unpin_disable: shape.unpin_disable.meta({ hidden: true }),
  }),
  'An IPFS node inside this peer, in place of a Kubo daemon. `init --ipfs embedded` writes this section.',
)
