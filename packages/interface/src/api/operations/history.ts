/** Backups, bulk changes, and the history that can undo them. */

import type { BulkOptions, RestoreOptions } from '../../backup.ts'
import type { ErrorCode } from '../../errors.ts'
import type { BulkLine } from '../../history.ts'
import type { PinEdit, PinSelection } from '../../pin-edit.ts'
import type { ChangeOptions } from '../../runtime.ts'
import { anyJson } from '../codec.ts'
import { editBody } from '../edit-json.ts'
import { asObject } from '../json-values.ts'
import { collected, operation, route, signature, stream } from '../operation.ts'
import { DRY_RUN, forHttp, option } from '../parameters.ts'
import { storedPin } from '../pin-json.ts'
import { NONE } from '../plain.ts'
import * as s from '../schema.ts'

const backupEnd = s.object({
  format: s.count,
  cluster: s.nullable(s.string, 'cluster id'),
  index: s.doc(s.count, 'index of the last log entry in the backup'),
  pins: s.count,
  time: s.doc(s.string, { format: 'date-time' }),
  sha256: s.doc(s.string, 'checksum of all lines before this final one'),
  admissions: s.optional(
    s.object({ secretId: s.string, counts: s.dictionary(s.count) }),
    'the peers that were admitted and removed; absent if none was removed',
  ),
})
/** The API passes the lines of a backup through. */
export const backupLine = s.handWritten('BackupLine', s.anyOf(storedPin, s.wrapped('backup', backupEnd)), anyJson(''))

const change = s.convert(
  s.orUndefined(s.oneOf(['add', 'change', 'remove', 'keep'])),
  (value: 'add' | 'change' | 'remove' | 'keep') => value,
  (value) => {
    if (value === undefined) throw new TypeError('invalid restore step: "change" must be add, change, remove or keep')
    return value
  },
)

const pinsetBackup = s.named('PinsetBackup', () =>
  s.struct({
    file: s.doc(s.string, "the path on the peer's machine"),
    isUnrestored: s.doc(s.boolean, 'the peer has lost a pinset, and this file alone names some of its content'),
    format: s.count,
    cluster: s.convert(
      s.nullable(s.string, 'cluster id'),
      (id: string | null) => id ?? undefined,
      (id) => id ?? null,
    ),
    index: s.doc(s.count, 'index of the last log entry in the backup'),
    pins: s.count,
    time: s.string,
    sha256: s.string,
  }),
)

export const restoredPin = s.named('RestoredPin', () =>
  s.struct({
    cid: s.doc(s.string, 'the CID; for an invalid line, its `cid` or `path` as written'),
    name: s.string,
    change: s.doc(
      change,
      'what happens to the pin. `keep` means that nothing is done, because the pin is not in the backup, has expired or keeps its options, the CID to unpin is not pinned, or the line is invalid',
    ),
    what: s.doc(
      s.string,
      'for a changed pin, the names of the options that differ; for an expired pin, `expired`; for a removal, `no undo` or `no grace period` if a Go peer is in the way of those; for `keep` in a merge, the options that differ or `removed here`; for the unpin of a CID that is not pinned, `not pinned`; for the unpin of a CID that stays pinned for requests, `requested by accounts`; for one that stays pinned in the account, `version of a named pin`',
    ),
    error: s.doc(s.string, 'why the step failed; empty on success'),
    code: s.optional(s.nonEmpty<ErrorCode>(s.string), 'the error code, such as NOT_ENOUGH_PEERS'),
    operation: s.optional(s.nonEmpty(s.string), 'operation id, as used by undo; absent in a dry run'),
    isUnderReplicated: s.optional(
      s.onlyTrue,
      'the pin is allocated to fewer peers than its minimum replication factor',
    ),
    keepsLink: s.optional(
      s.onlyTrue,
      'an undo or a restore has left a share, a site or a takedown as it is, although it differed before',
    ),
    linkNote: s.optional(
      s.nonEmpty(s.string),
      'says that the step has started a link, or has removed a site that would have served the content',
    ),
    staysEnded: s.optional(
      s.nonEmpty(s.string),
      'says what a restore does not revive, because the peer knows that it has ended since the backup',
    ),
    content: s.optional(
      s.oneOf(['gone', 'unknown', 'unchecked']),
      'set by an undo with `check-content` if no peer has all of the content, if only a peer that cannot be asked may have it, or if a peer that may have it does not support the check',
    ),
    contentNote: s.optional(s.nonEmpty(s.string), 'explains `content`'),
  }),
)
/** One step of a bulk change, such as a restore. */
export interface RestoredPin extends s.Infer<typeof restoredPin> {}

