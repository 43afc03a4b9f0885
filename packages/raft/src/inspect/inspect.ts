import { join } from 'node:path'
import { errorText } from '@cluster/interface'
import type { Configuration, Entry, HardState, SnapshotMeta } from '../core/types.ts'
import { EntryType } from '../core/types.ts'
import { ByteReader } from '../storage/bytes.ts'
import type { FileSystem } from '../storage/file-system.ts'
import { LogImage } from '../storage/log-image.ts'
import { type LogRecord, readRecord } from '../storage/record.ts'
import { gapBefore, scanSegment, segmentName, sequenceOf } from '../storage/segment.ts'
import { openSnapshot } from '../storage/snapshot-files.ts'

export interface Inspection {
  readonly text: string
  /** Whether this line reports corruption that would keep the storage from opening. */
  readonly isDamage: boolean
  readonly error?: unknown
}

const info = (text: string): Inspection => ({ text, isDamage: false })
const damage = (error: unknown): Inspection => ({ text: `  DAMAGED: ${errorText(error)}`, isDamage: true, error })

/**
 * Describes the contents of a `FileStorage` directory, line by line. Read-only: a torn write is reported, not removed.
 */
export async function* inspect(fs: FileSystem, folder: string): AsyncGenerator<Inspection> {
  const image = new LogImage()
  const hasFile = yield* inspectLog(fs, join(folder, 'wal'), image)
  const snapshots: SnapshotMeta[] = []
  yield* inspectSnapshots(fs, join(folder, 'snapshots'), snapshots)
  snapshots.sort((a, b) => a.index - b.index)
  const { hardState, entries } = image
  yield info(`summary: ${hardStateText(hardState)}, ${rangeText(entries)}, ${newestText(snapshots.at(-1))}`)
  const gap = image.gapTo(snapshots.at(-1), hasFile)
  if (gap) yield damage(new Error(gap))
}

/** Returns whether the log has any segment file. */
export async function* inspectLog(
  fs: FileSystem,
  folder: string,
  image: LogImage,
): AsyncGenerator<Inspection, boolean> {
  const sequences = (await fs.list(folder)).map(sequenceOf).filter((sequence) => sequence !== undefined)
  let firstFrame: number | undefined
  for (const [i, sequence] of sequences.entries()) {
    const name = segmentName(sequence)
    yield info(`segment ${name}`)
    const gap = gapBefore(folder, sequences, i)
    if (gap) yield damage(gap)
    const lines: Inspection[] = []
    const isLast = i === sequences.length - 1
    try {
      firstFrame = await inspectSegment(fs, join(folder, name), { sequence, isLast, firstFrame, image, lines })
      yield* lines
    } catch (err) {
      yield* lines
      yield damage(err)
      firstFrame = undefined
    }
  }
  return sequences.length > 0
}

interface SegmentContext {
  readonly sequence: number
  readonly isLast: boolean
  readonly firstFrame: number | undefined
  readonly image: LogImage
  readonly lines: Inspection[]
}

/** Returns the expected number of the next frame. */
async function inspectSegment(fs: FileSystem, path: string, context: SegmentContext) {
  const { sequence, isLast, firstFrame, image, lines } = context
  const file = await fs.open(path, 'read')
  let next = firstFrame
  try {
    const onFrame = (number: number, payload: Buffer, offset: number) => {
      const reader = new ByteReader(payload)
      while (!reader.done) {
        const record = readRecord(reader)
        lines.push(info(`  byte ${offset}, frame ${number}: ${recordText(record)}`))
        image.apply(record)
      }
      next = number + 1
    }
    const scan = await scanSegment(file, { path, sequence, isLast, firstFrame, onFrame })
    lines.push(info(`  written by ${scan.header.nodeId}, ${scan.frames} frames up to byte ${scan.end}`))
    if (scan.tornEnd !== undefined) {
      lines.push(info(`  torn write up to byte ${scan.tornEnd}: it will be discarded at the next start`))
    }
    return next
  } finally {
    await file.close()
  }
}

async function* inspectSnapshots(fs: FileSystem, folder: string, found: SnapshotMeta[]): AsyncGenerator<Inspection> {
  for (const name of await fs.list(folder)) {
    yield info(`snapshot ${name}`)
    if (!name.endsWith('.snapshot')) {
      yield info('  this snapshot is incomplete and will be deleted when the node next starts')
      continue
    }
    try {
      const source = await openSnapshot(fs, join(folder, name))
      const { index, term, configuration, configurationIndex } = source.meta
      yield info(`  index ${index}, term ${term}, ${source.size} bytes`)
      yield info(`  peerset of entry ${configurationIndex}: ${configurationText(configuration)}`)
      found.push(source.meta)
      try {
        for await (const _ of source.read());
      } finally {
        await source.close()
      }
    } catch (err) {
      yield damage(err)
    }
  }
}

const TYPE_NAMES = new Map<number, string>(Object.entries(EntryType).map(([name, type]) => [type, name]))

function recordText(record: LogRecord): string {
  switch (record.type) {
    case 'hard-state':
      return hardStateText(record.hardState)
    case 'truncate':
      return `truncate from entry ${record.from}`
    case 'reset':
      return `reset the log to after entry ${record.index} of term ${record.term}`
    case 'entry':
      return entryText(record.entry)
  }
}

function entryText({ index, term, type, data, configuration }: Entry): string {
  const content = configuration ? configurationText(configuration) : `${data.length} bytes`
  return `entry ${index}, term ${term}, ${TYPE_NAMES.get(type) ?? type}, ${content}`
}

const configurationText = ({ servers }: Configuration): string =>
  servers.map(({ id, suffrage }) => `${id} (${suffrage})`).join(', ') || 'none'

function hardStateText({ term, vote, group, since }: HardState): string {
  const parts = [`term ${term}`, vote === undefined ? 'no vote' : `vote for ${vote}`]
  if (group !== undefined) parts.push(group === '' ? 'no group ID yet' : `group ${group}`)
  if (since !== undefined) parts.push(`readmitted, cannot vote before entry ${since}`)
  return parts.join(', ')
}

function rangeText(entries: readonly Entry[]): string {
  const [first, last] = [entries[0], entries.at(-1)]
  return first && last ? `entries ${first.index} to ${last.index}` : 'no entries'
}

const newestText = (snapshot: SnapshotMeta | undefined): string =>
  snapshot ? `newest snapshot at entry ${snapshot.index}` : 'no snapshot'
