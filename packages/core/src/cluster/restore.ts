import {
  type AbortOptions,
  type ChangeOptions,
  errorText,
  type Pin,
  type RestoredPin,
  type RestoreOptions,
} from '@cluster/interface'
import { isPart, needsOf, withNeeds } from '../part-needs.ts'
import { backupText, pinsOfBackup } from '../state/backup-text.ts'
import { decodePinRecord } from '../state/pin-record.ts'
import { type Difference, differencesOf } from '../state/pinset-difference.ts'
import type { PinsetView } from '../state/pinset-view.ts'
import { tellRestore } from './log-lines.ts'
import type { ClusterParts } from './parts.ts'
import { catchUp, planPin, refuseFollower } from './pin.ts'
import { isPast } from './time.ts'
import { unpinCid } from './unpin.ts'

/** Removals that run concurrently. */
const BATCH_SIZE = 64

/** The text of a backup of everything that was acknowledged before the call. */
export async function* backupOf(parts: ClusterParts, options: AbortOptions = {}): AsyncGenerator<string> {
  await catchUp(parts, options)
  const time = new Date(parts.clock.now()).toISOString()
  yield* backupText(await parts.view(options), { cluster: parts.peerStatus().cluster ?? null, time }, options)
}

/**
 * Restores the pinset from a backup, and reports each difference. It may be repeated, also after it was interrupted.
 * Pins keep their time, and the peers that hold them, as far as these are members.
 *
 * Removals come last: by then the checksum has proved the backup complete, and restored roots protect their shards.
 */
export async function* restorePins(
  parts: ClusterParts,
  backup: AsyncIterable<Uint8Array>,
  { isDryRun = false, removesOthers = false, ...options }: RestoreOptions & ChangeOptions = {},
): AsyncGenerator<readonly RestoredPin[]> {
  refuseFollower(parts)
  await catchUp(parts, options)
  const view = await parts.view(options)
  const counts = { add: 0, change: 0, remove: 0, keep: 0, failed: 0 }
  const apply = async (steps: readonly Step[]): Promise<readonly RestoredPin[]> => {
    const done = await Promise.all(
      steps.map(async ({ told, run }) => ({ ...told, error: isDryRun ? '' : await failureOf(run, options) })),
    )
    for (const { change, error } of done) counts[error === '' ? change : 'failed']++
    return done
  }
  const removals: Step[] = []
  try {
    for await (const differences of differencesOf(pinsOf(view, options), pinsOfBackup(backup, 'the backup'))) {
      const steps = differences.flatMap((difference) => stepOf(parts, difference, removesOthers))
      removals.push(...steps.filter(({ told }) => told.change === 'remove'))
      yield await apply(steps.filter(({ told }) => told.change !== 'remove'))
    }
    for (let at = 0; at < removals.length; at += BATCH_SIZE) yield await apply(removals.slice(at, at + BATCH_SIZE))
  } finally {
    await view.close()
    if (!isDryRun) tellRestore(parts, counts, options)
  }
}

async function* pinsOf(view: PinsetView, options: AbortOptions): AsyncGenerator<readonly Pin[]> {
  for await (const records of view.records(options)) yield records.map((record) => decodePinRecord(record))
}

async function failureOf(run: (options: ChangeOptions) => Promise<unknown>, options: ChangeOptions): Promise<string> {
  try {
    await run(options)
    return ''
  } catch (err) {
    options.signal?.throwIfAborted()
    return errorText(err)
  }
}

interface Step {
  readonly told: Omit<RestoredPin, 'error'>
  run(options: ChangeOptions): Promise<unknown>
}

function stepOf(parts: ClusterParts, { stored, wanted, keys }: Difference, removesOthers: boolean): readonly Step[] {
  if (wanted !== undefined) {
    if (isPast(wanted.expireAt, parts.clock)) return []
    // This part belongs to an add that was still running during the backup. No root needs it.
    if (isPart(wanted) && !needsOf(wanted).isRooted) return []
    const { cid, name } = wanted
    const told = { cid, name, change: stored === undefined ? 'add' : 'change', what: keys.join(', ') } as const
    return [{ told, run: (options) => write(parts, wanted, stored, options) }]
  }
  // The parts of sharded content go with its root.
  if (stored === undefined || isPart(stored)) return []
  const { cid, name } = stored
  if (!removesOthers) return [{ told: { cid, name, change: 'keep', what: '' }, run: async () => {} }]
  return [{ told: { cid, name, change: 'remove', what: '' }, run: (options) => unpinCid(parts, cid, options) }]
}

async function write(parts: ClusterParts, wanted: Pin, stored: Pin | undefined, options: AbortOptions): Promise<void> {
  // Without allocations, those of the stored pin count. `pinUpdate` would take the options of another pin.
  const request = { ...wanted, pinUpdate: undefined, allocations: stored === undefined ? wanted.allocations : [] }
  const { pin, gained } = await planPin(parts, request, options)
  parts.inFlight.add(gained)
  const { pinUpdate, timestamp } = wanted
  const restored = { ...pin, pinUpdate, timestamp }
  await parts.consensus.logPin(
    isPart(pin) ? withNeeds(restored, stored, { isRooted: true, adds: [] }) : restored,
    options,
  )
}
