import type { ErrorCode, ErrorData } from '@cluster/interface'
import { cidToBytes, multiaddrToBytes, peerToBytes } from '@cluster/runtime/forms'
import * as z from 'zod'
import {
  accountName,
  accountRecord,
  bucketName,
  isTemporary,
  objectKey,
  quota,
  recordId,
  requestRecord,
  requestStatus,
  type StoredRequest,
  time,
  tokenRecord,
} from './records.ts'
import { bucketId } from './slots.ts'

const operation = z.string().regex(/^[0-9a-f]{12} [ -~]*$/)
const peers = z.array(z.string()).readonly()
const etags = z.array(z.string()).readonly()
const limits = quota.shape
const target = { account: accountName, id: recordId }

/** A version has at most `bytes` in blocks that the version with the ID `base` lacks. */
const difference = z.object({ base: recordId, bytes: z.int().nonnegative() })
export type Difference = z.infer<typeof difference>

/** The latest version of the state machine's rules (README.md#versions). */
export const ACCOUNTS_VERSION = 3

/** The data format of a cluster with a version of the accounts (docs/reference/data-formats.md). */
export const dataFormatFor = (version: number): number => version + 2

const switchRequest = z.object({
  type: z.enum(['upgrade', 'finalize']),
  /** Release 2.0.0 leaves out a 2. */
  version: z.int().min(2).max(ACCOUNTS_VERSION).default(2),
})

/**
 * Asks the leader to check the members, and to propose the command `version`. `finalize` is the operator's command, and
 * the only kind that the leader accepts once there are accounts. A request is no valid command itself, so every peer
 * ignores it if a leader that does not know it appends it to the log unchecked.
 */
export type SwitchRequest = z.infer<typeof switchRequest>

/** `type` must be the first key, by which the leader recognizes a request. */
export const encodeSwitchRequest = ({ type, version }: SwitchRequest): string => JSON.stringify({ type, version })

