import { errorText, isObject, type Pin, pinTypeOf } from '@cluster/interface'
import type { Read } from '@cluster/pinset/import-plan'
import { THE_SOURCE } from '@cluster/pinset/import-plan'
import { isAccountLine } from '@cluster/runtime/backup-format'
import { decodeText, ObjectReader } from '@cluster/runtime/text'
import { isCidLike, mentionsCid } from './cid-search.ts'
import { jsonObjects, textValues, toPin } from './exported-pins.ts'
import type { Layout } from './layout.ts'
import { isPaginationKey, Pagination } from './pagination.ts'
import { type Field, holdsCid, keyOf, passedOver, readPin, recordPins } from './record-pins.ts'

type Fields = Readonly<Record<string, unknown>>

/** The size limit of JSON that is parsed in one piece, which takes many times as much memory. */
const DOCUMENT_MAX_MIB = 64
/** Keys that only a cluster writes. Its objects are read strictly, because their `type` and depth matter. */
const EXPORT_KEYS = ['max_depth', 'allocations', 'everywhere', 'replication_factor']
const KNOWN_KEYS: ReadonlySet<string> = new Set([
  ...EXPORT_KEYS,
  'cid',
  'name',
  'mode',
  'replication_factor_min',
  'replication_factor_max',
  'expire_at',
  'metadata',
  'origins',
  'shard_size',
  'user_allocations',
  'pin_update',
  'type',
  'reference',
  'timestamp',
  'size',
  'recursive',
])
/** The options that the summary names, if the pins of a cluster have them. */
const OPTIONS = ['cid', 'name', 'mode', 'replication_factor_min', 'replication_factor_max', 'expire_at', 'metadata']

/** Yields the pins in JSON: an export of a cluster, Kubo or a service, or an array of CIDs. `start` is its beginning. */
export async function* jsonPins(
  chunks: AsyncIterable<Uint8Array>,
  start: string,
  layout: Layout,
  maxMiB = DOCUMENT_MAX_MIB,
): AsyncGenerator<Read<Pin>> {
  layout.formats.add('JSON')
  const walk = new JsonWalk(layout)
  let [read, last] = [0, '']
  const watched = (async function* () {
    for await (const chunk of chunks) {
      last = String.fromCharCode(chunk.findLast((byte) => byte > 0x20) ?? last.charCodeAt(0))
      yield chunk
    }
  })()
  for await (const next of isDocument(start) ? documentIn(watched, maxMiB) : jsonObjects(watched, (value) => value)) {
    for (const item of 'value' in next ? walk.pins(next.at, next.value) : [next]) {
      read++
      yield item
    }
  }
  const fail = (why: string) => ({ at: THE_SOURCE, cid: undefined, why })
  if (start.startsWith('[') && last !== ']') yield fail('the JSON array is not terminated')
  const { total, repeated, next } = walk.pagination
  if (read - repeated < total)
    yield fail(`the file reports ${total} pins, but lists only ${read - repeated}: export the other pages too`)
  else if (next !== undefined) {
    layout.whyPartial = `"${next}" points to a further page: append the other pages, or remove this key if there are none`
    layout.warn(layout.whyPartial)
  }
}

