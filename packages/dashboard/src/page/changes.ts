import { millisOf, PinType, type StateChange } from '@cluster/interface'
import { effect, signal } from '@preact/signals'
import { SORTED_MAX } from './pin-source.ts'
import { needsLogin, server } from './server.ts'

export interface SeenChange {
  readonly change: StateChange
  /** Undefined if the change was made before the page was opened. */
  readonly seenAt: number | undefined
}

/** When a change was made, if that is known. A pin has its own timestamp. */
export const timeOf = ({ change, seenAt }: SeenChange): number | undefined =>
  change.type === 'pin' && change.pin.timestamp !== undefined ? millisOf(change.pin.timestamp) : seenAt

const KEPT = 50
/** How many changes from before the page was opened are shown, too. */
const BEFORE = 12
const AGAIN_MS = 2_000

/** The latest changes of the pinset, newest first. */
export const changes = signal<readonly SeenChange[]>([])

const listeners = new Set<(change: StateChange) => void>()

/** Calls a function with each change. Gives the function that removes the listener. */
export const onChange = (listener: (change: StateChange) => void): (() => void) => {
  listeners.add(listener)
  return () => listeners.delete(listener)
}

/** Follows the pinset as long as the page can be seen: a browser has only six connections for all pages of a server. */
export async function followChanges(): Promise<never> {
  let since: number | undefined
  let openedAt: number | undefined
  for (;;) {
    await shown()
    const hidden = new AbortController()
    const onHidden = () => document.hidden && hidden.abort()
    document.addEventListener('visibilitychange', onHidden)
    try {
      if (since === undefined || openedAt === undefined) {
        const { appliedIndex } = await server.ready({ signal: hidden.signal })
        const before = await latestPins(hidden.signal)
        openedAt = appliedIndex
        since = before === undefined ? Math.max(1, appliedIndex - BEFORE) : appliedIndex
        changes.value = before ?? []
      }
      for await (const change of server.changes({ since, signal: hidden.signal })) {
        since = change.index
        const seenAt = change.index > openedAt ? Date.now() : undefined
        // A `replaced` from before the page was opened only means that older changes are not known any more.
        if (change.type !== 'replaced' || seenAt !== undefined)
          changes.value = [{ change, seenAt }, ...changes.value].slice(0, KEPT)
        if (seenAt !== undefined) for (const listener of listeners) listener(change)
      }
    } catch {
      // The error is ignored: the banner already shows that the peer is away.
    }
    document.removeEventListener('visibilitychange', onHidden)
    await new Promise((resolve) => setTimeout(resolve, AGAIN_MS))
  }
}

/** The newest pins, of a pinset that can be sorted quickly. */
async function latestPins(signal: AbortSignal): Promise<readonly SeenChange[] | undefined> {
  if ((await server.overview({ signal })).pins > SORTED_MAX) return undefined
  const pins = await Array.fromAsync(server.allocations(PinType.all, { limit: BEFORE, isNewestFirst: true, signal }))
  return pins.map((pin) => ({ change: { type: 'pin', index: 0, pin }, seenAt: undefined }))
}

/** Resolves when the page is visible, and no login is needed. */
const shown = (): Promise<void> =>
  new Promise((resolve) => {
    let stop = () => {}
    const look = () => {
      if (document.hidden || needsLogin.value) return
      document.removeEventListener('visibilitychange', look)
      queueMicrotask(() => stop())
      resolve()
    }
    document.addEventListener('visibilitychange', look)
    stop = effect(look)
  })
