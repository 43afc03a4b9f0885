import { PIN_MODES } from '@cluster/interface'
import * as z from 'zod'

export const PROGRESS_MAX = 200

const comparison = z.object({
  /** Asks for the size. The DAGs of one series are likely to share most of their blocks. */
  series: z.string().optional(),
  /** Asks for the bytes that the DAG adds to this one. */
  base: z.string().optional(),
})
export type Comparison = z.infer<typeof comparison>

const compared = z.object({
  /** What the root declares, if all sizes in the DAG are true. */
  size: z.int().nonnegative().exactOptional(),
  /** A size in the DAG is false. */
  isFalse: z.boolean().exactOptional(),
  added: z.int().nonnegative().exactOptional(),
})
export type Compared = z.infer<typeof compared>

/** `size` asks for a lower `bound`, or for the final size: as the root block declares it, or from reading all blocks. */
export const progressRequest = z
  .array(
    z.object({
      /** Accounts take turns at reading blocks. */
      account: z.string().optional(),
      cid: z.string(),
      mode: z.enum(PIN_MODES),
      isWrapped: z.literal(true).optional(),
      size: z.enum(['bound', 'declared', 'measured']).optional(),
      /** The reply waits for the result, and the DAG need not be pinned. */
      compare: comparison.optional(),
    }),
  )
  .max(PROGRESS_MAX)
  .readonly()
export type ProgressQuestion = z.infer<typeof progressRequest>[number]

export const progressReply = z
  .array(
    z.object({
      status: z.enum(['queued', 'pinning', 'pinned', 'failed']),
      /** The peer cannot reach its IPFS node. */
      isUnreachable: z.boolean().optional(),
      /** The pin has failed for good: this IPFS node cannot follow the links of a block. */
      isUndecodable: z.boolean().optional(),
      /** The failure counts only for requests that are this old: blocks may still arrive, or the pin may still move. */
      timeoutMs: z.number().nonnegative().optional(),
      /** A lower bound, unless `sizing` is `done`. */
      bytes: z.int().nonnegative().optional(),
      sizing: z.enum(['running', 'done', 'impossible']).optional(),
      compared: compared.optional(),
    }),
  )
  .max(PROGRESS_MAX)
  .readonly()
export type Progress = z.infer<typeof progressReply>[number]
