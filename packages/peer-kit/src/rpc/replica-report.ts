import * as z from 'zod'

/**
 * The ways in which a peer's IPFS node can differ from its allocations.
 * - `unchecked`: not pinned yet, but the content may be stored locally, possibly as the only replica.
 * - `fetching`: the content is not local, and is queued or being fetched.
 * - `stalled`: like `fetching`, but no block has arrived for a while.
 * - `failed`: the content is not local and an attempt has failed.
 * - `failing`: like `unchecked`, but several attempts have failed, or IPFS has lost the pin.
 * - `no-space`: an attempt has failed because the content does not fit.
 * - `read-only`: an attempt has failed because the disk of IPFS cannot be written.
 * - `rejected`: this IPFS node refuses the content, for example because it cannot decode a block.
 * - `repairing`: pinned, but blocks are missing or corrupt, and the first repair has not finished.
 * - `damaged`: like `repairing`, but a repair has failed.
 * - `retained`: allocated to other peers, but still pinned until they confirm their replicas.
 *
 * A replica that IPFS has lost is `unchecked` or `failing` while it is fetched again, since part of it may be left.
 * `failed`, `damaged` and the reasons of `cannotStore` persist during retries.
 */
export const DEVIATIONS = [
  'unchecked',
  'fetching',
  'stalled',
  'failed',
  'no-space',
  'repairing',
  'damaged',
  'retained',
  'read-only',
  'rejected',
  'failing',
] as const
export type Deviation = (typeof DEVIATIONS)[number]

/** Admin records (drain, maintenance and so on). `membership/peers/admin-states.ts` validates each one. */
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

/** How the error of a report begins if the peer has lost its IPFS node. A report has no error code. */
export const IPFS_DOWN = 'its IPFS is unreachable: '
