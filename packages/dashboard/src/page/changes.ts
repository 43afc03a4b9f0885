import {
  type ClusterOverview,
  holdsOnlyObjects,
  isRecord,
  millisOf,
  PinKey,
  PinType,
  RECORD_KINDS,
  type StateChange,
} from '@cluster/interface'
import { effect, signal } from '@preact/signals'
import { useMemo } from 'preact/hooks'
import { cidOf, type SeenChange, withChange, withEarlierChange } from './activity.ts'
import { SORTED_MAX } from './pin-source.ts'
import { needsLogin, server } from './server.ts'

/** When a pinset change was made, if that is known. For a new pin, this is the timestamp of the pin. */
export const timeOf = ({ change, seenAt, isUpdate }: SeenChange): number | undefined =>
  change.type === 'pin' && !isUpdate && change.pin.timestamp !== undefined ? millisOf(change.pin.timestamp) : seenAt

/** How many earlier pinset changes are shown, in addition to those that happen while the page is open. */
const BACKFILL = 12
/** How many earlier changes are searched for the repairs among those. */
const LOOK_BACK = 500
const RETRY_MS = 2_000
/** The most records of each kind that the page lists when it is opened. */
const RECORDS_MAX = 10_000
const OBJECTS_MAX = 10_000

/** The latest changes of the pinset, newest first. */
export const changes = signal<readonly SeenChange[]>([])

/** The CIDs of the records, such as sites. The change that unpins one has only its CID. */
let records = new Set<string>()
/** Counts the attempts to list them. */
const listings = signal(0)
/** The CIDs that have lately been pinned for objects. There may be millions of older ones. */
const ofObjects = new Set<string>()

/** The number of pins, except for the records. Undefined until the page has tried to list those. */
export const usePinCount = (overview: ClusterOverview): number | undefined =>
  // The set follows each change at once, so it is read only when the overview is as recent.
  useMemo(
    () => (listings.value === 0 ? undefined : Math.max(0, overview.pins - records.size)),
    [overview, listings.value],
  )

type Listener = (change: StateChange, isOfObject: boolean) => void
const listeners = new Set<Listener>()

/** Calls the listener for each change. Returns a function that removes the listener. */
export const onChange = (listener: Listener): (() => void) => {
  listeners.add(listener)
  return () => listeners.delete(listener)
}

/**
 * Follows pinset changes only while the page is visible: browsers allow just six connections per server across all
 * tabs.
 */
export async function followChanges(): Promise<never> {
  let since: number | undefined
  let openedAt: number | undefined
  let isListed = false
  for (;;) {
    await whenVisible()
    const hidden = new AbortController()
    const onHidden = () => document.hidden && hidden.abort()
    document.addEventListener('visibilitychange', onHidden)
    try {
      if (since === undefined || openedAt === undefined) {
        const { appliedIndex } = await server.ready({ signal: hidden.signal })
        const isSmall = await listRecords(hidden.signal)
        const before = isSmall ? await latestPins(hidden.signal) : undefined
        openedAt = appliedIndex
        isListed = before !== undefined
        since = Math.min(appliedIndex, Math.max(1, appliedIndex - (isListed ? LOOK_BACK : BACKFILL)))
        changes.value = before ?? []
      }
      for await (const change of server.changes({ since, signal: hidden.signal })) {
        since = change.index
        receive(change, change.index > openedAt ? Date.now() : undefined, isListed)
        if (change.type === 'replaced' && change.index > openedAt) await listRecords(hidden.signal)
      }
    } catch {
      listings.value ||= 1
      // Ignore the error: the page's banner already shows that the peer is unreachable.
    }
    document.removeEventListener('visibilitychange', onHidden)
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS))
  }
}

/** `seenAt` is undefined for a change from before the page was opened. With `isListed`, the list began with the newest pins. */
function receive(change: StateChange, seenAt: number | undefined, isListed: boolean): void {
  if (isListed && seenAt === undefined) {
    changes.value = withEarlierChange(changes.value, change)
    return
  }
  const cid = cidOf(change) ?? ''
  const wasRecord = records.delete(cid)
  const isOfObject = noteObject(change, cid)
  if (change.type === 'pin' && isRecord(change.pin)) records.add(cid)
  else if (!isOfObject && (change.type !== 'unpin' || !wasRecord))
    changes.value = withChange(changes.value, { change, seenAt })
  if (seenAt !== undefined) for (const listener of listeners) listener(change, isOfObject)
}

/** Returns whether the change is known to concern only objects. */
function noteObject(change: StateChange, cid: string): boolean {
  const wasOfObject = ofObjects.delete(cid)
  if (change.type !== 'pin') return wasOfObject
  if (!holdsOnlyObjects(change.pin)) return false
  if (ofObjects.size >= OBJECTS_MAX) ofObjects.clear()
  ofObjects.add(cid)
  return true
}

/** Returns whether the pinset is small enough to be searched and sorted quickly. */
async function listRecords(signal: AbortSignal): Promise<boolean> {
  const isSmall = (await server.overview({ signal })).pins <= SORTED_MAX
  const lists = await Promise.all(
    RECORD_KINDS.map((kind) =>
      Array.fromAsync(
        server.allocations(PinType.all, { metadata: { [PinKey.recordKind]: kind }, limit: RECORDS_MAX, signal }),
      ),
    ),
  )
  records = new Set(lists.flat().flatMap((pin) => (isRecord(pin) ? pin.cid : [])))
  listings.value++
  return isSmall
}

async function latestPins(signal: AbortSignal): Promise<readonly SeenChange[]> {
  const pins = await Array.fromAsync(
    server.allocations(PinType.all, {
      limit: BACKFILL,
      isNewestFirst: true,
      hidesRecords: true,
      hidesObjects: true,
      signal,
    }),
  )
  return pins
    .filter((pin) => !isRecord(pin))
    .map((pin) => ({ change: { type: 'pin', index: 0, pin }, seenAt: undefined }))
}

/** Resolves when the page is visible and no login is needed. */
const whenVisible = (): Promise<void> =>
  new Promise((resolve) => {
    let stop = () => {}
    const check = () => {
      if (document.hidden || needsLogin.value) return
      document.removeEventListener('visibilitychange', check)
      queueMicrotask(() => stop())
      resolve()
    }
    document.addEventListener('visibilitychange', check)
    stop = effect(check)
  })
