import { type AbortOptions, ClusterError, errorText, type PeerId } from '@cluster/interface'
import type { LogStatus } from '@cluster/raft'
import * as z from 'zod'

/**
 * Receives the status of another peer's raft log, and returns the status of this peer's log. Throws STARTING if the
 * local status is not known yet.
 */
export type LogStatusHandler = (from: PeerId, theirs: LogStatus) => LogStatus

/**
 * Sends the status of this peer's raft log to another peer, and returns the status of that peer's log. Throws
 * RPC_NOT_AUTHORIZED or RPC_FAILED if the other peer does not support the method.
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
  hasLeader: z.boolean().optional(),
  startedEmpty: z.boolean().optional(),
})

/** Encodes the status of a raft log as a JSON string, the format of the RPC methods that Go peers do not have. */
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
