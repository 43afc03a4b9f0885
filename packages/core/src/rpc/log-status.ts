import { type AbortOptions, ClusterError, errorText, type PeerId } from '@cluster/interface'
import type { LogStatus } from '@cluster/raft'
import type { RpcClient } from '@cluster/rpc'
import * as z from 'zod'
import type { PeerMethods } from './methods.ts'

/** Answers a peer that sends the standing of its log with the standing of this log. Throws STARTING if that is unknown. */
export type LogStatusHandler = (from: PeerId, theirs: LogStatus) => LogStatus

/**
 * Sends the standing of this log to a peer, and returns the standing of that peer's log. A peer that does not know the
 * method gives RPC_NOT_AUTHORIZED or RPC_FAILED.
 */
export type RequestLogStatus = (peer: PeerId, own: LogStatus, options?: AbortOptions) => Promise<LogStatus>

/** Longer texts are no peer ids. To decode them would take long. */
const PEER_ID_MAX = 128

const standing = z.object({
  log: z.enum(['none', 'lost', 'founding', 'member']),
  group: z
    .string()
    .nullable()
    .transform((group) => group ?? undefined),
  members: z.array(z.object({ id: z.string().max(PEER_ID_MAX), suffrage: z.enum(['voter', 'non-voter']) })),
  isNew: z.boolean(),
})

/** JSON in a text, as in all methods that only our peers have. */
export const encodeStanding = ({ group, ...rest }: LogStatus): string =>
  JSON.stringify({ ...rest, group: group ?? null })

/** Throws BAD_REQUEST if a field is missing or wrong. */
export function decodeStanding(json: string): LogStatus {
  try {
    return standing.parse(JSON.parse(json))
  } catch (err) {
    const why = err instanceof z.ZodError ? err.issues.map(({ path, message }) => `${path.join('.')}: ${message}`) : []
    throw new ClusterError('BAD_REQUEST', { why: why.join('; ') || errorText(err) }, { cause: err })
  }
}

export const requestLogStatus =
  (client: RpcClient<PeerMethods>): RequestLogStatus =>
  async (peer, own, options) =>
    decodeStanding(await client.call(peer, 'Consensus.Standing', encodeStanding(own), options))
