import { ERROR_DATA } from '@cluster/interface'
import * as z from 'zod'

/** Without `redeems`, the token is only checked, and the reply has no secret. */
export const joinRequest = z.object({ token: z.string(), redeems: z.boolean() })

const offer = z.object({
  /** The fingerprint of the cluster secret. */
  fingerprint: z.string(),
  secret: z.string().optional(),
  /** Values of service.json as JSON, by key. */
  settings: z.record(z.string(), z.string()),
  /** Addresses of other members, through which the peer can join if the inviting peer is down by then. */
  members: z.array(z.string()),
  hasUsers: z.boolean(),
  /** The inviting peer's kind of IPFS node. Earlier releases send none, and a later one may send an unknown kind. */
  ipfs: z.enum(['kubo', 'embedded']).optional().catch(undefined),
})
export type Offer = z.infer<typeof offer>

export const joinReply = z.union([
  z.object({ offer }),
  z.object({ refused: ERROR_DATA.TOKEN_REFUSED }),
  /** The token may still be good. */
  z.object({ failed: z.string() }),
])
export type JoinReply = z.infer<typeof joinReply>

export const encodeMessage = (message: z.infer<typeof joinRequest> | JoinReply): Uint8Array =>
  Buffer.from(JSON.stringify(message))

/** Returns undefined for an invalid message. The parser's error is dropped, because it would quote a secret. */
export function decodeMessage<T>(schema: z.ZodType<T>, bytes: Uint8Array): T | undefined {
  try {
    return schema.parse(JSON.parse(Buffer.from(bytes).toString()))
  } catch {
    return undefined
  }
}

/**
 * The settings that a new peer copies from the inviting peer, because the peers of a cluster should agree on them. Both
 * sides apply this list, so that neither credentials nor paths or listeners can be passed on. `max_voters` is missing
 * on purpose: the cluster distributes it, and would take an outdated value on a new peer for a change.
 */
export const INHERITED_KEYS: readonly string[] = [
  'cluster.replication_factor_min',
  'cluster.replication_factor_max',
  'cluster.monitor_ping_interval',
  'cluster.disable_repinning',
  'cluster.repin_grace_period',
  'cluster.history_retention',
  'cluster.removal_grace_period',
  'cluster.require_credentials',
  'consensus.raft.heartbeat_timeout',
  'consensus.raft.election_timeout',
  'consensus.raft.leader_lease_timeout',
  'consensus.raft.voter_timeout',
  'allocator.balanced.allocate_by',
  'informer.disk.metric_type',
]
