import { contentPath, errorText, isObject, type Pin } from '@cluster/interface'
import type { Read } from '@cluster/pinset/import-plan'
import { notUtf8 } from '@cluster/runtime/text'
import { cidOf, cidsIn, isCidLike } from './cid-search.ts'
import { textValues, toPin } from './exported-pins.ts'
import type { Layout } from './layout.ts'

/** A cell with the title of its column, or a value with its JSON key. */
export type Field = readonly [title: string, value: unknown]

/** What Kubo calls the types of pins. */
export const KINDS: readonly unknown[] = ['recursive', 'direct', 'indirect']
const METADATA = /^meta(?:data)?\./i
/** Titles of fields that hold peer IDs, which can have the form of a CID. */
const PEERS = /(?:^|[._ ])peers?(?:_?ids?)?$|^(?:delegates|(?:user_)?allocations)$/i
/** Where web3.storage and NFT.Storage list the archives and Filecoin pieces that hold an upload. */
const STORAGE = /^(?:deals|shards)$/
/** Maps a title, without case and punctuation, to its key in `state export`. */
const KEYS: ReadonlyMap<string, string> = new Map([
  ...['cid', 'name', 'mode', 'expire_at', 'replication_factor_min', 'replication_factor_max'].map(
    (key) => [key.replaceAll('_', ''), key] as const,
  ),
  ['filename', 'name'],
  ['pinname', 'name'],
])

export const keyOf = (title: string): string | undefined => KEYS.get(title.toLowerCase().replaceAll(/[\s_#"-]/g, ''))

const isPath = (text: string): boolean => /^\/ipns\/|^\/ip(?:fs|ld)\/\w{8,}\/./.test(contentPath(text) ?? '')

/** Reads one pin from the keys of `state export`, with `indirect` as a further mode. */
export function readPin(at: string, cid: string, fields: Readonly<Record<string, unknown>>): Read<Pin> {
  try {
    if (isPath(cid))
      throw new Error('a path cannot be imported: pin it with `pin add`, or list the CID that it leads to')
    if (/[?#]/.test(cid) && new Set(cidsIn(cid)).size > 1) throw new Error('the URL has several CIDs: list each alone')
    if (JSON.stringify(fields).includes('\ufffd')) throw notUtf8()
    if (fields.mode === 'indirect') return { at, value: toPin({ cid }), isIndirect: true }
    return { at, value: toPin({ ...fields, cid }) }
  } catch (err) {
    return { at, cid, why: errorText(err) }
  }
}

/** Reports every CID in `text` that is not among the `pinned`, so that none is dropped silently. */
export function passedOver(at: string, text: string, pinned: readonly string[], why: string): readonly Read<Pin>[] {
  const found = new Set(cidsIn(text))
  if (found.size > 0)
    for (const cid of pinned) for (const known of [cidOf(cid), ...cidsIn(cid)]) found.delete(known ?? cid)
  return [...found].map((cid) => ({ at, cid, why }))
}

/** Whether a field that is no option of a pin can be its CID. */
export const holdsCid = ([title, value]: Field): boolean =>
  typeof value === 'string' && !PEERS.test(title) && (isCidLike(value) || (isPath(value) && cidsIn(value).length > 0))

function optionOf(key: string, value: unknown): unknown {
  if (key === 'name') return typeof value === 'number' ? String(value) : value
  if (typeof value !== 'string') return value
  if (key === 'mode') return value.toLowerCase()
  // pandas writes 2.0 in a column that has empty cells.
  return key.startsWith('replication') && /^-?\d+(?:\.0+)?$/.test(value) ? Number(value) : value
}

/** Separates the options of a pin from the fields named `cid` and from all others. */
function sorted(fields: readonly Field[], layout: Layout) {
  const options: Record<string, unknown> = {}
  const [metadata, named, others]: [Field[], Field[], Field[]] = [[], [], []]
  for (const field of fields) {
    const [title, value] = field
    if (value === '' || value === null) continue
    const key = /^type$/i.test(title) && KINDS.includes(value) ? 'mode' : keyOf(title)
    if (key === 'cid') named.push(field)
    else if (key !== undefined && !(key in options)) options[key] = optionOf(key, value)
    else if (title === 'origins' && Array.isArray(value)) options.origins = value
    else if (METADATA.test(title)) metadata.push([title.replace(METADATA, ''), value])
    else if (/^(?:meta|metadata|keyvalues)$/i.test(title) && isObject(value)) metadata.push(...Object.entries(value))
    else {
      others.push(field)
      continue
    }
    layout.columns.add(title)
  }
  return { options: { ...options, metadata: textValues(Object.fromEntries(metadata)) }, named, others }
}

/**
 * Reads a row of a table, or a JSON object. The field `cid` is pinned; without one, every field that is a CID. CIDs in
 * ignored fields are reported.
 */
export function* recordPins(at: string, fields: readonly Field[], layout: Layout): Generator<Read<Pin>> {
  const { options, named, others } = sorted(fields, layout)
  const sources = fields.some(([title]) => keyOf(title) === 'cid') ? named : others.filter(holdsCid)
  const cids = new Map(sources.map(([, value]) => [cidOf(String(value)) ?? String(value), String(value)]))
  for (const [title] of sources) layout.columns.add(title)
  if (cids.size === 0) yield { at, cid: undefined, why: 'missing cid' }
  const mentions = cidsIn(JSON.stringify({ ...options, origins: undefined })).filter((cid) => !cids.has(cid))
  if (mentions.length > 0) layout.warn('names or metadata contain other CIDs: these are stored as text, and not pinned')
  const storage = others.filter(([title, value]) => STORAGE.test(title) && Array.isArray(value))
  for (const [title, value] of storage) {
    const archives = cidsIn(JSON.stringify(value))
    if (archives.length > 0) layout.warn(`not pinning the CIDs in "${title}": they name the archives of the service`)
    mentions.push(...archives)
  }
  for (const cid of cids.values()) yield { ...readPin(at, cid, options), mentions }
  const titles = [...sources, ...others].map(([title]) => title).join(' ')
  yield* passedOver(at, titles, [...cids.values()], 'not pinned, because it is a key beside a pin: list it under cid')
  const taken = new Set([...sources, ...storage])
  const ignored = others.filter((field) => !taken.has(field))
  if (cids.size > 0) layout.ignore(ignored.map(([title]) => title))
  for (const [title, value] of ignored) {
    if (PEERS.test(title)) continue
    const text = JSON.stringify(value, (key, item) => (PEERS.test(key) ? undefined : item))
    const why = `not pinned, because it is in ${JSON.stringify(title)}: list it under cid, or remove it`
    yield* passedOver(at, text, [...cids.values()], why)
  }
}
