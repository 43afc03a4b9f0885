import { errorText, type Pin, PinType, pinViews, type RestoredPin } from '@cluster/interface'
import { RestError } from '@cluster/rest-api/client'
import { short } from '../format.ts'
import { accountTexts } from './accounts/texts.ts'
import { lookUp } from './look-up.ts'
import { type Notice, notify } from './notices.tsx'
import { matchingPins, type PinFilter } from './pin-source.ts'
import { pinTexts } from './pin-texts.ts'
import { csvOf } from './pins-csv.ts'
import { saveFile } from './save-file.ts'
import { longRunningClient, server } from './server.ts'
import { texts } from './texts.ts'

const t = texts.pinActions
/** Maximum number of concurrent requests. */
const CONCURRENCY = 8
/** Maximum size of a selection, which the browser keeps in memory and sends as one request. */
const SELECTED_MAX = 100_000

/** Runs a request for each item. Returns the successful results and shows a notice about any failures. */
async function forEach<T, R>(items: readonly T[], run: (item: T) => Promise<R>): Promise<readonly R[]> {
  const done: R[] = []
  const failures: unknown[] = []
  const rest = items.values()
  const work = async () => {
    for (const item of rest) {
      try {
        done.push(await run(item))
      } catch (err) {
        failures.push(err)
      }
    }
  }
  await Promise.all(Array.from({ length: CONCURRENCY }, work))
  if (failures.length > 0) notify({ text: t.failed(failures.length, errorText(failures[0])), isError: true })
  return done
}

/**
 * Reads the results of a bulk request. Calls `onDone` for each step that succeeded, and shows a notice about any
 * failures.
 */
async function applySteps(steps: AsyncIterable<RestoredPin>, onDone: (step: RestoredPin) => void): Promise<void> {
  const errors: string[] = []
  for await (const step of steps) {
    if (step.error !== '') errors.push(step.error)
    else onDone(step)
  }
  if (errors[0] !== undefined) notify({ text: t.failed(errors.length, errors[0]), isError: true })
}

/** Undoes an operation and shows the result. `describe` gets the number of restored items. */
export async function undo(operation: string, describe: (count: number) => string): Promise<void> {
  let count = 0
  await applySteps(longRunningClient.undo(operation), ({ change }) => {
    if (change !== 'keep') count++
  })
  notify({ text: count === 0 ? t.nothingRestored : describe(count) })
}

/** Unlike History, a notice has no preview, so it refuses to overwrite a pin that was created since. */
async function undoIfAbsent(operation: string): Promise<void> {
  for await (const step of longRunningClient.undo(operation, { isDryRun: true }))
    if (step.change === 'change' && step.cid !== '' && (await lookUp({ cid: step.cid })).existing !== undefined)
      throw new Error(t.pinnedAgain(nameOf(step)))
  await undo(operation, t.restored)
}

/** The Undo button of a notice about an unpin, if there is an operation. */
const undoUnpin = (operation: string | undefined): Pick<Notice, 'action'> =>
  operation ? { action: { name: t.undo, run: () => undoIfAbsent(operation) } } : {}

/** The Undo button of a notice, if there is an operation. */
export function undoAction(operation: string | undefined, describe: (count: number) => string): Pick<Notice, 'action'> {
  return operation ? { action: { name: t.undo, run: () => undo(operation, describe) } } : {}
}

export const nameOf = ({ name, cid }: Pick<Pin, 'cid' | 'name'>): string => name || short(cid)

/** Unpins one pin and offers an undo. Its content becomes eligible for garbage collection. */
export async function unpin(cid: string): Promise<void> {
  const pin = await server.unpin(cid)
  let operation: string | undefined
  try {
    for await (const entry of server.history({ cid })) {
      if (entry.change !== 'unpin') continue
      operation = entry.operation
      break
    }
  } finally {
    const accounts = pinViews(pin).requesters.join(', ')
    const text = accounts === '' ? t.unpinnedOne(nameOf(pin)) : accountTexts.pin.stays(nameOf(pin), accounts)
    notify({ text, ...undoUnpin(operation) })
  }
}

/** Describes what a bulk unpin has done. */
function selectionText(steps: readonly RestoredPin[]): string {
  const removed = steps.filter(({ change }) => change !== 'keep')
  const staying = steps.filter(({ what }) => what === 'requested by accounts').length
  if (staying > 0) return accountTexts.pin.someStay(removed.length, staying)
  const [first] = removed
  return first !== undefined && removed.length === 1 ? t.unpinnedOne(nameOf(first)) : t.unpinned(removed.length)
}

/** Unpins a selection as one operation and offers an undo, even if the operation fails midway. */
export async function unpinSelection(cids: readonly string[]): Promise<void> {
  const changes = cids.map((cid) => ({ type: 'unpin', cid }) as const)
  const steps: RestoredPin[] = []
  try {
    await applySteps(longRunningClient.bulk(changes, { command: 'dashboard' }), (step) => steps.push(step))
  } catch (err) {
    // The peer may have applied more steps than it could report.
    if (!(err instanceof RestError && err.status >= 400 && err.status < 500))
      notify({ text: t.interrupted, isError: true })
    throw err
  } finally {
    const operation = steps.find(({ change }) => change !== 'keep')?.operation
    if (steps.length > 0) notify({ text: selectionText(steps), ...undoUnpin(operation) })
  }
}

/** The names of all matching pins, by CID. Actions apply to exactly these pins, never to any that match later. */
export async function selectMatching(filter: PinFilter): Promise<ReadonlyMap<string, string>> {
  const names = new Map<string, string>()
  for await (const { cid, name, type } of matchingPins(longRunningClient, filter)) {
    // The parts of sharded content are unpinned with its root.
    if (type !== PinType.data && type !== PinType.meta) continue
    if (names.set(cid, name).size > SELECTED_MAX) throw new Error(pinTexts.list.tooMany(SELECTED_MAX))
  }
  return names
}

/** Downloads all matching pins. If the listing fails midway, there is no file. */
export async function exportMatching(filter: PinFilter): Promise<void> {
  const { file, count } = await csvOf(matchingPins(longRunningClient, filter))
  saveFile(file, 'pins.csv')
  notify({ text: pinTexts.list.exported(count) })
}

export async function recover(cids: readonly string[]): Promise<void> {
  const tried = await forEach(cids, (cid) => server.recover(cid))
  if (tried.length > 0) notify({ text: t.recovering(tried.length) })
}
