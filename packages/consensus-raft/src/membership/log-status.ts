import { type AbortOptions, ClusterError, errorText, type PeerId } from '@cluster/interface'
import type { LogStatus } from '@cluster/raft'
import * as z from 'zod'
import { type OlderCluster, olderCluster, peerId } from '../storage/origin.ts'

/** A log status as peers exchange it. */
export interface PeerLogStatus extends LogStatus {
  /** The cluster for which the peer has given up a second one, and whose log it has yet to receive. */
  readonly older?: OlderCluster | undefined
}

/**
 * Whether a peer that knows of an older cluster must stay out of the cluster with this status. It may enter only the
 * older cluster, or one that an operator has chosen (docs/internals/raft.md#a-second-cluster).
 */
export const isSecondTo = (older: OlderCluster | undefined, { startedEmpty, group }: LogStatus): boolean =>
  older !== undefined && startedEmpty === true && group !== older.group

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

const logStatus = z.object({
  log: z.enum(['none', 'lost', 'founding', 'member']),
  group: z
    .string()
    .nullable()
    .transform((group) => group ?? undefined),
  members: z.array(z.object({ id: peerId, suffrage: z.enum(['voter', 'non-voter']) })),
  isNew: z.boolean(),
  hasLeader: z.boolean().optional(),
  startedEmpty: z.boolean().optional(),
  older: olderCluster.optional(),
})

/** Encodes the status of a raft log as a JSON string, the format of the RPC methods that Go peers do not have. */
export const encodeLogStatus = ({ group, ...rest }: LogStatus): string =>
  JSON.stringify({ ...rest, group: group ?? null })

/** Throws BAD_REQUEST if a field is missing or invalid. */
export function decodeLogStatus(json: string): PeerLogStatus {
  try {
    return logStatus.parse(JSON.parse(json))
  } catch (err) {
    const why = err instanceof z.ZodError ? err.issues.map(({ path, message }) => `${path.join('.')}: ${message}`) : []
    throw new ClusterError('BAD_REQUEST', { why: why.join('; ') || errorText(err) }, { cause: err })
  }
}
