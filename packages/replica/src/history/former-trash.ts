/**
 * Release 1.2.0 kept unpinned roots in a store of their own, the trash, for one grace period of the peer's running time.
 * That period began only when the one in the history had ended.
 */

import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { DataFolder } from '@cluster/interface'
import type { Level } from '@cluster/pinset'
import * as z from 'zod'
import { History, type HistoryDeps } from './history.ts'
import { levelHistoryStores, plansIn } from './stores.ts'

/** Sorts before every CID. */
const META_KEY = Buffer.from('!')
const CHUNK = 500

/** `now` is the running time, in which the roots are dated too. */
const Meta = z.object({
  now: z.number(),
  /** Any block may have been unpinned until this time, without an entry. */
  unknownAt: z.number().optional(),
})

type Deps = Omit<HistoryDeps, 'stores'>

/** Moves the trash into the history, if there is one. Repeating it after a crash only lengthens the periods. */
export async function migrateTrash(data: Pick<DataFolder, 'path' | 'historyPath'>, deps: Deps): Promise<void> {
  const folder = join(data.path, 'trash')
  if (!existsSync(folder)) return
  const destroy = () => rm(folder, { recursive: true, force: true })
  // Opening the history deletes this marker. Without it, another release may have unpinned without updating the trash.
  if (!existsSync(join(plansIn(data.historyPath), 'trash-is-complete'))) await destroy()
  const history = await History.open({ ...deps, stores: levelHistoryStores(data.historyPath) })
  try {
    // A corrupt trash opens empty, like an incomplete one, and `AutoGc` then spares all blocks for one period.
    await using trash = await levelHistoryStores(folder).open(() => {})
    await copyDeadlines(trash, history, deps)
  } finally {
    await history.close()
  }
  await destroy()
}

/** Gives each root a deadline that is no earlier than release 1.2.0 would have deleted it. */
async function copyDeadlines(level: Level, history: History, { settings, clock }: Deps): Promise<void> {
  const { gracePeriodMs } = settings
  const now = Math.round(clock.now())
  const meta = metaOf(await level.get(META_KEY))
  if (history.autoGc === undefined || meta !== undefined)
    await lengthenPinned(history, (until) => Math.max(until, now) + gracePeriodMs)
  if (meta === undefined) return
  // A crash leaves the trash incomplete, so every block is spared until all roots are copied.
  history.autoGc = { notBefore: now + gracePeriodMs, dueAt: now + gracePeriodMs }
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
