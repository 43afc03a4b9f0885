import { errorText, millisOf, type Pin, type PinOptions, type RestoredPin } from '@cluster/interface'
import { short } from './format.ts'
import { notify } from './notices.tsx'
import { longRunningClient, server } from './server.ts'
import { texts } from './texts.ts'

const t = texts.pinActions
/** Maximum number of concurrent requests. */
const CONCURRENCY = 8

/**
 * Returns the request options that recreate a pin. They name the pin's currently allocated peers as the preferred
 * peers.
 */
export const optionsOf = (pin: Pin): Partial<PinOptions> => ({
  name: pin.name,
  mode: pin.mode,
  replicationFactorMin: pin.replicationFactorMin,
  replicationFactorMax: pin.replicationFactorMax,
  userAllocations: pin.allocations,
  metadata: pin.metadata,
  origins: pin.origins,
  ...(pin.expireAt !== undefined && millisOf(pin.expireAt) > Date.now() && { expireAt: pin.expireAt }),
})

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
 * Reads the results of a bulk request. Calls `onDone` for each pin that was changed, and shows a notice about any
 * failures.
 */
async function applySteps(steps: AsyncIterable<RestoredPin>, onDone: (step: RestoredPin) => void): Promise<void> {
  const errors: string[] = []
  for await (const step of steps) {
    if (step.error !== '') errors.push(step.error)
    else if (step.change !== 'keep') onDone(step)
  }
  if (errors[0] !== undefined) notify({ text: t.failed(errors.length, errors[0]), isError: true })
}

async function undo(operation: string): Promise<void> {
  let count = 0
  await applySteps(longRunningClient.undo(operation), () => count++)
  notify({ text: t.restored(count) })
}

function notifyUnpinned(first: Pick<Pin, 'cid' | 'name'>, count: number, operation: string | undefined): void {
  const text = count === 1 ? t.unpinnedOne(first.name || short(first.cid)) : t.unpinned(count)
  notify({ text, ...(operation !== undefined && { action: { name: t.undo, run: () => undo(operation) } }) })
}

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
    notifyUnpinned(pin, 1, operation)
  }
}

/** Unpins a selection as one operation and offers an undo, even if the operation fails midway. */
export async function unpinSelection(cids: readonly string[]): Promise<void> {
  const changes = cids.map((cid) => ({ type: 'unpin', cid }) as const)
  const removed: RestoredPin[] = []
  try {
    await applySteps(longRunningClient.bulk(changes, { command: 'dashboard' }), (step) => removed.push(step))
  } finally {
    const [first] = removed
    if (first !== undefined) notifyUnpinned(first, removed.length, first.operation)
  }
}

export async function recover(cids: readonly string[]): Promise<void> {
  const tried = await forEach(cids, (cid) => server.recover(cid))
  if (tried.length > 0) notify({ text: t.recovering(tried.length) })
}
