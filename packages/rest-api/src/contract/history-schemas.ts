import * as z from 'zod'
import { cid, count, Pin, peerId, time } from './common-schemas.ts'

const operation = z.string().meta({ description: 'the id for undo' })

const operationFields = {
  operation,
  command: z.string().meta({ description: 'such as unpin, restore or mirror; empty for a write through a Go peer' }),
  user: z.string().meta({ description: 'empty without authentication' }),
  time,
  held_until: time
    .nullable()
    .meta({ description: 'until when this peer protects the content from garbage collection' }),
}

/** The schemas of bulk changes and of the history. */
export const HISTORY_SCHEMAS: Readonly<Record<string, z.ZodType>> = {
  BulkLine: z.union([
    z
      .looseObject({ type: z.literal('pin'), cid })
      .meta({ description: 'the other keys are the options, as in a Pin: name, metadata, replication_factor_min, …' }),
    z.strictObject({ type: z.literal('unpin'), cid }),
    z
      .strictObject({ type: z.literal('end'), changes: count })
      .meta({ description: 'the last line, with the number of changes before it; without it nothing changes' }),
  ]),
  RestoredPin: z.strictObject({
    cid,
    name: z.string(),
    change: z
      .enum(['add', 'change', 'remove', 'keep'])
      .meta({ description: 'keep: nothing is done, because the pin is not in the backup or has expired' }),
    what: z.string().meta({ description: 'what differs, for a change; `expired` for a pin that has expired' }),
    error: z.string().meta({ description: 'why it could not be done' }),
    operation: operation.optional().meta({ description: 'the id for undo; missing in a dry run' }),
    under_replicated: z.boolean().optional().meta({ description: 'it has fewer peers than its minimum' }),
  }),
  HistoryEntry: z.strictObject({ ...operationFields, change: z.enum(['unpin', 'overwrite']), pin: Pin }),
  OperationSummary: z.strictObject({ ...operationFields, unpinned: count, overwritten: count }),
  Purged: z.strictObject({
    peer: peerId,
    pins: count.meta({ description: 'pins whose grace period has ended on this peer' }),
    error: z.string().meta({ description: 'if not empty, the peer still holds the content' }),
  }),
}
