import type { AddSource, FileMetadata, PartialAddOptions } from '@cluster/interface'

/** Text is encoded as UTF-8. */
type Chunk = string | ArrayBuffer | ArrayBufferView

/** The content of one file. Node's streams are async iterables. */
export type AddContent = Chunk | Blob | ReadableStream<Chunk> | AsyncIterable<Chunk> | Iterable<Chunk>

interface EntryMetadata {
  readonly mode?: FileMetadata['mode']
  readonly mtime?: FileMetadata['mtime'] | Date
}

/** A file, directory or symlink. `{ path }` alone is a directory among other entries. A file without a path is unnamed, except a `File`. */
export type AddEntry =
  | AddSource
  | ({ readonly type?: 'file'; readonly path?: string; readonly content: AddContent } & EntryMetadata)
  | ({ readonly path: string; readonly content?: never } & EntryMetadata)
  | Chunk
  | Blob

/** What `add` uploads. Each item of an iterable is an entry of its own; only an array may have bare chunks as items. */
export type AddInput = AddEntry | ReadableStream<AddEntry> | AsyncIterable<AddEntry> | Iterable<AddEntry>

type Items = AsyncIterable<unknown> | Iterable<unknown>
type Fields = Readonly<Record<PropertyKey, unknown>>

// `instanceof` would fail for values from another frame or from a polyfill, so these test tags and methods.
const tagOf = (value: unknown): string => Object.prototype.toString.call(value).slice('[object '.length, -1)
const isObject = (value: unknown): value is Fields => typeof value === 'object' && value !== null
const hasMethod = (value: unknown, name: PropertyKey): boolean => isObject(value) && typeof value[name] === 'function'
const isArrayBuffer = (value: unknown): value is ArrayBuffer => tagOf(value) === 'ArrayBuffer'
const isChunk = (value: unknown): value is Chunk =>
  typeof value === 'string' || ArrayBuffer.isView(value) || isArrayBuffer(value)
const isBlob = (value: unknown): value is Blob & Partial<Record<'name' | 'webkitRelativePath', string>> =>
  ['Blob', 'File'].includes(tagOf(value))
const isWebStream = (value: unknown): value is ReadableStream<unknown> => hasMethod(value, 'getReader')
const isIterable = (value: unknown): value is Items =>
  hasMethod(value, Symbol.asyncIterator) || hasMethod(value, Symbol.iterator)

const invalid = (what: string, fix: string) => new TypeError(`cannot add ${what}: ${fix}`)
const typeText = (value: unknown): string => (value == null ? String(value) : `a value of type ${tagOf(value)}`)

/** Not every browser can iterate over a ReadableStream. */
async function* readAll(stream: ReadableStream<unknown>): AsyncIterable<unknown> {
  const reader = stream.getReader()
  try {
    for (let next = await reader.read(); !next.done; next = await reader.read()) yield next.value
  } finally {
    // The stream's own error, if it has one, is already being thrown.
    await reader.cancel().catch(() => undefined)
  }
}

/** A generator that is read again is just empty, so a retry would succeed with an empty file. */
const startedGenerators = new WeakSet<object>()

function itemsOf(value: unknown): Items | undefined {
  if (isObject(value) && ['Generator', 'AsyncGenerator'].includes(tagOf(value))) {
    if (startedGenerators.has(value)) throw invalid('a generator that has already been read', 'create a new one')
    startedGenerators.add(value)
  }
  if (isWebStream(value)) return readAll(value)
  return isIterable(value) && !isChunk(value) ? value : undefined
}

async function* bytesOf(chunks: Items, name: string): AsyncIterable<Uint8Array> {
  for await (const chunk of chunks) {
    if (typeof chunk === 'string') yield new TextEncoder().encode(chunk)
    else if (ArrayBuffer.isView(chunk)) yield new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.byteLength)
    else if (isArrayBuffer(chunk)) yield new Uint8Array(chunk)
    else throw invalid(name, `its content yields ${typeText(chunk)}. Yield bytes or strings`)
  }
}

function fileOf(given: string | undefined, content: unknown): AddSource {
  const path = given ?? ((isBlob(content) && (content.webkitRelativePath || content.name)) || '')
  const name = path === '' ? 'an unnamed file' : JSON.stringify(path)
  const chunks = isChunk(content) ? [content] : itemsOf(isBlob(content) ? content.stream() : content)
  if (chunks === undefined)
    throw invalid(
      name,
      `its content is ${typeText(content)}. Pass a string, bytes, a Blob, a stream or an iterable of bytes; for a directory, omit the key`,
    )
  if (isObject(content) && content.readableEnded === true)
    throw invalid(name, 'its stream has already been read. Open a new one')
  return { type: 'file', path, content: bytesOf(chunks, name) }
}

/** Without a `type`, the keys decide what an entry is, so a misspelt one must not pass. */
function rejectUnknownKeys(entry: Fields, name: string, options: PartialAddOptions): void {
  for (const [key, value] of Object.entries(entry)) {
    if (['type', 'path', 'content'].includes(key)) continue
    if (key !== 'mode' && key !== 'mtime') throw invalid(name, `unknown key "${key}". Pass { path, content }`)
    const option = key === 'mode' ? 'preserveMode' : 'preserveMtime'
    if (value !== undefined && !options[option])
      throw invalid(name, `the cluster does not store "${key}" by default. Set ${option}, or omit it`)
  }
}

const isDate = (value: unknown): value is Date => tagOf(value) === 'Date'
const isWhole = (value: unknown, from: number, below: number): value is number =>
  typeof value === 'number' && Number.isInteger(value) && value >= from && value < below

