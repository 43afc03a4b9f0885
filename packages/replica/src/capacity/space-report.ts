import type { Metric } from '@cluster/interface'
import { formatBytes } from '@cluster/runtime/text'
import * as z from 'zod'

/** A ping lists the pins that have recently failed for lack of space. This is the maximum length of that list. */
export const NO_SPACE_MAX = 5

const reportSchema = z.object({
  /** Bytes of the published free space that are not available to pins. */
  reserve: z.number().nonnegative().optional(),
  is_full: z.boolean().optional(),
  /** Why the IPFS repository cannot be written. `is_full` is then set too. */
  read_only: z.string().max(1_000).optional(),
  /** Set while the state disk is below its reserve. */
  state_shortage: z.string().max(1_000).optional(),
  /** The content that was unpinned in bulk, and that IPFS still stores so that the unpins can be undone. */
  held: z.object({ pins: z.int().nonnegative(), bytes: z.number().nonnegative() }).optional(),
  /** Set on a peer whose automatic collections spare unpinned content. */
  spares: z.boolean().optional(),
  /** Pins that recently failed for lack of space. `at` is in Unix milliseconds. */
  no_space: z
    .array(z.object({ at: z.number(), text: z.string().max(1_000) }))
    .max(NO_SPACE_MAX)
    .optional(),
})
const pingSchema = z.object({ space: reportSchema })

/** A peer's report on its disk space, in the `space` field of its ping. Go peers neither send nor read it. */
export type SpaceReport = z.output<typeof reportSchema>

/** Extracts the space report from a ping metric. Returns an empty object if the ping has no valid report. */
export function spaceReportOf({ value }: Metric): SpaceReport {
  try {
    return pingSchema.safeParse(JSON.parse(value)).data?.space ?? {}
  } catch {
    return {}
  }
}

/**
 * Returns a suffix for out-of-space messages that states how much removed content is kept so that the removal can be
 * undone. Empty if there is no such content.
 */
export function heldNote({ held, spares }: Pick<SpaceReport, 'held' | 'spares'> = {}): string {
  const spared = spares ? '; recently removed content is kept for undo, which `ipfs-cluster-ctl ipfs gc` frees' : ''
  if (held === undefined) return spared
  const pins = `${held.pins} removed ${held.pins === 1 ? 'pin' : 'pins'}`
  return `; about ${formatBytes(held.bytes)} in ${pins} is held for undo, which \`ipfs-cluster-ctl history --purge\` and then \`ipfs gc\` free${spared}`
}
