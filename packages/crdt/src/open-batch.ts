import { fromJson, type Level, scan, toJson } from './level.ts'
import type { Delta, NodeId } from './merge.ts'

/** Go cuts its batches at the same size. A single larger value gets a node of its own. */
export const DELTA_BYTES = 2 ** 20
/** An upper bound for the encoding of an entry, without its key, value and note. */
const ENTRY_BYTES = 80

/** What the local writes that are in no node yet do to one key. */
export interface Pending {
  /** The elements that lived when the key was deleted. */
  readonly removed: readonly NodeId[]
  readonly value: Uint8Array | undefined
  readonly note: string | undefined
  /** Set on a move, which is sealed at once, and so never stored in this form. */
  readonly origin?: NodeId | undefined
}

export const pendingKey = (key: string): string => `b${key}`

export const encodePending = ({ value, ...rest }: Pending): Uint8Array => toJson({ ...rest, value: value?.toBase64() })

export async function readPending(level: Level): Promise<Map<string, Pending>> {
  const batch = new Map<string, Pending>()
  for await (const found of scan(level, 'b'))
    for (const [key, bytes] of found) {
      const { removed, note, value } = fromJson<Omit<Pending, 'value'> & { value?: string }>(bytes)
      batch.set(key, { removed, note, value: value === undefined ? undefined : Buffer.from(value, 'base64') })
    }
  return batch
}

const entryBytes = (key: string, note = ''): number => ENTRY_BYTES + Buffer.byteLength(key) + Buffer.byteLength(note)

export const bytesOfPending = (key: string, { removed, value, note }: Pending): number =>
  removed.length * entryBytes(key, note) + (value === undefined ? 0 : entryBytes(key, note) + value.length)

/** Cuts a batch into the contents of nodes. Each key has at most one element, since Go can misread a second one. */
export function* deltasOf(batch: Iterable<readonly [string, Pending]>): Generator<Omit<Delta, 'priority'>> {
  let elements: Delta['elements'][number][] = []
  let tombstones: Delta['tombstones'][number][] = []
  let bytes = 0
  function* makeRoom(size: number) {
    if (bytes > 0 && bytes + size > DELTA_BYTES) {
      yield { elements, tombstones }
      elements = []
      tombstones = []
      bytes = 0
    }
    bytes += size
  }
  for (const [key, { removed, value, note, origin }] of batch) {
    for (const id of removed) {
      yield* makeRoom(entryBytes(key, note))
      tombstones.push({ key, id, note })
    }
    if (value === undefined) continue
    yield* makeRoom(entryBytes(key, note) + value.length)
    elements.push({ key, value, note, origin })
  }
  if (bytes > 0) yield { elements, tombstones }
}
