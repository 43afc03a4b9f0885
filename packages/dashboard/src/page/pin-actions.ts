import {
  ADMIN_ACCOUNT,
  errorText,
  type Pin,
  type PinEdit,
  type PinRequest,
  PinType,
  pinNamesOf,
  type RestoredPin,
} from '@cluster/interface'
import { RestError } from '@cluster/rest-api/client'
import { inParallel } from '@cluster/runtime/parallel'
import { short } from '../format.ts'
import { accountTexts } from './accounts/texts.ts'
import { lookUp } from './look-up.ts'
import { type Notice, notify } from './notices.tsx'
import { matchingPins, orderOf, type PinFilter } from './pin-source.ts'
import { pinTexts } from './pin-texts.ts'
import { asListed, csvOf } from './pins-csv.ts'
import { saveFile } from './save-file.ts'
import { type Choice, type Choices, choicesOf, cidsOf, keyOf, removalsOf, selectionOf } from './selection.ts'
import { longRunningClient, server, serverAs } from './server.ts'
import { texts } from './texts.ts'
import { UndoTally } from './undo-tally.ts'

const t = texts.pinActions
/** Maximum number of concurrent requests. */
const CONCURRENCY = 8
/** Maximum size of a selection, which the browser keeps in memory and sends as one request. */
const SELECTED_MAX = 100_000
const VERSIONS_PAGE = 1_000

/** Runs a request for each item. Returns the successful results and shows a notice about any failures. */
async function forEach<T, R>(items: readonly T[], run: (item: T) => Promise<R>): Promise<readonly R[]> {
  const done: R[] = []
  const failures: unknown[] = []
  await inParallel(items, CONCURRENCY, async (item) => {
    try {
      done.push(await run(item))
    } catch (err) {
      failures.push(err)
    }
  })
  if (failures.length > 0) notify({ text: t.failed(failures.length, errorText(failures[0])), isError: true })
  return done
}

/**
 * Runs an operation, and passes the steps that succeeded to `onDone`, even if it fails midway. Throws if any step has
 * failed.
 */
async function applySteps(
  steps: AsyncIterable<RestoredPin>,
  onDone: (steps: readonly RestoredPin[]) => void,
): Promise<void> {
  const done: RestoredPin[] = []
  const errors: string[] = []
  try {
    for await (const step of steps) {
      if (step.error === '') done.push(step)
      else errors.push(step.error)
    }
  } catch (err) {
    // Like Go's, the API refuses some invalid options with status 500. The error of a proxy has no code.
    const isRefusal = err instanceof RestError && err.status >= 400 && (err.status < 500 || err.code !== undefined)
    // The peer may have applied more steps than it could report.
    if (!isRefusal || done.length > 0) notify({ text: t.interrupted, isError: true })
    throw err
  } finally {
    if (done.length > 0) onDone(done)
  }
  if (errors[0] !== undefined) throw new Error(t.failed(errors.length, errors[0]))
}

const isChange = ({ change }: RestoredPin): boolean => change !== 'keep'

/** The list shows a CID as one pin, although its pin and each of its versions have a step. */
const countPins = (steps: readonly RestoredPin[]): number => new Set(steps.map(({ cid }) => cid)).size

/** Undoes an operation and shows the result. `describe` gets the number of restored items that have their content. */
export async function undo(operation: string, describe: (count: number) => string): Promise<void> {
  const tally = new UndoTally()
  for await (const step of longRunningClient.undo(operation, { checksContent: true })) tally.count(step)
  const { restored, warnings, failing, error } = tally
  if (restored > 0) notify({ text: describe(restored) })
  else if (warnings.length + failing === 0) notify({ text: t.nothingRestored })
  for (const text of warnings) notify({ text, isError: true })
  if (failing > 0) throw new Error(t.failed(failing, error))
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

const showEdited = (steps: readonly RestoredPin[]) =>
  notify({ text: pinTexts.edit.done(countPins(steps.filter(isChange))) })

/** Changes the given options of pins and their versions, as one operation. */
export async function editPins(choices: readonly Choice[], edit: PinEdit): Promise<void> {
  if (Object.values(edit).every((value) => value === undefined)) return showEdited([])
  await applySteps(longRunningClient.editPins(selectionOf(choices), edit), showEdited)
}

function unpinnedText(steps: readonly RestoredPin[]): string {
  const removed = steps.filter(isChange)
  const count = countPins(removed)
  const staying = countPins(steps.filter(({ what }) => what === 'requested by accounts'))
  if (staying > 0) return accountTexts.pin.someStay(count, staying)
  return removed[0] !== undefined && count === 1 ? t.unpinnedOne(nameOf(removed[0])) : t.unpinned(count)
}

/** The administrators' requests for the CIDs. */
async function* adminRequests(cids: readonly string[]): AsyncIterable<PinRequest> {
  const wanted = new Set(cids)
  const client = serverAs(ADMIN_ACCOUNT)
  let cursor: string | undefined
  do {
    // A selection does not fit in a URL.
    const { requests, next } = await client.requests({
      cursor,
      limit: VERSIONS_PAGE,
      ...(cids.length === 1 && { cids }),
    })
    yield* requests.filter(({ cid }) => wanted.has(cid))
    cursor = next
  } while (cursor !== undefined)
}

/** Removes the chosen pins and versions as one operation, and offers an undo. */
export async function unpin(choices: readonly Choice[]): Promise<void> {
  const changes = removalsOf(choices, await Array.fromAsync(adminRequests(cidsOf(choices))))
  await applySteps(longRunningClient.bulk(changes, { command: 'dashboard' }), (steps) =>
    notify({ text: unpinnedText(steps), ...undoUnpin(steps.find(isChange)?.operation) }),
  )
}

/** Actions apply to exactly the pins that match now, never to any that match later. */
export async function selectMatching(filter: PinFilter): Promise<Choices> {
  const choices = new Map<string, Choice>()
  for await (const pin of matchingPins(longRunningClient, filter)) {
    // The parts of sharded content are unpinned with its root.
    if (pin.type !== PinType.data && pin.type !== PinType.meta) continue
    for (const choice of choicesOf({ ...pin, names: pinNamesOf(pin) }, filter.search))
      choices.set(keyOf(choice), choice)
    if (choices.size > SELECTED_MAX) throw new Error(pinTexts.list.tooMany(SELECTED_MAX))
  }
  return choices
}

/** Downloads the selected pins, or else all that match. If the listing fails midway, there is no file. */
export async function exportPins(filter: PinFilter, selected: readonly Choice[]): Promise<void> {
  const { file, count } = await csvOf(asListed(matchingPins(longRunningClient, filter), orderOf(filter), selected))
  saveFile(file, 'pins.csv')
  notify({ text: pinTexts.list.exported(count) })
}

export async function recover(cids: readonly string[]): Promise<void> {
  const tried = await forEach(cids, (cid) => server.recover(cid))
  if (tried.length > 0) notify({ text: t.recovering(tried.length) })
}
