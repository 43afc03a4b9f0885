import { type AbortOptions, ClusterError, errorText, type PeerId } from '@cluster/interface'
import type { LogStatus } from '@cluster/raft'
import type { RpcClient } from '@cluster/rpc'
import * as z from 'zod'
import type { PeerMethods } from './methods.ts'

/** Receives another peer's log status and returns this peer's. Throws STARTING if that is not known yet. */
export type LogStatusHandler = (from: PeerId, theirs: LogStatus) => LogStatus

/**
 * Sends this peer's log status to another peer and returns that peer's. Throws RPC_NOT_AUTHORIZED or RPC_FAILED if the
 * peer does not support the method.
 */
export type RequestLogStatus = (peer: PeerId, own: LogStatus, options?: AbortOptions) => Promise<LogStatus>

/** Longer strings cannot be peer IDs, and would be slow to decode. */
const PEER_ID_MAX = 128

const logStatus = z.object({
  log: z.enum(['none', 'lost', 'founding', 'member']),
  group: z
    .string()
    .nullable()
    .transform((group) => group ?? undefined),
  members: z.array(z.object({ id: z.string().max(PEER_ID_MAX), suffrage: z.enum(['voter', 'non-voter']) })),
  isNew: z.boolean(),
})

/** Encodes as a JSON string, like the other methods that Go lacks. */
export const encodeLogStatus = ({ group, ...rest }: LogStatus): string =>
  JSON.stringify({ ...rest, group: group ?? null })

/** Throws BAD_REQUEST if a field is missing or invalid. */
export function decodeLogStatus(json: string): LogStatus {
  try {
    return logStatus.parse(JSON.parse(json))
  } catch (err) {
    const why = err instanceof z.ZodError ? err.issues.map(({ path, message }) => `${path.join('.')}: ${message}`) : []
    throw new ClusterError('BAD_REQUEST', { why: why.join('; ') || errorText(err) }, { cause: err })
  }
}

export const requestLogStatus =
  (client: RpcClient<PeerMethods>): RequestLogStatus =>
  async (peer, own, options) =>
    decodeLogStatus(await client.call(peer, 'Consensus.Standing', encodeLogStatus(own), options))
