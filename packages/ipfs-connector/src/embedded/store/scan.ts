import { cidOfKey, isDataOf } from '@cluster/connector-kit'
import type { ScanOptions } from '@cluster/interface'
import { type BlockStore, isSamePlace } from './block-store.ts'
import { recordsOf } from './compaction.ts'
import { type Extent, endOf, MAX_HEADER_BYTES, type PackRecord, recordAt, startOf } from './pack-format.ts'

/** Verifying this many bytes of tiny blocks occupies the event loop for about 10 ms. */
const WINDOW_BYTES = 128 * 1024

/** A record, with its data if that has been read already. */
type Scanned = PackRecord & { readonly data?: Buffer }

/**
 * Verifies all blocks in the order of the packs. A position is a pack and an offset. Returns false if the packs and
 * the index do not account for all blocks, as during a migration or after damage to the index.
 *
 * Invariant: a block only ever moves to the end of the last pack, so none gets behind the position. A round ends where
 * the packs ended when it began, so that uploads cannot prolong it. Another follows if a block has moved beyond that.
 */
export async function scanPacks(store: BlockStore, options: ScanOptions): Promise<boolean> {
  const { index, turns } = store
  const { damages } = index
  const isAccounted = () => !index.hasLegacy && index.reindexFrom === undefined && index.damages === damages
  let [atPack = 0, atOffset = 0] = options.from
  for (let hasMoved = true; hasMoved;) {
    hasMoved = false
    const lengths = await turns.run(() => store.syncPack().then(() => new Map(index.lengths)))
    const isBeyond = ({ pack, offset }: Extent) => offset > (lengths.get(pack) ?? 0)
    for (const [pack, length] of [...lengths].filter(([pack]) => pack >= atPack).sort(([a], [b]) => a - b)) {
      if (!isAccounted()) return false
      for await (const records of recordsFrom(store, pack, pack === atPack ? atOffset : 0, length)) {
        const elsewhere = await verifyAll(store, records, options)
        hasMoved ||= elsewhere.some(isBeyond)
      }
      hasMoved ||= (index.lengths.get(pack) ?? 0) < length
      atPack = pack
      atOffset = length
    }
  }
  return isAccounted()
}

/** Verifies the records that the index refers to. Returns the places of the blocks that have left the others. */
async function verifyAll(store: BlockStore, records: readonly Scanned[], options: ScanOptions): Promise<Extent[]> {
  options.signal?.throwIfAborted()
  const locations = await store.locate(records.map(({ key }) => key))
  const elsewhere: Extent[] = []
  let bytes = 0
  for (const [i, record] of records.entries()) {
    const location = locations[i]
    if (location !== undefined && isSamePlace(location, record)) await verify(store, record, options)
    else if (location !== undefined) elsewhere.push(location)
    bytes += record.length
  }
  const last = records.at(-1)
  if (last !== undefined) await options.onRead(bytes, [last.pack, endOf(last)])
  return elsewhere
}

async function verify(store: BlockStore, { key, data }: Scanned, { onIntact, onBad }: ScanOptions): Promise<void> {
  const cid = cidOfKey(key)
  if (data !== undefined && isDataOf(cid, data)) store.trust(key)
  // Unlike the pack, `get` tells a corrupt block from one that has just been moved, and reports it.
  else if ((await store.get(key, 'hash')) === undefined) {
    if ((await store.locate([key]))[0] !== undefined) onBad(cid.toString())
    return
  }
  onIntact?.(cid.toString())
}

/** Yields the records in a part of a pack, a window at a time. Each byte is read once, unless the pack is damaged. */
async function* recordsFrom(store: BlockStore, pack: number, from: number, to: number): AsyncGenerator<Scanned[]> {
  let ahead = Buffer.alloc(0)
  let at = from
  let next: PackRecord | undefined
  while (at < to && (next !== undefined || ahead.length < MAX_HEADER_BYTES)) {
    const offset = at + ahead.length
    const length = Math.min(Math.max(WINDOW_BYTES, next ? endOf(next) + MAX_HEADER_BYTES - offset : 0), to - offset)
    const more = await store.packs.read({ pack, offset, length })
    if (more.length === 0) break
    ahead = Buffer.concat([ahead, more])
    const records: Scanned[] = []
    for (next = recordAt(ahead, pack, at); next && endOf(next) - at <= ahead.length; next = recordAt(ahead, pack, at)) {
      records.push({ ...next, data: ahead.subarray(next.offset - at, endOf(next) - at) })
      ahead = ahead.subarray(endOf(next) - at)
      at = endOf(next)
    }
    if (records.length > 0) yield records
  }
  if (at >= to) return
  for (const record of await recordsOf(store, pack)) if (startOf(record) >= at && endOf(record) <= to) yield [record]
}