const bulkEnd = s.object({ type: s.literal('end'), changes: s.count, failed: s.count })
export type BulkEnd = ReturnType<typeof bulkEnd.decode>

const bulkResult = s.named<RestoredPin | BulkEnd>('BulkResult', () => ({
  ...s.anyOf(
    restoredPin,
    s.doc(bulkEnd, 'the last line of the response. If this line is missing, the response is incomplete'),
  ),
  plain: NONE,
  encode: (line) => ('type' in line ? bulkEnd.encode(line) : restoredPin.encode(line)),
  decode: (json) => (asObject(json).type === 'end' ? bulkEnd : restoredPin).decode(json),
}))

const operationFields = {
  operation: s.doc(s.string, 'operation id, as used by undo'),
  command: s.doc(
    s.string,
    'command that made the change, such as unpin, restore or mirror; empty if a Go peer received the request',
  ),
  user: s.doc(s.string, 'authenticated user; empty if authentication is off'),
  time: s.withDefault(s.timeMs, 0),
  heldUntil: s.nullable(s.timeMs, 'time until which this peer protects the unpinned content from garbage collection'),
  isUndone: s.optional(s.onlyTrue, 'the pins are as they were before the operation'),
}
/** One request that unpinned or overwrote pins. */
export interface OperationInfo extends s.Struct<typeof operationFields> {}
const historyEntry = s.named('HistoryEntry', () =>
  s.struct({
    ...operationFields,
    change: s.withDefault(s.oneOf(['unpin', 'overwrite']), 'overwrite'),
    pin: storedPin,
  }),
)
export interface HistoryEntry extends s.Infer<typeof historyEntry> {}
const operationSummary = s.named('OperationSummary', () =>
  s.struct({
    ...operationFields,
    unpinned: s.count,
    overwritten: s.count,
    names: s.optional(s.list(s.string), 'up to three distinct names of the pins; the CID for a pin without a name'),
    hasMoreNames: s.optional(s.onlyTrue, 'the pins have further names'),
  }),
)
/** An operation with the number of pins that it affected. The counts exclude shards and cluster DAGs. */
export interface OperationSummary extends s.Infer<typeof operationSummary> {}

const purged = s.named('Purged', () =>
  s.struct({
    peer: s.peerId,
    pins: s.doc(s.count, 'number of pins whose grace period was ended on this peer'),
    error: s.doc(
      s.string,
      'why the purge failed on this peer, which may still protect the content from garbage collection; empty on success',
    ),
  }),
)
/**
 * The result of a purge on one peer: the number of removed pins whose grace period the purge ended. If `error` is set,
 * the peer may still be protecting the content of those pins from garbage collection.
 */
export interface Purged extends s.Infer<typeof purged> {}

const REMOVE = option.boolean(
  'remove',
  'removesOthers',
  'unpin pins that are not in the backup; by default they are kept',
)
const PURGE = option.boolean(
  'purge',
  'purges',
  'allow garbage collection of the content of removed pins immediately, skipping the grace period',
)
const MAX_REMOVALS = option.integer(
  'max-removals',
  'maxRemovals',
  'fail with 409 and change nothing if more than this number of pins would be removed',
)
const RESTORED_MIN = option.integer(
  'replication-min',
  'replicationMin',
  'overrides the minimum replication factor of every restored pin',
  { min: -1 },
)
const RESTORED_MAX = option.integer(
  'replication-max',
  'replicationMax',
  'overrides the maximum replication factor of every restored pin',
  { min: -1 },
)
const COMMAND = option.custom(option.string('command', 'command', 'one-word label for the operation in the history'), {
  expected: 'a word of up to 32 characters',
  parse: (text) => (/^[\w-]{1,32}$/.test(text) ? text : undefined),
})
export const GROUP = forHttp(
  option.string(
    'group',
    'group',
    "a random text: a user's removals with the same one are one operation in the history",
  ),
)
const HISTORY_CID = option.string('cid', 'cid', 'only entries for this CID')
const HISTORY_NAME = option.string('name', 'name', 'only entries of pins that had this name')
const SEARCH = option.string('search', 'search', 'only operations on this CID, or on a pin with this text in its name')
const CHECK_CONTENT = option.boolean(
  'check-content',
  'checksContent',
  'ask the peers whether they still have the content',
)
const OPERATION = option.string('operation', 'operation', 'only entries of this operation')
const OPERATIONS_LIMIT = option.integer(
  'limit',
  'limit',
  'maximum number of operations, up to 10000; the default is 100',
  { min: 1, max: 10_000 },
)

