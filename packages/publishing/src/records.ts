/**
 * Sites, takedowns and settings are stored as pins of the administrator, with their fields in the metadata. So they need
 * no log command of their own, work in crdt mode and beside Go peers, and are part of backups and the history.
 */

import { hash } from 'node:crypto'
import {
  type AbortOptions,
  assertNotDiverged,
  type ChangeOptions,
  type CidText,
  type Clock,
  ClusterError,
  type ConsensusSession,
  isRecord,
  type Logger,
  type Pin,
  PinKey,
  pinMarks,
  pinOf,
  type RECORD_KINDS,
  type StateReader,
} from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import {
  assertWritable,
  formatOperation,
  logPinned,
  logUnpinned,
  newOperation,
  now,
  type OperationDeps,
  readModifyWrite,
  type Writes,
} from '@cluster/peer-kit'
import { cidFromBytes } from '@cluster/runtime/forms'

type Kind = (typeof RECORD_KINDS)[number]
type Fields = Readonly<Record<string, string>>

export interface GatewayRecord {
  /** `recordCid` of the kind and key. A `list` has the CID of its content instead, so that one write stores both. */
  readonly cid: CidText
  readonly kind: Kind
  readonly key: string
  readonly fields: Fields
  readonly timestamp?: Pin['timestamp']
}

/** What to store. `title` is the name of the pin. */
export interface Entry {
  readonly title: string
  readonly fields: Fields
}

export interface RecordDeps extends OperationDeps {
  readonly consensus: Writes & Pick<ConsensusSession, 'pinset' | 'readiness' | 'divergence' | 'accountLog'>
  readonly policy: Pick<ConsensusPolicy, 'mayWrite' | 'catchUp' | 'applyMissed' | 'isInFirstSync' | 'sync'>
  /** Whether the pinset had been written before this start. */
  readonly isRestart: boolean
  readonly clock: Clock
  readonly logger: Logger
}

export interface RemoveOptions extends ChangeOptions {
  readonly hasGrace?: boolean
  /** From `asOperation`, so that the history has several records as one change. */
  readonly operation?: string
}

/** CID version 1, the raw codec, and the identity hash of 48 bytes. */
const CID_HEADER = Uint8Array.of(1, 0x55, 0, 48)

/**
 * An identity CID, which every IPFS node can pin without a block. The key is hashed, because Kubo limits such a CID to
 * 128 bytes. It is a key of the pinset, so its encoding must never change.
 */
export function recordCid(kind: Kind, key: string): CidText {
  const digest = hash('sha256', `${kind} ${key}`, 'base64url').slice(0, 32)
  return cidFromBytes(Buffer.concat([CID_HEADER, Buffer.from(`cluster record: ${digest}`)]))
}

export function recordOf(pin: Pin | undefined): GatewayRecord | undefined {
  if (pin === undefined || !isRecord(pin)) return undefined
  const { cid, metadata: fields, timestamp } = pin
  const { recordKind: kind, recordKey: key } = pinMarks(pin)
  return kind === undefined || key === undefined ? undefined : { cid, kind, key, fields, timestamp }
}

export async function readRecord(state: StateReader, cid: CidText): Promise<GatewayRecord | undefined> {
  return recordOf(await state.get(cid))
}

/** The records of a kind, by the index of the metadata. With `fields`, only those that have these values. */
export async function listRecords(
  state: StateReader,
  kind: Kind,
  { fields = {}, ...options }: { readonly fields?: Fields } & AbortOptions,
): Promise<GatewayRecord[]> {
  const metadata = Object.entries({ [PinKey.recordKind]: kind, ...fields })
  const found: GatewayRecord[] = []
  for await (const chunk of state.list({ ...options, criteria: { metadata } }))
    for (const record of chunk.map(recordOf))
      if (record !== undefined && metadata.every(([key, value]) => record.fields[key] === value)) found.push(record)
  return found
}

/** Throws unless the local pinset can stand for the records. A new peer knows no takedown yet. */
export function assertRecordsKnown({ consensus, policy, isRestart }: RecordDeps): void {
  assertNotDiverged(consensus.divergence())
  if (policy.isInFirstSync() || !(isRestart || consensus.readiness.isCaughtUp)) throw new ClusterError('STARTING', {})
}

/**
 * Writes what `decide` makes of the stored record. Undefined writes nothing. The pin is for all peers, so it needs no
 * allocation, and neither a lack of peers or space nor an outage of IPFS can fail it.
 */
export async function writeRecord(
  deps: RecordDeps,
  { kind, key, cid = recordCid(kind, key) }: Pick<GatewayRecord, 'kind' | 'key'> & { readonly cid?: CidText },
  decide: (stored: GatewayRecord | undefined) => Entry | undefined,
  options: ChangeOptions,
): Promise<void> {
  const pin = await change(deps, 'pin', options, async () => {
    const entry = decide(await readRecord(deps.consensus.pinset, cid))
    if (entry === undefined) return undefined
    const metadata = { ...entry.fields, [PinKey.record]: cid, [PinKey.recordKind]: kind, [PinKey.recordKey]: key }
    const pin = pinOf(cid, { name: entry.title, metadata, replicationFactorMin: -1, replicationFactorMax: -1 })
    return { ...pin, timestamp: now(deps.clock) }
  })
  if (pin !== undefined) logPinned(deps, pin, options)
}

/** Removes a record if it exists and `isWanted`, and returns it. With `hasGrace`, its blocks are kept for an undo. */
export async function removeRecord(
  deps: RecordDeps,
  cid: CidText,
  options: RemoveOptions,
  isWanted: (stored: GatewayRecord) => boolean = () => true,
): Promise<GatewayRecord | undefined> {
  const pin = await change(deps, 'unpin', options, async () => {
    const stored = await deps.consensus.pinset.get(cid)
    const record = recordOf(stored)
    return record !== undefined && isWanted(record) ? stored : undefined
  })
  if (pin !== undefined) logUnpinned(deps, pin, options)
  return recordOf(pin)
}

/** Returns the last pin that was submitted. A retry finds nothing to do if the first attempt was committed after all. */
async function change(
  deps: RecordDeps,
  command: 'pin' | 'unpin',
  options: RemoveOptions,
  decide: () => Promise<Pin | undefined>,
): Promise<Pin | undefined> {
  assertWritable(deps)
  const { signal } = options
  const operation = options.operation ?? formatOperation(newOperation(deps, command, options))
  let submitted: Pin | undefined
  const remembered = async () => {
    const pin = await decide()
    submitted = pin ?? submitted
    return pin
  }
  await readModifyWrite(deps, command === 'pin' ? 'logPin' : 'logUnpin', remembered, {
    operation,
    ...(signal && { signal }),
  })
  // A takedown must not wait for a batch to fill.
  deps.policy.sync.publish()
  return submitted
}
