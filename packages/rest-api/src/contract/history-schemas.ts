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

const RestoredPin = z.strictObject({
  cid: z.string().meta({ description: 'the CID; for an invalid line, its `cid` or `path` as written' }),
  name: z.string(),
  change: z.enum(['add', 'change', 'remove', 'keep']).meta({
    description:
      'what happens to the pin. `keep` means that nothing is done, because the pin is not in the backup or has expired, the CID to unpin is not pinned, or the line is invalid',
  }),
  what: z.string().meta({
    description:
      'for a changed pin, the names of the options that differ; for an expired pin, `expired`; for the unpin of a CID that is not pinned, `not pinned`; for the unpin of a CID that stays pinned for requests, `requested by accounts`; for one that stays pinned in the account, `version of a named pin`',
  }),
  error: z.string().meta({ description: 'why the step failed; empty on success' }),
  code: z.string().optional().meta({ description: 'the error code, such as NOT_ENOUGH_PEERS' }),
  operation: operation.optional().meta({ description: 'operation id, as used by undo; absent in a dry run' }),
  under_replicated: z
    .boolean()
    .optional()
    .meta({ description: 'the pin is allocated to fewer peers than its minimum replication factor' }),
})

const path = z.string().meta({ description: 'an IPFS path, which the peer resolves to a CID' })

/** The schemas of bulk changes and of the history. */
export const HISTORY_SCHEMAS: Readonly<Record<string, z.ZodType>> = {
  BulkLine: z.union([
    z.looseObject({ type: z.literal('pin'), cid }).meta({
      description:
        'a pin to create. All keys besides `type` and `cid` are pin options, as in a Pin: name, metadata, replication_factor_min, …',
    }),
    z.looseObject({ type: z.literal('pin'), path }),
    z.strictObject({ type: z.literal('unpin'), cid }),
    z.strictObject({ type: z.literal('unpin'), path }),
    z.strictObject({ type: z.literal('end'), changes: count }).meta({
      description:
        'the last line of the body, with the number of changes before it. If this line is missing, the request fails, and nothing is unpinned',
    }),
  ]),
  RestoredPin,
  BulkResult: z.union([
    RestoredPin,
    z.strictObject({ type: z.literal('end'), changes: count, failed: count }).meta({
      description: 'the last line of the response. If this line is missing, the response is incomplete',
    }),
  ]),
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
