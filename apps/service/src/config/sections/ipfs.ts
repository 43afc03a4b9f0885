import { about, defaultOf, describedAs, multiaddresses } from '@cluster/interface/settings'
import { bytesOf, embeddedSection, ipfsHttpConfig } from '@cluster/ipfs-connector'
import * as z from 'zod'

const shape = ipfsHttpConfig.shape

export const ipfshttp = about(
  ipfsHttpConfig.extend({
    // Make `node_multiaddress` a required key, as it is in Go, by removing its default value.
    node_multiaddress: shape.node_multiaddress.unwrap(),
    unpin_disable: shape.unpin_disable.meta({ hidden: true }),
    private_swarm: shape.private_swarm.meta({ hidden: true }),
    authorization: shape.authorization.meta({ hidden: true, secret: true }),
  }),
  'The Kubo daemon that this peer uses.',
)
export const ipfshttpInit = { node_multiaddress: '/ip4/127.0.0.1/tcp/5001' } satisfies z.input<typeof ipfshttp>

/**
 * Parses a size into bytes. Rejects 0, because a user may mean "no limit" by it, whereas the IPFS node would store
 * nothing.
 */
const bytes = z.codec(z.string(), z.number(), {
  decode: (text, ctx) => {
    const count = bytesOf(text)
    if (count !== undefined && Number.isSafeInteger(count) && count > 0) return count
    ctx.issues.push({ code: 'custom', input: text, message: 'invalid size: use a value such as 500MB, 10GB or 1TiB' })
    return z.NEVER
  },
  encode: (count) => (count % 1e15 === 0 ? `${count / 1e15}PB` : count % 1e9 === 0 ? `${count / 1e9}GB` : `${count}B`),
})

/** A `storage_max` of more than any disk holds. */
export const WHOLE_DISK = 1e15
export const embeddedInit = { storage_max: bytes.encode(WHOLE_DISK) }

const node = embeddedSection.shape
const nodeAddresses = multiaddresses.refine((list) => node.peering.safeParse(list).success, {
  error: 'each address must end in /p2p/ID',
})

export const embedded = about(
  embeddedSection.extend({
    replaces: node.replaces.meta({ hidden: true }),
    // Validate addresses while loading the file, so that the error names the key.
    listen_multiaddress: describedAs(
      node.listen_multiaddress,
      multiaddresses.prefault(defaultOf(node.listen_multiaddress)),
    ),
    announce_multiaddress: describedAs(node.announce_multiaddress, multiaddresses.meta({ hidden: true }).prefault('')),
    peering: describedAs(node.peering, nodeAddresses.meta({ hidden: true }).prefault('')),
    network: node.network.meta({ unsetByEmpty: true }),
    routers: node.routers.meta({ hidden: true }),
    bootstrap: describedAs(node.bootstrap, nodeAddresses.meta({ hidden: true }).optional()),
    allow_private_addresses: node.allow_private_addresses.meta({ hidden: true }),
    storage_max: describedAs(node.storage_max, bytes.prefault(defaultOf(node.storage_max))),
    informer_trigger_interval: node.informer_trigger_interval.meta({ hidden: true }),
    unpin_disable: node.unpin_disable.meta({ hidden: true }),
  }),
  'An IPFS node that runs inside the peer process, instead of a Kubo daemon. `init --ipfs embedded` writes this section.',
)
