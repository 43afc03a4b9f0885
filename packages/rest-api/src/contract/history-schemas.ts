import * as z from 'zod'
import { cid, count, Pin, peerId, time } from './common-schemas.ts'

const operation = z.string().meta({ description: 'operation id, as used by undo' })

const operationFields = {
  operation,
  command: z.string().meta({
    description: 'command that made the change, such as unpin, restore or mirror; empty for a write through a Go peer',
  }),
  user: z.string().meta({ description: 'authenticated user; empty if authentication is off' }),
  time,
  held_until: time
    .nullable()
    .meta({ description: 'time until which this peer protects the content from garbage collection' }),
}

/** The schemas of bulk changes and of the history. */
export const HISTORY_SCHEMAS: Readonly<Record<string, z.ZodType>> = {
  BulkLine: z.union([
    z
      .looseObject({ type: z.literal('pin'), cid })
      .meta({ description: 'the other keys are pin options, as in a Pin: name, metadata, replication_factor_min, …' }),
    z.strictObject({ type: z.literal('unpin'), cid }),
    z
      .strictObject({ type: z.literal('end'), changes: count })
      .meta({ description: 'required last line, with the number of preceding changes; without it nothing is applied' }),
  ]),
  RestoredPin: z.strictObject({
    cid,
    name: z.string(),
    change: z
      .enum(['add', 'change', 'remove', 'keep'])
      .meta({ description: 'keep: left unchanged, because the pin is not in the backup or has expired' }),
    what: z.string().meta({ description: 'for a change, what differs; `expired` for an expired pin' }),
    error: z.string().meta({ description: 'why the step failed; empty on success' }),
    operation: operation.optional().meta({ description: 'operation id, as used by undo; absent in a dry run' }),
    under_replicated: z.boolean().optional().meta({ description: 'the pin has fewer allocations than its minimum' }),
  }),
  HistoryEntry: z.strictObject({ ...operationFields, change: z.enum(['unpin', 'overwrite']), pin: Pin }),
  OperationSummary: z.strictObject({ ...operationFields, unpinned: count, overwritten: count }),
  Purged: z.strictObject({
    peer: peerId,
    pins: count.meta({ description: 'number of pins whose grace period was ended on this peer' }),
    error: z.string().meta({ description: 'if not empty, the peer still holds the content' }),
  }),
}
