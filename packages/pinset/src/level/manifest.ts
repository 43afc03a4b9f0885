import { Cursor } from './cursor.ts'
import { logRecords } from './log-file.ts'

/** The files that belong to a LevelDB. Any others are leftovers of unfinished writes. */
export interface LiveFiles {
  /** Table sizes by file number. */
  readonly tables: ReadonlyMap<number, number>
  /** The number of the oldest log file that LevelDB still needs; 0 if it needs none. */
  readonly log: number
}

/** Parses MANIFEST, which has one record per change (LevelDB's version_edit.cc). Throws if the file is corrupt. */
export const liveFiles = (manifest: Buffer): LiveFiles => {
  const tables = new Map<number, number>()
  let log = 0
  const records = logRecords(manifest)
  for (let next = records.next(); ; next = records.next()) {
    if (next.done) {
      if (!next.value) throw new Error('the file is truncated')
      return { tables, log }
    }
    const cursor = new Cursor(next.value)
    const text = () => cursor.take(cursor.varint())
    while (!cursor.isAtEnd) {
      const tag = cursor.varint()
      if (tag === Tag.comparator) text()
      else if (tag === Tag.log) log = cursor.varint()
      else if (tag === Tag.nextFile || tag === Tag.lastSequence || tag === Tag.previousLog) cursor.varint()
      else {
        cursor.varint() // the level
        if (tag === Tag.compactPointer) text()
        else if (tag === Tag.deletedTable) tables.delete(cursor.varint())
        else if (tag === Tag.newTable) {
          tables.set(cursor.varint(), cursor.varint())
          text()
          text()
        } else throw new Error(`unknown entry tag ${tag}`)
      }
    }
  }
}

const Tag = {
  comparator: 1,
  log: 2,
  nextFile: 3,
  lastSequence: 4,
  compactPointer: 5,
  deletedTable: 6,
  newTable: 7,
  previousLog: 9,
} as const
