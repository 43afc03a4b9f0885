import type { AbortOptions, CidText } from '@cluster/interface'
import { pinnedHere } from '@cluster/peer-kit'
import { within } from '@cluster/runtime'
import type { AttemptDeps, Running } from './attempt.ts'
import { holdersOf } from './operation.ts'
import type { IpfsRequest } from './request.ts'
import type { Outcome } from './run.ts'

/** Timeout for a batched request, so that one large pin does not block the others in its batch. */
const BATCH_MAX_MS = 10_000
const HOLDER_MS = 3_000
/** A larger pin gains little from a batch, and reports its own progress. */
const SMALL_PIN_BYTES = 256 << 10

/**
 * Pins several CIDs in one batched request, since the request overhead dominates for small pins. Their content must be
 * stored locally. `waiting` returns how many more batchable pins are queued. Never throws.
 */
export async function attemptTogether(
  { state, self, ledger, ipfs, clock }: AttemptDeps,
  runs: readonly Running[],
  request: IpfsRequest,
  waiting: () => number,
): Promise<readonly Outcome[]> {
  const wanted: CidText[] = []
  const outcomes: Outcome[] = []
  const limit = clock.schedule(BATCH_MAX_MS, () => request.end())
  try {
    for (const { operation } of runs) {
      const pin = await state.get(operation.cid)
      const isWanted = pin !== undefined && pinnedHere(pin, self)
      outcomes.push(isWanted ? { type: 'done' } : { type: 'outdated', pin })
      if (isWanted) wanted.push(pin.cid)
    }
    const wantedAt = Math.max(...runs.map(({ run }) => run.queuedAt))
    const pinAll = () => ipfs.pinLocal(wanted, { signal: request.signal, wantedAt, waiting: waiting() })
    const damaged = wanted.length > 0 ? await ledger.whilePinning(wanted, pinAll) : []
    for (const cid of damaged) outcomes[runs.findIndex(({ operation }) => operation.cid === cid)] = { type: 'damaged' }
    return outcomes
  } catch {
    // IPFS does not report which pin failed, so each is retried individually.
    return runs.map(aloneOrAborted)
  } finally {
    limit.cancel()
  }
}

/** Like `attemptTogether`, but only if IPFS has all the root blocks. Never throws. */
export const attemptIfRootsAreHere: typeof attemptTogether = async (deps, runs, request, waiting) => {
  const sizes = await deps.ipfs.blockSizes(cidsOf(runs), { signal: request.signal }).catch(() => undefined)
  if (sizes?.every((size) => size !== undefined)) return attemptTogether(deps, runs, request, waiting)
  // Each of the others may be an interrupted download, which would fail a batch.
  return runs.map((_, i) => ({ type: sizes && sizes[i] === undefined ? 'missing' : 'single' }))
}

/**
 * Fetches those of the pins that are small as one DAG, and then pins them together. The others `leave` the batch at once,
 * to be fetched beside it. Never throws.
 */
export async function fetchTogether(
  deps: AttemptDeps,
  runs: readonly Running[],
  request: IpfsRequest,
  leave: (others: readonly Running[]) => void,
): Promise<readonly Outcome[]> {
  const { sources, clock, logger } = deps
  const { signal } = request
  const outcomes = new Map<Running, Outcome | undefined>()
  const limit = clock.schedule(BATCH_MAX_MS, () => request.end())
  try {
    const refusals = await Promise.all(cidsOf(runs).map((cid) => deps.fetchRefusal?.(cid)))
    const allowed = runs.filter((_, i) => refusals[i] === undefined)
    const byHolder = Map.groupBy(allowed, ({ operation }) => operation.findings.holder ?? '')
    const smallOf = async ([holder, held]: readonly [string, readonly Running[]]) => {
      const ask = (to: AbortOptions) =>
        Promise.all([sources.sizes(holder, cidsOf(held), to), sources.connect(holder, to)])
      // The pins of a silent holder are fetched alone.
      const [sizes] = await within(clock, HOLDER_MS, { signal }, ask).catch(() => [])
      return held.filter((_, i) => (sizes?.[i] ?? Number.POSITIVE_INFINITY) <= SMALL_PIN_BYTES)
    }
    const small = (await Promise.all(byHolder.entries().map(smallOf))).flat()
    if (small.length < 2) return runs.map(aloneOrAborted)
    leave(runs.filter((each) => !small.includes(each)))
    const holders = [...new Set(small.flatMap(({ operation }) => holdersOf(operation)))]
    using members = sources.forPinning(undefined, () => holders, { signal })
    // A declared size may be wrong.
    const fetch = { members, bytesMax: small.length * SMALL_PIN_BYTES, signal }
    using lease = await sources.fetchDags(cidsOf(small), fetch)
    limit.cancel()
    const pinned = lease === undefined ? [] : await attemptTogether(deps, small, request, () => 0)
    for (const [i, each] of small.entries()) outcomes.set(each, pinned[i])
  } catch (err) {
    logger.debug('cannot fetch pins together', { err })
  } finally {
    limit.cancel()
  }
  return runs.map((each) => outcomes.get(each) ?? aloneOrAborted(each))
}

/** The outcome of a pin that its batch has not pinned. */
export const aloneOrAborted = ({ run }: Running): Outcome => ({ type: run.request.isAborted ? 'aborted' : 'single' })

const cidsOf = (runs: readonly Running[]): CidText[] => runs.map(({ operation }) => operation.cid)