export const parseSwitchRequest = (text: string): SwitchRequest | undefined =>
  /^\{"type":"(upgrade|finalize)"/.test(text) ? switchRequest.safeParse(JSON.parse(text)).data : undefined

const SINCE_VERSION_2 = [
  /** Charges requests that were written by version 1 anew. `recounted` follows the last of them. */
  z.object({ type: z.literal('recount'), account: accountName, ids: z.array(recordId).readonly() }),
  z.object({ type: z.literal('recounted') }),
  z.object({ type: z.literal('suspend'), name: accountName, at: time }),
  z.object({ type: z.literal('resume'), name: accountName }),
  /** Uses up an upload token. */
  z.object({ type: z.literal('redeem'), id: recordId, upload: recordId, at: time }),
  /** Records when tokens were last used. */
  z.object({ type: z.literal('touch'), uses: z.array(z.tuple([recordId, time])).readonly() }),
  /** Deletes temporary tokens that have expired. */
  z.object({ type: z.literal('purge'), ids: z.array(recordId).readonly() }),
  /** Restores a request that has failed for good, unless its ID exists. */
  z.object({ type: z.literal('failed'), request: requestRecord, error: z.string() }),
] as const
const TYPES_SINCE_VERSION_2: ReadonlySet<string> = new Set(SINCE_VERSION_2.map(({ shape }) => shape.type.value))

/** Every command changes at most one pin, because the pinset's history has one entry per log entry. */
const command = z.discriminatedUnion('type', [
  /** With `isRestore`, an existing account gets the quota of the record. */
  z.object({
    type: z.literal('account'),
    account: accountRecord,
    isRestore: z.boolean().optional(),
    operation: operation.optional(),
  }),
  z.object({
    type: z.literal('quota'),
    name: accountName,
    change: z.object({
      pins: limits.pins.nullable(),
      bytes: limits.bytes.nullable(),
      replication: limits.replication.nullable(),
      rate: limits.rate.nullable(),
    }),
  }),
  /** Refuses new requests and tokens, so that the account can be emptied. */
  z.object({ type: z.literal('close'), name: accountName, isForced: z.boolean() }),
  z.object({ type: z.literal('drop'), name: accountName, operation }),
  /** With `isRestore`, the account need not exist. A revoked token stays revoked. */
  z.object({ type: z.literal('token'), token: tokenRecord, isRestore: z.boolean().optional() }),
  z.object({ type: z.literal('revoke'), id: recordId, at: time }),
  /** Lists the peers that hold a pin for all peers. They become its allocations when it gets a bounded factor. */
  z.object({ type: z.literal('members'), members: peers }),
  z.object({
    type: z.literal('put'),
    /** `difference` lowers the charge of a new version. Versions 1 and 2 ignore it. */
    request: requestRecord.extend({ difference: difference.optional() }),
    /**
     * What to do if the ID exists. `create` keeps the request, `update` overwrites it, and `extend` does so without
     * lowering its replication or expiry. `restore` also tries to keep the given `createdAt`.
     */
    how: z.enum(['create', 'update', 'extend', 'restore']),
    replaces: recordId.optional(),
    /** The temporary upload that this version of a named pin takes over from. Version 1 ignores it. */
    upload: recordId.optional(),
    ignoresQuota: z.boolean().optional(),
    /** For a new object. `source` is the object that it copies. */
    condition: z
      .object({
        ifMatch: etags.optional(),
        ifNoneMatch: etags.optional(),
        mayOverwrite: z.boolean().optional(),
        source: z.object({ bucket: bucketName, key: objectKey }).optional(),
      })
      .optional(),
    /** The peers have stored the content of this entry, so it is `pinned` without a report. */
    isStored: z.boolean().optional(),
    /** A restored object takes its key even from a newer one. */
    displaces: z.boolean().optional(),
    /** Peers to allocate, in addition to those of an existing pin. */
    allocations: peers,
    operation: operation.optional(),
  }),
  z.object({
    type: z.literal('remove'),
    ...target,
    /** Conditions for a removal that the leader has decided on. */
    ifRetired: z.boolean().optional(),
    ifExpiresAt: time.optional(),
    operation,
  }),
  /** What the leader has observed. It is ignored unless the request still has this minimum. */
  z.object({
    type: z.literal('report'),
    ...target,
    ...requestRecord.pick({ replicationFactorMin: true, size: true }).shape,
    status: requestStatus,
    error: z.string().optional(),
    /** The failure is final, so the content is no longer held. */
    releases: z.boolean().optional(),
  }),
  /** Drops a history entry. */
  z.object({ type: z.literal('forget'), account: accountName, index: z.int().nonnegative() }),
  /** Switches to the rules of a later version. Only a leader that has checked all members may propose it. */
  z.object({ type: z.literal('version'), version: z.int().min(2).max(ACCOUNTS_VERSION) }),
  ...SINCE_VERSION_2,
  /** Removes the object of a key or, without `key`, an empty bucket. What does not exist is no failure. */
  z.object({
    type: z.literal('erase'),
    account: accountName,
    bucket: bucketName,
    key: objectKey.optional(),
    ifMatch: etags.optional(),
    operation,
  }),
  /** The leader has had two versions compared. */
  z.object({ type: z.literal('compared'), ...target, difference }),
])

export type Command = z.infer<typeof command>
export type CommandOf<T extends Command['type']> = Extract<Command, { type: T }>

/** The first version that understands all of a command. It must not be proposed before the cluster has that version. */
export function versionOf(command: Command): number {
  if (command.type === 'compared' || command.type === 'erase') return 3
  if (command.type === 'put' && command.request.entry !== undefined) return 3
  if (command.type === 'account') return command.account.suspendedAt === undefined ? 1 : 2
  if (command.type === 'token') {
    const { token } = command
    return token.secret !== undefined || token.mayPublish ? 3 : isTemporary(token) ? 2 : 1
  }
  return TYPES_SINCE_VERSION_2.has(command.type) ? 2 : 1
}

/** Throws if the command is invalid, or would produce a pin that cannot be stored. */
export function parseCommand(value: unknown): Command {
  const parsed = command.parse(value)
  if (parsed.type === 'members') parsed.members.forEach(peerToBytes)
  if (parsed.type !== 'put' && parsed.type !== 'failed') return parsed
  const { id, entry } = parsed.request
  if (entry !== undefined && parsed.type === 'failed') throw new TypeError('a bucket or an object cannot have failed')
  if (entry?.kind === 'bucket' && id !== bucketId(entry.bucket))
    throw new TypeError(`the ID of the bucket ${entry.bucket} must be ${bucketId(entry.bucket)}`)
  cidToBytes(parsed.request.cid)
  parsed.request.origins.forEach(multiaddrToBytes)
  if (parsed.type === 'put') parsed.allocations.forEach(peerToBytes)
  return parsed
}

export type Refusal = { readonly [C in ErrorCode]: { readonly code: C; readonly data: ErrorData<C> } }[ErrorCode]

/** A command that is refused changes nothing. */
export interface Outcome {
  readonly refusal?: Refusal | undefined
  /** The request that was written or removed. */
  readonly request?: StoredRequest | undefined
  /** Whether the command added a history entry. */
  readonly isRecorded?: boolean | undefined
}
