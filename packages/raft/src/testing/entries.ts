import { type Configuration, type Entry, EntryType, type Index, type SnapshotMeta, type Term } from '../core/types.ts'

const NO_DATA = new Uint8Array(0)

export const command = (index: Index, term: Term, text: string): Entry => ({
  index,
  term,
  type: EntryType.command,
  data: new TextEncoder().encode(text),
})

export const noop = (index: Index, term: Term): Entry => ({ index, term, type: EntryType.noop, data: NO_DATA })

export const configurationEntry = (index: Index, term: Term, configuration: Configuration): Entry => ({
  index,
  term,
  type: EntryType.configuration,
  data: NO_DATA,
  configuration,
})

/** Creates command entries with the indexes `first` to `last`, all in one term. */
export const commands = (first: Index, last: Index, term: Term): Entry[] =>
  Array.from({ length: last - first + 1 }, (_, i) => command(first + i, term, `entry ${first + i} of term ${term}`))

export const voters = (...ids: string[]): Configuration => ({
  servers: ids.map((id) => ({ id, suffrage: 'voter' as const })),
})

export const snapshotMeta = (index: Index, term: Term): SnapshotMeta => ({
  index,
  term,
  configuration: voters('a', 'b', 'c'),
  configurationIndex: 1,
})

/** Converts entries to plain data for comparison, regardless of the byte array type an implementation returns. */
export const plain = (entries: readonly Entry[]): unknown[] =>
  entries.map(({ data, ...rest }) => ({ ...rest, data: Buffer.from(data).toString('latin1') }))