/** Whether the input must be parsed in one piece, because it is not a sequence of small objects. */
function isDocument(start: string): boolean {
  if (start.startsWith('[')) return /^\[\s*["[]/.test(start)
  return new ObjectReader().push(Buffer.from(start)).next().done === true
}

async function* documentIn(chunks: AsyncGenerator<Uint8Array>, maxMiB: number): AsyncGenerator<Read<unknown>> {
  const buffered: Uint8Array[] = []
  let size = 0
  for await (const chunk of chunks) {
    buffered.push(chunk)
    size += chunk.length
    if (size <= maxMiB * 2 ** 20) continue
    if (
      isDocument(
        Buffer.concat(buffered, (size / 8) >>> 0)
          .toString()
          .trimStart(),
      )
    )
      throw new Error(
        `the JSON document is larger than ${maxMiB} MiB: convert it to one pin per line, such as with jq -c '.rows[]'`,
      )
    // A sequence of objects whose first one is larger than the sample.
    const all = async function* () {
      yield* buffered.splice(0)
      yield* chunks
    }
    return yield* jsonObjects(all(), (object) => object)
  }
  const bytes = Buffer.concat(buffered.splice(0))
  let value: unknown
  try {
    value = JSON.parse(decodeText(bytes))
  } catch (err) {
    if (bytes.subarray(0, 100).toString().trim().startsWith('[')) throw err
    // Several large objects, such as the pages of a listing. If they are invalid too, the reader reports where.
    return yield* jsonObjects([bytes], (object) => object)
  }
  yield { at: 'the document', value }
}

const isExported = (object: Fields): boolean =>
  EXPORT_KEYS.some((key) => key in object) ||
  (typeof object.type === 'string' && pinTypeOf(object.type) !== undefined) ||
  (!('type' in object || 'timestamp' in object) && ['user_allocations', 'recursive'].some((key) => key in object))

/** Whether an object is a line of a `POST /bulk` body. A pin of a cluster has the same type, but more keys. */
const isBulkLine = (object: Fields): boolean =>
  object.type === 'unpin' || ('cid' in object && object.type === 'pin' && !EXPORT_KEYS.some((key) => key in object))

const isBulkEnd = ({ type, changes, ...others }: Fields): boolean =>
  type === 'end' && typeof changes === 'number' && Object.keys(others).length === 0

const ACCOUNTS_SKIPPED =
  'skipping the accounts, tokens, named pins and pin requests of the backup: "ipfs-cluster-ctl restore --merge" brings them back, from a backup or from "state export --backup". ' +
  "Their content is pinned as the administrator's, unless accounts request it in this cluster"

/** Other exports may have the same keys, as in `{"token":{"image":CID}}`, but not the same fields. */
const isAccountRecord = (object: Fields): boolean => {
  const [first] = Object.values(object)
  // A backup nests the lines that releases before 1.1.0 must not restore, as in `{"token":{"v2":LINE}}`.
  const [record] = isObject(first) && isObject(first.v2) ? Object.values(first.v2) : [first]
  return (
    isAccountLine(object) && isObject(record) && 'createdAt' in record && ('quota' in record || 'account' in record)
  )
}

/** IPLD writes a CID as `{"/": CID}`. */
const unlinked = (value: unknown): unknown => (isObject(value) && typeof value['/'] === 'string' ? value['/'] : value)

function fieldsIn(object: Fields): readonly Field[] {
  return Object.entries(object).flatMap(([key, value]): readonly Field[] => {
    // The Pinning Service API nests the pin in its status, and Pinata nests the name in the metadata.
    const isNested = isObject(value) && (key === 'pin' || (key === 'metadata' && 'keyvalues' in value))
    if (!isNested) return [[key, unlinked(value)]]
    return Object.entries(value).filter(([inner, item]) => item !== (object[inner] ?? Number.NaN))
  })
}

/** Finds the pins at any depth of a JSON value. */
class JsonWalk {
  readonly #layout: Layout
  readonly pagination = new Pagination()
  /** Since the start, or the last end line of a bulk body. */
  #objects = 0

  constructor(layout: Layout) {
    this.#layout = layout
  }

  *pins(at: string, given: unknown): Generator<Read<Pin>> {
    const value = unlinked(given)
    if (isObject(value)) yield* this.#object(at, value)
    else if (Array.isArray(value))
      for (const [i, item] of value.entries()) yield* this.pins(`${at}, item ${i + 1}`, item)
    else {
      this.#layout.columns.add('cid')
      yield readPin(at, String(value), {})
    }
  }

  *#object(at: string, object: Fields): Generator<Read<Pin>> {
    if (isAccountRecord(object)) return this.#layout.warn(ACCOUNTS_SKIPPED)
    if (isBulkEnd(object)) return yield* this.#bulkEnd(at, object)
    this.#objects++
    if (isBulkLine(object)) return yield this.#bulkLine(at, object)
    if ('cid' in object && isExported(object)) return yield* this.#exported(at, object)
    const fields = fieldsIn(object)
    const isPin = fields.some((field) => keyOf(field[0]) === 'cid' || holdsCid(field))
    if (isPin) return yield* recordPins(at, fields, this.#layout)
    if (!mentionsCid(JSON.stringify(object))) {
      if (!this.#isEmptyPage(object)) yield* recordPins(at, fields, this.#layout)
      return
    }
    this.pagination.read(object)
    for (const [key, value] of fields) {
      if (isCidLike(key)) yield* recordPins(at, [['cid', key], ...this.#described(value)], this.#layout)
      else yield* this.#member(at, key, value)
    }
  }

  #isEmptyPage(object: Fields): boolean {
    const page = isObject(object.data) ? object.data : object
    return Object.values(page).some((value) => Array.isArray(value) && value.length === 0) && this.pagination.read(page)
  }

  /** The fields of a pin whose CID is a key, as in `ipfs pin ls --enc=json`. */
  #described(value: unknown): readonly Field[] {
    if (isObject(value)) return fieldsIn(value)
    return [[typeof value === 'string' && !mentionsCid(value) ? 'name' : 'value', value]]
  }

  /** Reads a member of an object that surrounds the pins. */
  *#member(at: string, key: string, value: unknown): Generator<Read<Pin>> {
    const text = JSON.stringify([key, value])
    if (typeof value === 'object' && !mentionsCid(key) && mentionsCid(text)) yield* this.pins(at, value)
    else {
      if (!isPaginationKey(key)) this.#layout.ignore([key])
      yield* passedOver(at, text, [], `not pinned, because it is part of a text in ${JSON.stringify(key)}`)
    }
  }

  *#bulkEnd(at: string, { changes }: Fields): Generator<Read<Pin>> {
    const read = this.#objects
    this.#objects = 0
    if (read !== changes)
      yield { at, cid: undefined, why: `the end line counts ${changes} changes, but ${read} precede it` }
  }

  /** Unlike an export, such a line was written for this cluster, so a key that would be ignored is refused. */
  #bulkLine(at: string, { meta, ...line }: Fields): Read<Pin> {
    const cid = String(unlinked(line.cid ?? line.path))
    if (line.type === 'unpin') return { at, cid, why: 'an unpin cannot be imported: use `pin rm`, or POST /bulk' }
    if (meta && line.metadata) return { at, cid, why: 'it has both meta and metadata: keep one' }
    const object = meta ? { ...line, metadata: textValues(meta) } : line
    for (const key of OPTIONS) if (key in object) this.#layout.columns.add(key)
    try {
      return { at, value: toPin(object) }
    } catch (err) {
      return { at, cid, why: errorText(err) }
    }
  }

  *#exported(at: string, object: Fields): Generator<Read<Pin>> {
    for (const key of OPTIONS) if (key in object) this.#layout.columns.add(key)
    try {
      yield { at, value: toPin(object) }
    } catch (err) {
      const cid = String(unlinked(object.cid))
      const unknown = Object.keys(object).filter((key) => !KNOWN_KEYS.has(key))
      if (unknown.length === 0) return yield { at, cid, why: errorText(err) }
      this.#layout.ignore(unknown)
      yield* this.#exported(at, Object.fromEntries(Object.entries(object).filter(([key]) => !unknown.includes(key))))
      const text = JSON.stringify(unknown.map((key) => object[key]))
      yield* passedOver(at, text, [cid], `not pinned, because it is in an unknown key (${unknown.join(', ')})`)
    }
  }
}