function timeOf(mtime: unknown, name: string): FileMetadata['mtime'] {
  if (isDate(mtime))
    return timeOf({ secs: Math.floor(mtime.getTime() / 1000), nsecs: mtime.getUTCMilliseconds() * 1e6 }, name)
  const fields: Fields = isObject(mtime) ? mtime : {}
  const { secs, nsecs = 0 } = fields
  if (isWhole(secs, 1 - 1e15, 1e15) && isWhole(nsecs, 0, 1e9)) return { secs, nsecs }
  throw invalid(name, 'its mtime is not a time. Pass a Date, or whole numbers as { secs, nsecs }')
}

function modeOf(mode: unknown, name: string): number {
  if (isWhole(mode, 0, 2 ** 32)) return mode & 0o7777
  throw invalid(name, `its mode is ${typeof mode === 'number' ? mode : typeText(mode)}. Pass a number such as 0o644`)
}

/** Copies the metadata that `options` asks for from an entry to its source. */
function copyMetadata({ mode, mtime }: Fields, source: AddSource, options: PartialAddOptions): void {
  if (options.preserveMode && mode !== undefined) source.mode = modeOf(mode, JSON.stringify(source.path))
  if (options.preserveMtime && mtime !== undefined) source.mtime = timeOf(mtime, JSON.stringify(source.path))
}

const reuseOf = ({ stored, onImported, buckets }: Fields): object => ({
  ...(isObject(stored) && { stored }),
  ...(typeof onImported === 'function' && { onImported }),
  ...(ArrayBuffer.isView(buckets) && { buckets }),
})

function sourceOf(entry: unknown, options: PartialAddOptions): AddSource {
  if (isChunk(entry) || isBlob(entry)) return fileOf(undefined, entry)
  if (!isObject(entry) || tagOf(entry) !== 'Object' || isIterable(entry))
    throw invalid(typeText(entry), 'pass { path, content }, a string, bytes, a Blob or a File, or an iterable of those')
  const { type, path, content, target } = entry
  if (path !== undefined && typeof path !== 'string') throw invalid(`a path that is ${typeText(path)}`, 'pass a string')
  const name = path ? JSON.stringify(path) : 'an entry without a path'
  if (type === undefined) rejectUnknownKeys(entry, name, options)
  if (type === 'file') return { ...reuseOf(entry), ...fileOf(path, content) }
  if (type === undefined && 'content' in entry) return fileOf(path, content)
  if (type === undefined && path) return { type: 'directory', path }
  if (path !== undefined) {
    if (type === 'directory') return { ...reuseOf(entry), type, path }
    if (type === 'symlink' && typeof target === 'string') return { type, path, target }
  }
  throw invalid(name, "pass { path, content }, { path } for a directory, or { type: 'symlink', path, target }")
}

const namesOf = (path: string): readonly string[] => path.split('/').filter((part) => part !== '' && part !== '.')

/** Refuses a pin that only has entries of the form `{ path }`: their caller expects them to be read from the disk. */
class BarePaths {
  #root: string | undefined
  /** The first path of the current root, while all of its entries are bare. */
  #bare: string | undefined

  see(root: string, path: string, isBare: boolean): void {
    if (root !== this.#root) {
      this.endRoot()
      this.#root = root
      this.#bare = path
    }
    if (!isBare) this.#bare = undefined
  }

  endRoot(): void {
    if (this.#bare !== undefined)
      throw invalid(
        JSON.stringify(this.#bare),
        "{ path } reads nothing from the disk, and would pin an empty directory. For a file or a folder on the disk, use the client's upload(path). For an empty directory, pass { type: 'directory', path }",
      )
  }
}

/**
 * Returns a function that throws if a top-level directory continues after another entry. The peer has finished that
 * directory by then, and would pin two parts of it.
 */
function splitDirectoryGuard(): (source: AddSource) => void {
  const directories = new Set<string>()
  let previous: string | undefined
  return ({ type, path }) => {
    const [top = '', below] = namesOf(path)
    if (type === 'directory' || below !== undefined) {
      if (top !== previous && directories.has(top))
        throw invalid(JSON.stringify(path), `it is apart from the other entries of "${top}". Sort by path, or set wrap`)
      directories.add(top)
    }
    previous = top
  }
}

/** Normalizes the input of `add` while it is uploaded. Throws TypeError at the first invalid entry or chunk. */
export async function* addSourcesOf(input: AddInput, options: PartialAddOptions = {}): AsyncIterable<AddSource> {
  const { wrap, format } = options
  const byteStream = () => invalid('a bare stream of bytes', 'pass { path, content: stream }')
  if (isObject(input) && 'readableObjectMode' in input && !input.readableObjectMode) throw byteStream()
  const items = itemsOf(input)
  const isStream = items !== undefined && !Array.isArray(input)
  const guard = splitDirectoryGuard()
  const barePaths = new BarePaths()
  // A peer reads only the first CAR file of an upload.
  const entriesMax = format === 'car' ? 1 : Number.POSITIVE_INFINITY
  const severalCars = () => invalid('several CAR files at once', 'add each in a call of its own')
  if (Array.isArray(input) && input.length > entriesMax) throw severalCars()
  let count = 0
  for await (const entry of items ?? [input]) {
    if (++count > entriesMax) throw severalCars()
    // Each chunk would become a file of its own.
    if (isStream && isChunk(entry)) throw byteStream()
    const source = sourceOf(entry, options)
    if (isObject(entry)) copyMetadata(entry, source, options)
    // Entries with a `type` may repeat a name on purpose, to pin two directories of one name.
    if (!wrap && !(isObject(entry) && entry.type === source.type)) guard(source)
    const isBare = source.type === 'directory' && isObject(entry) && entry.type === undefined
    barePaths.see(wrap ? '' : (namesOf(source.path)[0] ?? ''), source.path, isBare)
    yield source
  }
  barePaths.endRoot()
}
