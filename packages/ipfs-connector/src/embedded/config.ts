import { ipfsHttpConfig } from '@cluster/kubo-connector'
import * as z from 'zod'
import { DEFAULT_ROUTERS, INITIAL_ROUTERS } from './network-defaults.ts'

const UNITS: Readonly<Record<string, number>> = {
  '': 1,
  K: 1e3,
  M: 1e6,
  G: 1e9,
  T: 1e12,
  P: 1e15,
  KI: 2 ** 10,
  MI: 2 ** 20,
  GI: 2 ** 30,
  TI: 2 ** 40,
  PI: 2 ** 50,
}
const SIZE = /^(\d+(?:\.\d*)?|\.\d+)\s*([KMGTP]I?|)B?$/

/** Parses a size in Kubo's format (`10GB`, `512MiB`, `1000`; case-insensitive) into bytes. Undefined if invalid. */
export const bytesOf = (text: string): number | undefined => {
  const [, digits, unit] = SIZE.exec(text.trim().toUpperCase()) ?? []
  const factor = UNITS[unit ?? '']
  return digits === undefined || factor === undefined ? undefined : Math.round(Number(digits) * factor)
}

const common = ipfsHttpConfig.shape
const addresses = z.union([z.array(z.string()), z.string().transform((text) => (text === '' ? [] : [text]))])
const nodeAddresses = addresses.refine(
  (list) => list.every((address) => /^\s*\/.+\/(p2p|ipfs)\/\w+\s*$/.test(address)),
  { error: 'each address must be a multiaddress that ends in /p2p/ID' },
)

/** Every search asks all routers. */
const ROUTERS_MAX = 16

/** A router's URL appears in statuses and logs, so it must hold no secret. */
const isRouterUrl = (text: string): boolean => /^https?:\/\/[^\s@?#]+$/.test(text) && URL.canParse(text)

/** The `ipfs_connector.embedded` section of service.json: an IPFS node that runs inside the cluster peer. */
export const embeddedSection = z.strictObject({
  folder: z
    .string()
    .min(1)
    .default('ipfs')
    .describe('Directory for the blocks, pins and key of the node, relative to the configuration directory.'),
  replaces: z
    .string()
    .optional()
    .describe(
      'The ID of a lost repository, from the error that stops the start. The peer then goes on with whatever `folder` holds, ' +
        'such as a new disk. This works once: the next repository has another ID. For ephemeral storage, `any` accepts every loss.',
    ),
  listen_multiaddress: addresses
    .default(['/ip4/0.0.0.0/tcp/4001', '/ip6/::/tcp/4001'])
    .describe('TCP or `/ws` multiaddresses on which the node listens for other IPFS nodes.'),
  announce_multiaddress: addresses
    .default([])
    .describe(
      'Multiaddresses to announce if they differ from the listen addresses, for example behind port forwarding. ' +
        'Empty: announce all addresses of this machine.',
    ),
  peering: nodeAddresses
    .optional()
    .describe(
      'TCP or WebSocket multiaddresses of IPFS nodes to stay connected to, each ending in `/p2p/ID`. Like the nodes of ' +
        'other peers, they are asked for blocks and may fetch any block.',
    ),
  network: z
    .enum(['private', 'fetching', 'public'])
    .default('private')
    .describe(
      '`private`: exchange blocks only within the cluster and with `peering`. `fetching`: also search the IPFS network for ' +
        'pinned content that no peer has. `public`: also announce pins, and serve anyone. `init` writes `fetching`.',
    ),
  routers: z
    .array(
      z.string().refine(isRouterUrl, { error: 'must be an http or https URL without credentials, query or fragment' }),
    )
    .max(ROUTERS_MAX)
    .optional()
    .describe(
      `URLs of delegated routers, without \`/routing/v1\`. \`init\` writes ${INITIAL_ROUTERS.join(' and ')}. Absent: ${DEFAULT_ROUTERS.join(', ')}. Empty: none.`,
    ),
  bootstrap: nodeAddresses
    .optional()
    .describe(
      'Multiaddresses through which the node joins a DHT, each ending in `/p2p/ID`. Absent: those of the public IPFS DHT. Empty: no DHT.',
    ),
  allow_private_addresses: z
    .boolean()
    .optional()
    .describe(
      'Whether the node may call loopback and private addresses that it learns from the network. Absent: false.',
    ),
  storage_max: z
    .string()
    .refine((text) => bytesOf(text) !== undefined, {
      error: ({ input }) => `invalid size ${JSON.stringify(input)}: write it as 10GB or 512MiB`,
    })
    .default('10GB')
    .describe(
      'Maximum total size of stored blocks. The node also stops at the reserve of its disk. `init` writes `1PB`, so that only the disk limits the node.',
    ),
  connect_swarms_delay: common.connect_swarms_delay,
  ipfs_request_timeout: common.ipfs_request_timeout,
  pin_timeout: common.pin_timeout,
  informer_trigger_interval: common.informer_trigger_interval,
  unpin_disable: common.unpin_disable,
})

/**
 * Parses `embeddedSection` into the configuration of `EmbeddedConnector`. Also accepts the plural address keys used in
 * the output. Durations are Go duration strings in the file and milliseconds once parsed; 0 means no limit.
 */
export const embeddedConfig = embeddedSection
  .extend({
    listen_multiaddresses: z.array(z.string()).min(1).optional(),
    announce_multiaddresses: z.array(z.string()).optional(),
  })
  .transform(({ listen_multiaddress, announce_multiaddress, ...config }) => ({
    ...config,
    listen_multiaddresses: config.listen_multiaddresses ?? listen_multiaddress,
    announce_multiaddresses: config.announce_multiaddresses ?? announce_multiaddress,
  }))
export type EmbeddedConfig = z.output<typeof embeddedConfig>
