import * as z from 'zod'
import { DEVIATIONS } from '../tracker/deviations.ts'

/** Admin records (drain, maintenance and so on). `peers/admin-states.ts` validates each one. */
const notes = z.array(z.unknown()).readonly()

const request = z.object({
  /** The report should cover the pinset up to this log entry. */
  index: z.int().nonnegative(),
  /** Replaces `index` if there is no leader: the report must cover the writes of this `PinsetSync.version`. */
  version: z.string().max(16_384).optional(),
  /** Whether the peer must compare the whole pinset with the pins in its IPFS node before it replies. */
  isVerified: z.boolean(),
  notes,
})
export type ReportRequest = z.infer<typeof request>

/**
 * Which pins a peer may reallocate, from most to least: `all`; `planned`, which excludes the pins of failed peers; and
 * `none`.
 */
export const RECONCILER_ROLES = ['all', 'planned', 'none'] as const
export type ReconcilerRole = (typeof RECONCILER_ROLES)[number]

/**
 * A replica report is streamed as one `head` chunk, any number of `deviations` chunks, and one `end` chunk, which
 * proves that the stream is complete.
 */
const chunk = z.discriminatedUnion('type', [
  z.object({ type: z.literal('head'), role: z.enum(RECONCILER_ROLES), notes }),
  z.object({
    type: z.literal('deviations'),
    // A later release may send replica states that this release does not know. They are read as `unchecked`, which
    // means that the peer may or may not have a replica.
    pins: z.array(z.tuple([z.string(), z.enum(DEVIATIONS).catch('unchecked')]).readonly()).readonly(),
  }),
  z.object({ type: z.literal('end'), error: z.string(), isBehind: z.boolean(), ipfsId: z.string().optional() }),
])
export type ReportChunk = z.infer<typeof chunk>

export const decodeReportRequest = (json: string): ReportRequest => request.parse(JSON.parse(json))
export const decodeReportChunk = (json: string): ReportChunk => chunk.parse(JSON.parse(json))
