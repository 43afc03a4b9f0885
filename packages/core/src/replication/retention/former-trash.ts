/**
 * Release 1.2.0 kept unpinned roots in a store of their own, the trash, for one grace period of the peer's running time.
 * That period began only when the one in the history had ended.
 */

import type { Clock } from '@cluster/interface'
import type { Level } from '@cluster/pinset'
import * as z from 'zod'
import type { History } from '../../storage/history/history.ts'

/** Sorts before every CID. */
const META_KEY = Buffer.from('!')
const CHUNK = 500

/** `now` is the running time, in which the roots are dated too. */
const Meta = z.object({
  now: z.number(),
  /** Any block may have been unpinned until this time, without an entry. */
  unknownAt: z.number().optional(),
})

export interface TrashStore {
  /** Undefined if there is none. One that is corrupt or incomplete is opened empty. Throws DISK_FAILED. */
  open(onLoss: (why: string) => void): Promise<Level | undefined>
  destroy(): Promise<void>
}

interface Deps {
  readonly history: History
  readonly trash: TrashStore | undefined
  /** Whether the history was last written without `auto_gc`, or by an earlier release. */
  readonly isNew: boolean
  readonly gracePeriodMs: number
  readonly clock: Pick<Clock, 'now'>
}

/**
 * Gives each root a deadline that is no earlier than release 1.2.0 would have deleted it. Returns whether there was an
 * intact trash. Repeating it after a crash only lengthens the periods.
 */
export async function migrateTrash({ history, trash, isNew, gracePeriodMs, clock }: Deps): Promise<boolean> {
  const now = Math.round(clock.now())
  await using level = await trash?.open(() => {})
  if (level === undefined) return false
  const meta = metaOf(await level.get(META_KEY))
  if (isNew || meta !== undefined) await lengthenPinned(history, (until) => Math.max(until, now) + gracePeriodMs)
  if (meta === undefined) return false
  // A root whose time is unreadable gets a whole period.
  const deadlineOf = (at: number) => now + gracePeriodMs - (Math.max(Math.floor(meta.now - at), 0) || 0)
  await using iterator = level.iterator({ gt: META_KEY })
  for (let chunk = await iterator.nextv(CHUNK); chunk.length > 0; chunk = await iterator.nextv(CHUNK)) {
    for (const [cid, at] of chunk) history.grace.spare(textOf(cid), deadlineOf(Number(textOf(at))))
    await history.flush()
  }
  const notBefore = meta.unknownAt === undefined ? undefined : deadlineOf(meta.unknownAt)
  // The collection also frees what failed uploads have left.
  history.autoGc = { notBefore, dueAt: now + gracePeriodMs }
  return true
}

async function lengthenPinned(history: History, later: (until: number) => number): Promise<void> {
  const { gracePeriods } = history
  await history.flush()
  for await (const chunk of gracePeriods.listPinned()) {
    for (const [cid] of chunk) {
      const period = gracePeriods.getPinned(cid)
      if (period !== undefined && period.until > 0) gracePeriods.set(cid, { ...period, until: later(period.until) })
    }
    await history.flush()
  }
}

const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString()

/** Returns undefined if the record is missing or malformed. */
function metaOf(record: Uint8Array | undefined): z.infer<typeof Meta> | undefined {
  try {
    return record && Meta.parse(JSON.parse(textOf(record)))
  } catch {
    return undefined
  }
}
