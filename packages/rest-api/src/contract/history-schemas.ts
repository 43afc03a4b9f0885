import * as z from 'zod'
import { cid, count, Pin, peerId, time } from './common-schemas.ts'

const operation = z.string().meta({ description: 'operation id, as used by undo' })

const operationFields = {
  operation,
  command: z.string().meta({
    description:
      'command that made the change, such as unpin, restore or mirror; empty if a Go peer received the request',
  }),
  user: z.string().meta({ description: 'authenticated user; empty if authentication is off' }),
  time,
  held_until: time
    .nullable()
    .meta({ description: 'time until which this peer protects the unpinned content from garbage collection' }),
}

/** The schemas of bulk changes and of the history. */
export const HISTORY_SCHEMAS: Readonly<Record<string, z.ZodType>> = {
  BulkLine: z.union([
    z.looseObject({ type: z.literal('pin'), cid }).meta({
      description:
        'a pin to create. All keys besides `type` and `cid` are pin options, as in a Pin: name, metadata, replication_factor_min, …',
    }),
    z.strictObject({ type: z.literal('unpin'), cid }),
    z.strictObject({ type: z.literal('end'), changes: count }).meta({
      description:
        'the last line of the body, with the number of changes before it. If this line is missing, no change is applied',
    }),
  ]),
  RestoredPin: z.strictObject({
    cid,
    name: z.string(),
    change: z.enum(['add', 'change', 'remove', 'keep']).meta({
      description:
        'what happens to the pin. `keep` means that nothing is done, because the pin is not in the backup or has expired',
    }),
    what: z.string().meta({
      description: 'for a changed pin, the names of the options that differ; for an expired pin, the word `expired`',
    }),
    error: z.string().meta({ description: 'why the step failed; empty on success' }),
    operation: operation.optional().meta({ description: 'operation id, as used by undo; absent in a dry run' }),
    under_replicated: z
      .boolean()
      .optional()
      .meta({ description: 'the pin is allocated to fewer peers than its minimum replication factor' }),
  }),
  HistoryEntry: z.strictObject({ ...operationFields, change: z.enum(['unpin', 'overwrite']), pin: Pin }),
  OperationSummary: z.strictObject({ ...operationFields, unpinned: count, overwritten: count }),
  Purged: z.strictObject({
    peer: peerId,
    pins: count.meta({ description: 'number of pins whose grace period was ended on this peer' }),
    error: z.string().meta({
      description:
        'why the purge failed on this peer, which may still protect the content from garbage collection; empty on success',
    }),
  }),
}
