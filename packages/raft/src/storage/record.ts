import type { Configuration, Entry, HardState, Index, Suffrage, Term } from '../core/types.ts'
import { EntryType } from '../core/types.ts'
import type { StorageWrite } from '../ports.ts'
import { type ByteReader, type ByteWriter, FormatError, VARINT_BYTES_MAX } from './bytes.ts'

/** The first byte of a record, which gives its type. The tag of a log entry is `Tag.entry` plus the entry's type. */
const Tag = { hardState: 1, truncate: 2, reset: 3, groupState: 4, entry: 0x10 } as const

/** Flags for the optional fields of a `groupState` record. They distinguish an empty group ID from an unknown one. */
const Flag = { group: 1, since: 2 } as const
const ALL_FLAGS = Flag.group | Flag.since

export type LogRecord =
  | { readonly type: 'hard-state'; readonly hardState: HardState }
  | { readonly type: 'truncate'; readonly from: Index }
  /** Empties the log, which resumes after the entry with this index and term. */
  | { readonly type: 'reset'; readonly index: Index; readonly term: Term }
  | { readonly type: 'entry'; readonly entry: Entry }

interface ResetPoint {
  readonly index: Index
  readonly term: Term
}

/** The changes that one frame (one atomic write to the log) holds. */
export interface FrameContent extends StorageWrite {
  readonly reset?: ResetPoint
}

const SUFFRAGES: readonly Suffrage[] = ['voter', 'non-voter']
const NO_DATA = new Uint8Array(0)

export function configurationBytesMax(configuration: Configuration): number {
  let bytes = VARINT_BYTES_MAX
  for (const { id } of configuration.servers) bytes += 1 + VARINT_BYTES_MAX + Buffer.byteLength(id)
  return bytes
}

export function writeConfiguration(to: ByteWriter, { servers }: Configuration): void {
  to.varint(servers.length)
  for (const { id, suffrage } of servers) {
    to.byte(SUFFRAGES.indexOf(suffrage))
    to.text(id)
  }
}

export function readConfiguration(from: ByteReader): Configuration {
  const count = from.varint()
  if (count > from.end - from.at) throw new FormatError('a peerset lists more servers than fit in its log record')
  const servers = []
  for (let i = 0; i < count; i++) {
    const suffrage = SUFFRAGES[from.byte()]
    if (suffrage === undefined)
      throw new FormatError('a server in the peerset is marked as neither a voter nor a non-voter')
    servers.push({ id: from.text(), suffrage })
  }
  return { servers }
}

const entryDataBytesMax = (entry: Entry): number =>
  entry.configuration ? configurationBytesMax(entry.configuration) : entry.data.length

/** Whether there is nothing to write. */
export const isEmpty = ({ reset, truncateFrom, entries, hardState }: FrameContent): boolean =>
  !reset && truncateFrom === undefined && entries.length === 0 && !hardState

function hardStateBytesMax({ vote = '', group = '' }: HardState): number {
  return 2 + 4 * VARINT_BYTES_MAX + Buffer.byteLength(vote) + Buffer.byteLength(group)
}

/** An upper bound on the encoded size of `content`. */
export function contentBytesMax(content: FrameContent): number {
  let bytes = 1 + 2 * VARINT_BYTES_MAX // reset
  bytes += 1 + VARINT_BYTES_MAX // truncate
  if (content.hardState) bytes += hardStateBytesMax(content.hardState)
  for (const entry of content.entries) bytes += 1 + 3 * VARINT_BYTES_MAX + entryDataBytesMax(entry)
  return bytes
}

function writeEntry(to: ByteWriter, entry: Entry): void {
  to.byte(Tag.entry + entry.type)
  to.varint(entry.index)
  to.varint(entry.term)
  if (entry.type === EntryType.configuration) {
    if (!entry.configuration)
      throw new TypeError(`entry ${entry.index} has the configuration type but no configuration`)
    writeConfiguration(to, entry.configuration)
    return
  }
  to.varint(entry.data.length)
  to.raw(entry.data)
}

/**
 * Whether the hard state has a group ID or a readmission index (`since`). Only a version 2 segment can store those
 * fields.
 */
export const isGroupState = ({ group, since }: HardState): boolean => group !== undefined || since !== undefined

function writeHardState(to: ByteWriter, hardState: HardState): void {
  const { term, vote, group, since } = hardState
  const isGroup = isGroupState(hardState)
  to.byte(isGroup ? Tag.groupState : Tag.hardState)
  if (isGroup) to.byte((group === undefined ? 0 : Flag.group) | (since === undefined ? 0 : Flag.since))
  to.varint(term)
  to.text(vote ?? '')
  if (group !== undefined) to.text(group)
  if (since !== undefined) to.varint(since)
}

/** Writes the records in the order in which they take effect. */
export function writeContent(to: ByteWriter, content: FrameContent): void {
  if (content.reset) {
    to.byte(Tag.reset)
    to.varint(content.reset.index)
    to.varint(content.reset.term)
  }
  if (content.truncateFrom !== undefined) {
    to.byte(Tag.truncate)
    to.varint(content.truncateFrom)
  }
  for (const entry of content.entries) writeEntry(to, entry)
  if (content.hardState) writeHardState(to, content.hardState)
}

function readHardState(from: ByteReader, flags: number): HardState {
  if (flags > ALL_FLAGS) throw new FormatError(`a hard state has the unknown flags ${flags}`)
  const term = from.varint()
  const vote = from.text()
  return {
    term,
    vote: vote === '' ? undefined : vote,
    ...(flags & Flag.group && { group: from.text() }),
    ...(flags & Flag.since && { since: from.varint() }),
  }
}

const ENTRY_TYPES: ReadonlyMap<number, EntryType> = new Map(
  Object.values(EntryType).map((type) => [Tag.entry + type, type]),
)

/** Reads the next record. Entry data is a view into the buffer of `from`. Throws FormatError. */
export function readRecord(from: ByteReader): LogRecord {
  const tag = from.byte()
  switch (tag) {
    case Tag.hardState:
      return { type: 'hard-state', hardState: readHardState(from, 0) }
    case Tag.groupState:
      return { type: 'hard-state', hardState: readHardState(from, from.byte()) }
    case Tag.truncate:
      return { type: 'truncate', from: from.varint() }
    case Tag.reset:
      return { type: 'reset', index: from.varint(), term: from.varint() }
  }
  const type = ENTRY_TYPES.get(tag)
  if (type === undefined) throw new FormatError(`a record has the unknown type ${tag}`)
  const index = from.varint()
  const term = from.varint()
  if (type === EntryType.configuration) {
    return { type: 'entry', entry: { index, term, type, data: NO_DATA, configuration: readConfiguration(from) } }
  }
  return { type: 'entry', entry: { index, term, type, data: from.view(from.varint()) } }
}
