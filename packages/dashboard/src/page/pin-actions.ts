import { errorText, millisOf, type Pin, type PinOptions, type RestoredPin } from '@cluster/interface'
import { short } from './format.ts'
import { notify } from './notices.tsx'
import { patientServer, server } from './server.ts'
import { texts } from './texts.ts'

const t = texts.pinActions
/** How many requests run at the same time. */
const AT_ONCE = 8

/** The options of a request that makes the same pin again. The peers that hold it are preferred again. */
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

/** Runs a request for each item. Gives the results of the successful requests, and shows a notice about the failures. */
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
  await Promise.all(Array.from({ length: AT_ONCE }, work))
  if (failures.length > 0) notify({ text: t.failed(failures.length, errorText(failures[0])), isError: true })
  return done
}

/** Passes the steps of a bulk change that have changed a pin to `onDone`, and shows a notice about the failures. */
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
  await applySteps(patientServer.undo(operation), () => count++)
  notify({ text: t.pinnedAgain(count) })
}

function notifyUnpinned(first: Pick<Pin, 'cid' | 'name'>, count: number, operation: string | undefined): void {
  const text = count === 1 ? t.unpinnedOne(first.name || short(first.cid)) : t.unpinned(count)
  notify({ text, ...(operation !== undefined && { action: { name: t.undo, run: () => undo(operation) } }) })
}

/** Unpins one pin, whose content is then free for garbage collection, and offers to undo it. */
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

/** Unpins a selection as one operation, and offers to undo it, also if it breaks off. */
export async function unpinSelection(cids: readonly string[]): Promise<void> {
  const changes = cids.map((cid) => ({ type: 'unpin', cid }) as const)
  const removed: RestoredPin[] = []
  try {
    await applySteps(patientServer.bulk(changes, { command: 'dashboard' }), (step) => removed.push(step))
  } finally {
    const [first] = removed
    if (first !== undefined) notifyUnpinned(first, removed.length, first.operation)
  }
}

export async function recover(cids: readonly string[]): Promise<void> {
  const tried = await forEach(cids, (cid) => server.recover(cid))
  if (tried.length > 0) notify({ text: t.recovering(tried.length) })
}
