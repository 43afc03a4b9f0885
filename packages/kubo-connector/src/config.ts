import { isAbsolute } from 'node:path'
import { addressTypoHint, goDuration } from '@cluster/interface'
import * as z from 'zod'
import { endpointOf } from './endpoint.ts'

/**
 * The `ipfs_connector.ipfshttp` section of service.json. Durations are Go duration strings in the file and milliseconds
 * once parsed; 0 means no limit.
 */
export const ipfsHttpConfig = z.strictObject({
  node_multiaddress: z
    .string()
    .refine((text) => endpointOf(text) !== undefined, {
      error: ({ input }) =>
        `error parsing ipfs_node_multiaddress: ${addressTypoHint(String(input), `${JSON.stringify(input)} is not a tcp or unix address`)}`,
    })
    .describe(
      "Multiaddress of Kubo's RPC API: `/ip4`, `/ip6` or `/dns` with `/tcp`, or `/unix/PATH`. Append `/https` for TLS.",
    )
    .default('/ip4/127.0.0.1/tcp/5001'),
  connect_swarms_delay: goDuration
    .prefault('30s')
    .describe(
      'How often this peer connects its IPFS node to the IPFS nodes of the other peers, so that content on those nodes can be found. ' +
        'With a longer interval, lost connections are restored later. `0s`: never.',
    ),
  ipfs_request_timeout: goDuration
    .prefault('5m0s')
    .describe(
      'Timeout for an IPFS response, or for the next chunk of a streamed list. With a longer timeout, a hung node is detected ' +
        'later. With a shorter timeout, requests to a busy node may fail. `0s`: no limit.',
    ),
  pin_timeout: goDuration
    .prefault('2m0s')
    .describe(
      'How long a pin may go without a new block before it fails and is retried later. With a longer timeout, unavailable ' +
        'content delays other pins; with a shorter one, content from slow sources needs more attempts. `0s`: no limit.',
    ),
  unpin_timeout: goDuration.prefault('3h0m0s').describe('Timeout for an unpin request to IPFS. `0s`: no limit.'),
  repogc_timeout: goDuration.prefault('24h0m0s').describe('Timeout for IPFS garbage collection. `0s`: no limit.'),
  informer_trigger_interval: z
    .int()
    .nonnegative()
    .default(0)
    .describe(
      'This peer republishes its metrics after this many changes in IPFS. Pinning a CID counts as two changes. ' +
        'A lower value gives the allocator fresher metrics, but queries IPFS more often. ' +
        '0: metrics are published only on their regular schedule.',
    ),
  unpin_disable: z
    .boolean()
    .default(false)
    .describe(
      'If `true`, pins stay in IPFS after they are removed from the pinset. They are unpinned once this setting is `false` again.',
    ),
  private_swarm: z
    .boolean()
    .default(false)
    .describe(
      'Set this to `true` if no stranger can connect to this Kubo, for example because it has a swarm key. The peer may then store backups. It does not check this.',
    ),
  blocks_disk: z
    .string()
    .refine((text) => text === 'none' || isAbsolute(text), {
      error: ({ input }) => `${JSON.stringify(input)} is neither an absolute path nor "none"`,
    })
    .optional()
    .describe(
      "Any directory on the disk that holds Kubo's blocks, as this peer sees it, or `none` to go by `StorageMax` alone. " +
        "The peer measures that disk, and flushes it unless Kubo is known to sync its blocks. Set it if this peer cannot read Kubo's repository.",
    ),
  authorization: z
    .string()
    .default('')
    .describe(
      "Value of the Authorization header required by Kubo's `API.Authorizations`: `Bearer …` or `Basic …`. If empty, no header is sent.",
    ),
})
export type IpfsHttpConfig = z.output<typeof ipfsHttpConfig>
