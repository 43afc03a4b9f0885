import { type CidText, type Clock, ClusterError, type PinCallOptions } from '@cluster/interface'
import { Deadline } from '@cluster/runtime'
import * as z from 'zod'
import { NAME } from './names.ts'
import { isPinnedAt, pinLsCid } from './pin-ls.ts'
import type { KuboRpc } from './rpc.ts'

const pinAdded = z.object({
  Pins: z.array(z.string()).nullish(),
  Progress: z.number().nullish(),
  Bytes: z.number().nullish(),
})
/** One entry of `refs` output. `Err` is set if the block cannot be read. */
const reference = z.object({ Err: z.string().nullish() })

export type PinAddOptions = PinCallOptions & { readonly depth: number; readonly name: string }

/**
 * Leaves announcing the CID to Kubo's provide queue. Since 0.41, Kubo otherwise also starts a DHT query for each pin at
 * once, without any limit.
 */
const QUEUED_PROVIDE = 'fast-provide-root=false'

const depthArgs = (depth: number): string => {
  if (depth === 0) return 'recursive=false'
  return depth < 0 ? 'recursive=true' : `recursive=true&max-depth=${depth}`
}

/**
 * Under load, Kubo's Bitswap session can stop in the middle of a DAG that its peers hold, while a new session goes on at
 * once. So a request that has brought new blocks and then stalls for this long is sent again. That walks the DAG from
 * its root, so the wait grows with the time that the request has been making progress.
 */
const resendAfterMs = (progressMs: number): number => Math.max(10_000, 2 * progressMs)

export interface PinCall {
  rpc: KuboRpc
  clock: Clock
  /** Pinning fails after this long without a new block. 0 means no limit. */
  pinTimeoutMs: number
}

/**
 * Pins with `pin/add`. Every 500 ms, Kubo reports how many DAG nodes it has processed. Pinning may take days, but fails
 * if that number does not grow for `pinTimeoutMs`. Pinning has succeeded only if the response ends with the list of
 * pins: when Kubo aborts a request, the response just ends without an error.
 */
export async function pinAdd(call: PinCall, cids: readonly CidText[], options: PinAddOptions): Promise<void> {
  const args = cids.map((cid) => `arg=${cid}`).join('&')
  const path = `pin/add?${args}&${depthArgs(options.depth)}&${QUEUED_PROVIDE}&progress=true&name=${encodeURIComponent(options.name)}${options.isOffline ? '&offline=true' : ''}`
  const stuck = () => new ClusterError('IPFS_NO_PROGRESS', { cid: cids.join(', '), afterMs: call.pinTimeoutMs })
  using deadline = new Deadline(call.clock, call.pinTimeoutMs, { signal: options.signal, expired: stuck })
  let blocks = 0
  const send = async (request: Deadline): Promise<void> => {
    const sentAt = call.clock.monotonic()
    let done = false
    for await (const batch of call.rpc.objects(pinAdded, { path, deadline: request, kind: 'long' })) {
      for (const event of batch) {
        if (event.Pins?.length) done = true
        if (event.Progress == null || event.Progress <= blocks) continue
        blocks = event.Progress
        deadline.restart()
        if (!options.isOffline) request.setLimit(resendAfterMs(call.clock.monotonic() - sentAt))
        options.onProgress?.({ blocks, bytes: event.Bytes ?? undefined })
      }
    }
    if (!done) throw new ClusterError('IPFS_FAILED', { why: `IPFS ended ${path} without confirming the pin` })
  }
  for (;;) {
    using request = new Deadline(call.clock, 0, { signal: deadline.signal })
    try {
      return await send(request)
    } catch (err) {
      if (!request.hasPassed) throw err
    }
    // The cancelled request may have completed. Kubo removes an existing pin before it walks the DAG again.
    if (await arePinned(call, cids, options.depth, deadline.signal)) return
  }
}

async function arePinned(
  call: PinCall,
  cids: readonly CidText[],
  depth: number,
  signal: AbortSignal,
): Promise<boolean> {
  for (const cid of cids) if (!isPinnedAt(depth, await pinLsCid(call.rpc, cid, depth, 0, signal))) return false
  return true
}

