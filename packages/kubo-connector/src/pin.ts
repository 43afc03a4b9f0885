import { type CidText, type Clock, ClusterError, type PinCallOptions } from '@cluster/interface'
import { Deadline } from '@cluster/runtime'
import * as z from 'zod'
import { NAME } from './names.ts'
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
  let done = false
  for await (const batch of call.rpc.objects(pinAdded, { path, deadline, kind: 'long' })) {
    for (const event of batch) {
      if (event.Pins?.length) done = true
      if (event.Progress == null || event.Progress <= blocks) continue
      blocks = event.Progress
      deadline.restart()
      options.onProgress?.({ blocks, bytes: event.Bytes ?? undefined })
    }
  }
  if (!done) throw new ClusterError('IPFS_FAILED', { why: `IPFS ended ${path} without confirming the pin` })
}

/**
 * Throws CONTENT_NOT_HERE unless Kubo has all of a pin's blocks. Needed before pinning offline, because Kubo itself
 * only checks the root and then waits for the other blocks. If Kubo stops at a block that it rejects, the error has
 * `unreadable`, and all blocks may be there.
 */
export async function expectLocal(
  call: PinCall,
  cid: CidText,
  { depth, signal }: Pick<PinAddOptions, 'depth' | 'signal'>,
): Promise<void> {
  const depthArg = depth < 0 ? '' : `&max-depth=${depth}`
  const path =
    depth === 0
      ? `block/stat?arg=${cid}&offline=true`
      : `refs?arg=${cid}&recursive=true&unique=true&offline=true${depthArg}`
  using deadline = call.rpc.deadline(path, call.pinTimeoutMs, signal)
  let isMissing = false
  const isExpectedError = (message: string): boolean => {
    isMissing = message.includes('not found locally')
    return isMissing
  }
  let failure: string | null | undefined
  for await (const batch of call.rpc.objects(reference, { path, deadline, kind: 'long', isExpectedError })) {
    failure ??= batch.find(({ Err }) => Err)?.Err
    deadline.restart()
  }
  if (failure && !failure.includes('not found'))
    throw new ClusterError('CONTENT_NOT_HERE', { cid, unreadable: failure })
  if (isMissing || failure) throw new ClusterError('CONTENT_NOT_HERE', { cid })
}

/**
 * Pins a new version of pinned content with `pin/update`, which only reads the difference. That command reports no
 * progress, so after `pinTimeoutMs` it is cancelled and `pinAdd` takes over. Blocks fetched so far are kept.
 */
export async function pinUpdate(call: PinCall, from: CidText, cid: CidText, options: PinCallOptions): Promise<void> {
  const path = `pin/update?arg=${from}&arg=${cid}&unpin=false&${QUEUED_PROVIDE}`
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
