import { setTimeout as sleep } from 'node:timers/promises'
import type { SeededRandom } from '@cluster/testkit'
import { damageOf, storedBlocks } from '../src/stored-blocks.ts'
import { assertRunning, restartAll } from './faults.ts'
import type { Fault, Soak } from './model.ts'
import { Removal, WAYS } from './removals.ts'
import { GRACE_MS, type Site } from './site.ts'
import { discard } from './versions.ts'

const REMOVAL_PAUSE_MS = 500
const POLL_MS = 1_000
/** The removals go on until each node has collected, but for no longer than this. */
const REMOVALS_MS = 60_000
/** A peer rests ten times as long as its last collection took, which on a busy machine can be half a minute. */
const LATE_MS = 360_000
const UNDO_CHANCE = 0.3

/**
 * Checks that embedded nodes keep removed content until its deadline, and then delete it by themselves. Content is
 * removed in a steady stream, so that the collections for the first removals run within the periods of later ones.
 * No explicit collection may run meanwhile. The `killed` peer crashes once, with removals in their period.
 */
export async function checkDeadlines(soak: Soak, random: SeededRandom, killed?: Site): Promise<readonly Fault[]> {
  const holders = soak.sites.filter(({ kubo }) => kubo === undefined)
  if (holders.length === 0) return []
  const phase = new Phase(random)
  const watches: Promise<void>[] = []
  const removeUntil = async (ms: number, isEnough: () => boolean, spared?: Site) => {
    const end = performance.now() + ms
    for (let n = 0; performance.now() < end && !isEnough() && phase.faults.length === 0; n++) {
      const holder = holders[n % holders.length] ?? random.pick(holders)
      const way = WAYS[Math.floor(n / holders.length) % WAYS.length] ?? random.pick(WAYS)
      const removal = await Removal.create(soak, random, holder, way)
      soak.count(`deadline of ${way}`, removal !== undefined)
      if (removal !== undefined) watches.push(phase.watch(removal, { mustGo: holder !== spared }))
      await sleep(REMOVAL_PAUSE_MS)
    }
  }
  if (killed !== undefined) {
    // The crash may leave the lease of an upload, which keeps the content for longer.
    await removeUntil(GRACE_MS / 2, () => false, killed)
    await restartAll([killed])
  }
  await removeUntil(REMOVALS_MS, () => holders.every((holder) => phase.collectors.has(holder)))
  await Promise.all(watches)
  assertRunning(soak.sites)
  if (watches.length === 0) throw new Error(`no content could be added and removed within ${REMOVALS_MS / 1000} s`)
  if (phase.faults.length === 0) await phase.checkRestored()
  if (phase.faults.length === 0) soak.log(phase.summary)
  return phase.faults
}

class Phase {
  readonly faults: Fault[] = []
  /** The nodes that have deleted something. */
  readonly collectors = new Set<Site>()
  readonly #random: SeededRandom
  readonly #restored: Removal[] = []
  /** How long after its deadline each deletion was seen. */
  readonly #delays: number[] = []

  constructor(random: SeededRandom) {
    this.#random = random
  }

  get summary(): string {
    const latest = (Math.max(0, ...this.#delays) / 1000).toFixed(0)
    return `${this.#restored.length} removals undone, and ${this.#delays.length} deleted at most ${latest} s after their deadline`
  }

  /** Asks the peers, since the bytes of a deleted block may stay in its pack. */
  async watch(removal: Removal, { mustGo }: { readonly mustGo: boolean }): Promise<void> {
    const { item, holder, deadline } = removal
    const random = this.#random
    // Some undos come just after the deadline, and race with the collection.
    const undoAt = random.chance(UNDO_CHANCE) ? deadline + random.int(-GRACE_MS / 2, GRACE_MS / 4) : Infinity
    while (this.faults.length === 0) {
      await sleep(Math.max(0, Math.min(POLL_MS, undoAt - Date.now())))
      const askedAt = Date.now()
      const isUndo = askedAt >= undoAt
      const verdict = await (isUndo ? removal.undo() : removal.probe())
      // Only the time of the answer proves that a deletion was early, and only that of the question that it is late.
      const delay = Date.now() - deadline
      if (verdict === 'gone' && delay < 0) return this.#fail(removal, `was deleted ${-delay} ms before its deadline`)
      if (isUndo) {
        if (item.isSolid) this.#restored.push(removal)
        if (verdict === 'gone') await discard(holder.peer, item)
        return
      }
      if (verdict === 'gone') {
        this.collectors.add(holder)
        this.#delays.push(delay)
        return
      }
      if (!mustGo && delay > 0) return
      if (askedAt > deadline + LATE_MS)
        return this.#fail(removal, `is ${verdict}, not gone, ${LATE_MS / 1000} s after its deadline`)
    }
  }

  /** The next full check repeats this, after a forced collection. */
  async checkRestored(): Promise<void> {
    for (const [holder, removals] of Map.groupBy(this.#restored, (removal) => removal.holder)) {
      const blocks = await storedBlocks(holder)
      for (const removal of removals) {
        const damage = damageOf(blocks, removal.item.cid ?? '')
        if (damage !== undefined) this.#fail(removal, `was restored by undo, but ${damage}`)
      }
    }
  }

  #fail({ item, holder }: Removal, why: string): void {
    this.faults.push({ cid: item.cid ?? '', why: `${why} on ${holder.name}`, item })
  }
}
