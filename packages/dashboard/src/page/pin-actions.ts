import { errorText, millisOf, type Pin, type PinOptions } from '@cluster/interface'
import { short } from './format.ts'
import { notify } from './notices.tsx'
import { server } from './server.ts'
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

/** Unpins, and offers to pin the same again: IPFS keeps the content until it collects garbage. */
export async function unpin(cids: readonly string[]): Promise<void> {
  const pins = await forEach(cids, (cid) => server.unpin(cid))
  const [first] = pins
  if (first === undefined) return
  const undo = async () => {
    const again = await forEach(pins, (pin) => server.pin(pin.cid, optionsOf(pin)))
    if (again.length > 0) notify({ text: t.pinnedAgain(again.length) })
  }
  const text = pins.length === 1 ? t.unpinnedOne(first.name || short(first.cid)) : t.unpinned(pins.length)
  notify({ text, action: { name: t.undo, run: undo } })
}

export async function recover(cids: readonly string[]): Promise<void> {
  const tried = await forEach(cids, (cid) => server.recover(cid))
  if (tried.length > 0) notify({ text: t.recovering(tried.length) })
}
