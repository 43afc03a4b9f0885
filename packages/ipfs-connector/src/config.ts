import { addressTypoHint, goDuration } from '@cluster/interface'
import * as z from 'zod'
import { endpointOf } from './kubo/endpoint.ts'

/**
 * The section `ipfs_connector.ipfshttp` of service.json. Durations are Go's text in the file and milliseconds here;
 * 0 means no limit.
 */
export const ipfsHttpConfig = z.strictObject({
  node_multiaddress: z
    .string()
    .refine((text) => endpointOf(text) !== undefined, {
      error: ({ input }) =>
        `error parsing ipfs_node_multiaddress: ${addressTypoHint(String(input), `${JSON.stringify(input)} is no tcp or unix address`)}`,
    })
    .describe(
      'Where its RPC listens: `/ip4`, `/ip6` or `/dns` with `/tcp`, or `/unix/PATH`. `/https` at the end: over TLS.',
    )
    .default('/ip4/127.0.0.1/tcp/5001'),
  connect_swarms_delay: goDuration
    .prefault('30s')
    .describe(
      'How often the IPFS node is connected with those of the other peers, so that it finds their content. ' +
        'Longer: a lost connection is made up for later. `0s`: never.',
    ),
  ipfs_request_timeout: goDuration
    .prefault('5m0s')
    .describe(
      'How long IPFS may take for an answer, or for the next part of a long list. ' +
        'Longer: a node that hangs is noticed later. Shorter: a busy one fails. `0s`: no limit.',
    ),
  pin_timeout: goDuration
    .prefault('2m0s')
    .describe(
      'How long a pin may go without a new block before it fails, and is tried again later. Longer: content that nobody ' +
        'has keeps others waiting. Shorter: content from slow sources needs more attempts. `0s`: no limit.',
    ),
  unpin_timeout: goDuration.prefault('3h0m0s').describe('How long IPFS may take to unpin something. `0s`: no limit.'),
  repogc_timeout: goDuration.prefault('24h0m0s').describe('How long a garbage collection may take. `0s`: no limit.'),
  informer_trigger_interval: z
    .int()
    .nonnegative()
    .default(0)
    .describe(
      'Number of changes in IPFS after which this peer publishes its metrics anew, where each pin counts as two. ' +
        'Fewer: pins are shared out by newer figures, which IPFS is asked for more often. ' +
        '0: metrics are published at their own times alone.',
    ),
  unpin_disable: z
    .boolean()
    .default(false)
    .describe('Whether IPFS keeps the pins of this peer that leave the pinset, until this is `false` again.'),
  authorization: z
    .string()
    .default('')
    .describe(
      "Value of the header Authorization, as Kubo's `API.Authorizations` demands it: `Bearer …` or `Basic …`. Empty: none.",
    ),
})
export type IpfsHttpConfig = z.output<typeof ipfsHttpConfig>
