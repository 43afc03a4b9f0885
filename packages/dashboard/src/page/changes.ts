import { isRecord, millisOf, PinType, type StateChange } from '@cluster/interface'
import { effect, signal } from '@preact/signals'
import { SORTED_MAX } from './pin-source.ts'
import { needsLogin, server } from './server.ts'

export interface SeenChange {
  readonly change: StateChange
  /** Undefined if the change was made before the page was opened. */
  readonly seenAt: number | undefined
}

/** When a pinset change was made, if that is known. For a new pin, this is the timestamp of the pin. */
export const timeOf = ({ change, seenAt }: SeenChange): number | undefined =>
  change.type === 'pin' && change.pin.timestamp !== undefined ? millisOf(change.pin.timestamp) : seenAt

const MAX_CHANGES = 50
/** How many earlier pinset changes are shown, in addition to those that happen while the page is open. */
const BACKFILL = 12
const RETRY_MS = 2_000

/** The latest changes of the pinset, newest first. */
export const changes = signal<readonly SeenChange[]>([])

const listeners = new Set<(change: StateChange) => void>()

/** Calls the listener for each change. Returns a function that removes the listener. */
export const onChange = (listener: (change: StateChange) => void): (() => void) => {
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
  for (;;) {
    await whenVisible()
    const hidden = new AbortController()
    const onHidden = () => document.hidden && hidden.abort()
    document.addEventListener('visibilitychange', onHidden)
    try {
      if (since === undefined || openedAt === undefined) {
        const { appliedIndex } = await server.ready({ signal: hidden.signal })
        const before = await latestPins(hidden.signal)
        openedAt = appliedIndex
        since = before === undefined ? Math.max(1, appliedIndex - BACKFILL) : appliedIndex
        changes.value = before ?? []
      }
      for await (const change of server.changes({ since, signal: hidden.signal })) {
        since = change.index
        show(change, change.index > openedAt ? Date.now() : undefined)
      }
    } catch {
      // Ignore the error: the page's banner already shows that the peer is unreachable.
    }
    document.removeEventListener('visibilitychange', onHidden)
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS))
  }
}

/** `seenAt` is undefined for a change from before the page was opened. */
function show(change: StateChange, seenAt: number | undefined): void {
  if (change.type === 'pin' && isRecord(change.pin)) return
  // Hide an old `replaced` event. It only means that the peer has discarded its older pinset changes.
  if (change.type !== 'replaced' || seenAt !== undefined)
    changes.value = [{ change, seenAt }, ...changes.value].slice(0, MAX_CHANGES)
  if (seenAt !== undefined) for (const listener of listeners) listener(change)
}

/** The newest pins, or undefined if the pinset is too large to sort quickly. */
async function latestPins(signal: AbortSignal): Promise<readonly SeenChange[] | undefined> {
  if ((await server.overview({ signal })).pins > SORTED_MAX) return undefined
  const pins = await Array.fromAsync(
    server.allocations(PinType.all, { limit: BACKFILL, isNewestFirst: true, hidesRecords: true, signal }),
  )
  return pins.map((pin) => ({ change: { type: 'pin', index: 0, pin }, seenAt: undefined }))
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