/**
 * Throws CONTENT_NOT_HERE unless Kubo has all of a pin's blocks. Needed before pinning offline, because Kubo itself
 * only checks the root and then waits for the other blocks. If Kubo stops at a block that it rejects, the error has
 * `unreadable`, and all blocks may be there.
 */
export async function expectLocal(call: PinCall, cid: CidText, options: WalkOptions): Promise<void> {
  const path = options.depth === 0 ? `block/stat?arg=${cid}` : refsPath(cid, options.depth)
  const failure = await firstFailure(call, `${path}&offline=true`, options)
  if (failure === undefined) return
  throw new ClusterError('CONTENT_NOT_HERE', isMissing(failure) ? { cid } : { cid, unreadable: failure })
}

/**
 * Whether Kubo stores a block of this DAG that it cannot decode. The message of a failed pin does not tell, because it
 * is whatever the codec says.
 */
export async function hasUndecodableBlock(call: PinCall, cid: CidText, options: WalkOptions): Promise<boolean> {
  const path = refsPath(cid, options.depth)
  let failure = await firstFailure(call, `${path}&offline=true`, options)
  // A pin fetches blocks concurrently, so it may have failed before the blocks in front of the bad one had arrived.
  if (failure !== undefined && isMissing(failure) && !options.isOffline) {
    await firstFailure(call, path, options, options.onProgress)
    failure = await firstFailure(call, `${path}&offline=true`, options)
  }
  return failure !== undefined && !isMissing(failure)
}

type WalkOptions = Omit<PinAddOptions, 'name'>

/** Walks the blocks that a pin needs. `pin/add` ignores `max-depth`, so a shard also needs all that its blocks link to. */
const refsPath = (cid: CidText, depth: number): string =>
  `refs?arg=${cid}&recursive=true&unique=true${depth === 0 ? '&max-depth=0' : ''}`

/** The last message is all that Kubo says about a missing block below the root. */
const isMissing = (failure: string): boolean => /not found|could not find|failed to fetch all nodes/.test(failure)

/** Returns Kubo's message about the first block that it cannot read. */
async function firstFailure(
  call: PinCall,
  path: string,
  { signal }: WalkOptions,
  onProgress?: WalkOptions['onProgress'],
): Promise<string | undefined> {
  using deadline = call.rpc.deadline(path, call.pinTimeoutMs, signal)
  let failure: string | undefined
  let blocks = 0
  const isExpectedError = (message: string): boolean => {
    if (!message.includes('not found locally')) return false
    failure ??= message
    return true
  }
  for await (const batch of call.rpc.objects(reference, { path, deadline, kind: 'long', isExpectedError })) {
    failure ??= batch.find(({ Err }) => Err)?.Err ?? undefined
    blocks += batch.length
    onProgress?.({ blocks, bytes: undefined })
    deadline.restart()
  }
  return failure
}

/**
 * Pins a new version of pinned content with `pin/update`, which only reads the difference. That command reports no
 * progress, so after `pinTimeoutMs` it is cancelled and `pinAdd` takes over. Blocks fetched so far are kept.
 */
export async function pinUpdate(call: PinCall, from: CidText, cid: CidText, options: PinCallOptions): Promise<void> {
  // Without QUEUED_PROVIDE: Kubo queues nothing for an update, so a strategy such as `pinned` would announce the new
  // root only in its next cycle.
  const path = `pin/update?arg=${from}&arg=${cid}&unpin=false`
  const slow = new ClusterError('IPFS_NO_PROGRESS', { cid, afterMs: call.pinTimeoutMs })
  using deadline = new Deadline(call.clock, call.pinTimeoutMs, { signal: options.signal, expired: () => slow })
  options.onProgress?.({ blocks: undefined, bytes: undefined })
  try {
    await call.rpc.bytes({ path, deadline, kind: 'long' })
  } catch (err) {
    if (err !== slow) throw err
    options.onProgress?.({ blocks: 0, bytes: undefined })
    await pinAdd(call, [cid], { ...options, depth: -1, name: NAME })
  }
}
