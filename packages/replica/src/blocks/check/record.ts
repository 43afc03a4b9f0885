import { parseCid } from '@cluster/runtime/forms'
import * as z from 'zod'

const DATE_MAX = 8.64e15
const time = z.number().nonnegative().max(DATE_MAX)
const count = z.int().nonnegative()
const cid = z.string().refine((text) => {
  try {
    return parseCid(text) !== undefined
  } catch {
    return false
  }
}, 'is not a CID')

const scrub = z.object({
  startedAt: time,
  /** Whether a lost block started it, rather than `scrub_interval`. */
  isExtra: z.boolean(),
  /** How far the node has scanned its disk, and once that has ended, whether it has read all blocks. */
  scanPosition: z.array(count).optional(),
  isScanned: z.boolean().optional(),
  /** The first corrupt blocks of the scan, whose pins the scrub has yet to find. */
  badBlocks: z.array(cid).optional(),
  /**
   * The current walk through the pinset: when it began, the timestamp of the oldest pins that it reads, and how many
   * of the replicas that existed at its beginning it has not read.
   */
  round: z.object({ startedAt: time, since: time.optional(), unread: z.int() }).optional(),
  /** The last pin that it has begun, and how far it got if that pin is unfinished. */
  after: cid.optional(),
  position: z.array(count).optional(),
  /** Pins of the pinset that it has passed, including those of other peers. */
  passed: count,
  bytes: count,
  /** The number of pins that IPFS failed to read, and the first of them, which are retried. */
  skipped: count,
  retries: z.array(cid),
  unverifiable: count,
  /** Set once it has passed all pins, but has skipped some. */
  retriedAt: time.optional(),
})

export const scrubRecord = z.object({
  /** The scrub in progress. */
  scrub: scrub.optional(),
  /** The last complete scrub. */
  last: z.object({ startedAt: time, completedAt: time, bytes: count, unverifiable: count }).optional(),
  /** The quick check that is due or in progress. */
  quick: z.object({ after: cid.optional() }).optional(),
  isExtraDue: z.boolean(),
  /** The extra scrub has to find the pins of a reported block, so it begins without the usual pause. */
  isSearchDue: z.literal(true).optional(),
  extraEndedAt: time.optional(),
  corruptBlocks: count,
  repairedBlocks: count,
  corruptAt: time.optional(),
})

export type Scrub = z.output<typeof scrub>
/** What a peer remembers about scrubbing across restarts. Times are Unix milliseconds. */
export type ScrubRecord = z.output<typeof scrubRecord>
