import {
  type BulkLine,
  type BulkOptions,
  type ChangeOptions,
  type CidText,
  ClusterError,
  type Pin,
  pinOf,
  type RestoredPin,
} from '@cluster/interface'
import type { Caller, Step } from '@cluster/peer-kit'
import { assertWritable, isCommand, SINGLE_COMMANDS } from '@cluster/peer-kit'
import { CidSet } from '@cluster/pinset'
import type { BulkDeps } from '../deps.ts'
import { BulkOperation } from './apply.ts'
import { BATCH_MAX, BATCH_WEIGHT_MAX, spoolGuard, weightOf } from './plan.ts'
import { ReadAhead } from './read-ahead.ts'

/**
 * If the caller takes no results for this long, the rest of the input is read to disk. Many HTTP clients, among them
 * all browsers, read nothing until they have sent everything, so backpressure would block both sides forever.
 */
const UNREAD_MS = 1_000

/**
 * Applies a stream of pins and unpins in order, as one operation. Pins are applied as they arrive. The first unpin
 * waits until the rest of the input has been read, because nothing may be removed unless the input is complete and
 * valid.
 */
export async function* applyChanges(
  deps: BulkDeps,
  caller: Caller,
  lines: AsyncIterable<BulkLine>,
  { command = 'bulk', ...options }: { readonly command?: string } & BulkOptions & ChangeOptions = {},
): AsyncGenerator<readonly RestoredPin[]> {
  if (!isCommand(command))
    throw new ClusterError('BAD_REQUEST', {
      why: `invalid command ${JSON.stringify(command)}: use up to 32 lowercase letters, digits and hyphens`,
    })
  assertWritable(deps)
  await deps.policy.catchUp(options)
  const counts = { pin: 0, unpin: 0, invalid: 0 }
  let hasPinAfterUnpin = false
  async function* counted(): AsyncGenerator<BulkLine> {
    for await (const line of lines) {
      counts[line.type]++
      hasPinAfterUnpin ||= line.type === 'pin' && counts.unpin > 0
      yield line
    }
  }
  const beforeWrite = spoolGuard(deps.capacity.assertStateRoom)
  const limits = { batchMax: BATCH_MAX, shareOf, beforeWrite }
  await using readAhead = new ReadAhead(deps.history.stores, counted(), { ...options, ...limits })
  const label = SINGLE_COMMANDS.has(command) ? `bulk-${command}` : command
  using operation = new BulkOperation(deps, caller, { command: label }, options)
  const check = (pin: Pin) => operation.check(stepOf({ type: 'pin', pin }))
  let isVerified = false
  const verify = async (current: readonly BulkLine[]) => {
    await readAhead.readAll()
    await deps.policy.catchUp(options)
    const refused = hasPinAfterUnpin ? await countRefusedPins([[current], readAhead.waiting()], check) : 0
    await operation.allowRemovals({ removals: counts.unpin, invalid: counts.invalid + refused })
    isVerified = true
  }
  // With a limit, nothing at all may change if the limit is exceeded.
  if (options.maxRemovals !== undefined) await verify([])
  for (let batch = await readAhead.next(); batch.length > 0; batch = await readAhead.next())
    for (const steps of independentRuns(batch.map(stepOf), isVerified)) {
      if (!isVerified && steps[0]?.change === 'remove') await verify(batch)
      for await (const results of operation.apply(steps)) {
        const unread = deps.clock.schedule(UNREAD_MS, () => readAhead.spool(true))
        try {
          yield results
        } finally {
          unread.cancel()
          readAhead.spool(false)
        }
      }
    }
}

const shareOf = (line: BulkLine): number => (line.type === 'pin' ? weightOf(line.pin) / BATCH_WEIGHT_MAX : 0)

type Batches = Iterable<readonly BulkLine[]> | AsyncIterable<readonly BulkLine[]>

/**
 * Counts the pins after the first unpin that the cluster would refuse, so that their failure can prevent the unpins
 * before them. Pins whose outcome depends on an earlier line are not checked.
 */
async function countRefusedPins(sources: readonly Batches[], check: (pin: Pin) => Promise<unknown>): Promise<number> {
  const [pinned, unpinned] = [new CidSet(), new CidSet()]
  const isIndependent = ({ cid, pinUpdate: from }: Pin) =>
    !unpinned.has(cid) && (from === undefined || !(pinned.has(from) || unpinned.has(from)))
  let refused = 0
  for (const source of sources)
    for await (const batch of source)
      for (const line of batch) {
        if (line.type === 'unpin') unpinned.add(line.cid)
        if (line.type !== 'pin') continue
        // The error is reported when the line's turn comes.
        if (unpinned.size > 0 && isIndependent(line.pin)) await check(line.pin).catch(() => refused++)
        pinned.add(line.pin.cid)
      }
  return refused
}

function stepOf(line: BulkLine): Step {
  if (line.type === 'pin') return { change: 'add', pin: line.pin, what: '', isFromClient: true }
  if (line.type === 'unpin')
    return { change: 'remove', pin: pinOf(line.cid), what: '', isFromClient: true, requestId: line.request }
  return { change: 'keep', pin: pinOf(line.cid), what: '', error: line.error }
}

/**
 * Splits steps before each one that depends on an earlier step of its run, so that it is planned with that step
 * committed. Until the input is verified, the first removal also starts a run.
 */
function* independentRuns(steps: readonly Step[], isVerified: boolean): Generator<readonly Step[]> {
  const firstRemoval = isVerified ? -1 : steps.findIndex(({ change }) => change === 'remove')
  const cids = new Set<CidText | undefined>()
  let start = 0
  for (const [i, { pin }] of steps.entries()) {
    if (i > start && (i === firstRemoval || cids.has(pin.cid) || cids.has(pin.pinUpdate))) {
      yield steps.slice(start, i)
      start = i
      cids.clear()
    }
    cids.add(pin.cid)
  }
  yield steps.slice(start)
}
