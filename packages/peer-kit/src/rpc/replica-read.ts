import * as z from 'zod'

/** `maxDepth` is that of the pin, or 0 for its root alone. Without `isWhole`, one path from the root is read. */
export const readRequest = z.object({ cid: z.string(), maxDepth: z.int(), isWhole: z.boolean() })
export type ReadRequest = z.infer<typeof readRequest>

/** With `isDryRun`, no pin follows, so a running collection need not keep the content. */
export const contentRequest = readRequest.omit({ isWhole: true }).extend({ isDryRun: z.boolean().optional() })
export type ContentRequest = z.infer<typeof contentRequest>

/** `damaged`: the peer has begun a repair. `unknown`: it could not read, or does not have that pin. */
export const readResult = z.enum(['intact', 'reading', 'damaged', 'unknown']).catch('unknown')
export type ReadResult = z.infer<typeof readResult>