export const HISTORY_OPERATIONS = {
  backup: operation(
    'GET /backup',
    'admin',
    'Download a consistent pinset backup. The last line holds the log index of the backup and a checksum.',
    { kind: 'text', codec: backupLine } as const,
  ),
  pinsetBackups: operation(
    'GET /backup/files',
    'admin',
    'List the pinset backups that this peer has written by itself, newest first.',
    collected(pinsetBackup),
  ),
  /** Changes nothing before the whole backup is verified. Throws BACKUP_DAMAGED. */
  restore: operation(
    'POST /restore',
    'admin',
    'Restore a pinset backup. Streams one result for each pin that differs between the backup and the pinset.',
    stream(restoredPin),
    {
      query: [DRY_RUN, REMOVE, PURGE, MAX_REMOVALS, RESTORED_MIN, RESTORED_MAX],
      body: 'lines',
      signature:
        signature<
          (
            backup: AsyncIterable<Uint8Array>,
            options?: RestoreOptions & ChangeOptions,
          ) => AsyncIterable<readonly RestoredPin[]>
        >(),
    },
  ),
  merge: route(
    'POST /restore/merge',
    'admin',
    'Add what the cluster lacks from a pinset backup, and carry over its revocations. Nothing is overwritten or removed.',
    stream(restoredPin),
    { query: [DRY_RUN, RESTORED_MIN, RESTORED_MAX], body: 'lines' },
  ),
  /**
   * Pins are applied as they arrive. The first unpin, and everything after it, waits until `changes` has ended without an
   * error; with `maxRemovals`, everything does. Nothing is unpinned if any line is invalid or a pin is refused. Throws
   * TOO_MANY_REMOVALS, and errors that affect every change, such as NO_LEADER.
   */
  bulk: operation(
    'POST /bulk',
    'pin or unpin',
    'Apply a stream of pins and unpins in order, as one operation that can be undone. Each line is answered once it is committed. Nothing is unpinned unless the whole body is valid.',
    { ...stream(bulkResult), isAlwaysNdjson: true },
    {
      query: [DRY_RUN, PURGE, MAX_REMOVALS, COMMAND],
      body: 'changes',
      signature:
        signature<
          (
            changes: AsyncIterable<BulkLine>,
            options?: { readonly command?: string } & BulkOptions & ChangeOptions,
          ) => AsyncIterable<readonly RestoredPin[]>
        >(),
    },
  ),
  /** A pin that fails does not throw, but is yielded with an `error`. */
  editPins: operation(
    'POST /bulk/edit',
    'pin and unpin',
    'Change only the given options of the selected pins and versions, as one operation that can be undone. Streams one result for each. A token also needs the scope `read`.',
    stream(restoredPin),
    {
      query: [DRY_RUN],
      bodySchema: editBody,
      signature:
        signature<
          (
            selection: PinSelection,
            edit: PinEdit,
            options?: { readonly isDryRun?: boolean } & ChangeOptions,
          ) => AsyncIterable<readonly RestoredPin[]>
        >(),
    },
  ),
  history: operation(
    'GET /history',
    'read',
    'List the previous versions of unpinned and overwritten pins, newest first.',
    stream(historyEntry),
    { query: [HISTORY_CID, HISTORY_NAME, OPERATION] },
  ),
  operations: operation(
    'GET /history/operations',
    'read',
    'List the operations that unpinned or overwrote pins, newest first.',
    collected(operationSummary),
    { query: [OPERATIONS_LIMIT, SEARCH] },
  ),
  /** Throws OPERATION_NOT_FOUND. */
  undo: operation(
    'POST /history/:operation/undo',
    'pin and unpin',
    'Restore the pins that an operation unpinned or overwrote. Never removes a pin.',
    stream(restoredPin),
    { query: [DRY_RUN, CHECK_CONTENT] },
  ),
  /** Without `operation`, it applies to all. Throws OPERATION_NOT_FOUND. */
  purge: operation(
    'POST /history/:operation/purge',
    'admin',
    'Allow garbage collection of the content that an operation unpinned, by ending its grace period on every peer.',
    collected(purged),
    {
      signature:
        signature<
          (options?: { readonly operation?: string | undefined } & ChangeOptions) => Promise<readonly Purged[]>
        >(),
    },
  ),
  // The path is not `/history/purge`. A request to purge one operation with an empty id (`/history//purge`) would be
  // redirected to that path, and would then purge all operations.
  purgeAll: route(
    'POST /history/purge-all',
    'admin',
    'Allow garbage collection of all unpinned content, by ending all grace periods on every peer.',
    stream(purged),
  ),
} as const
