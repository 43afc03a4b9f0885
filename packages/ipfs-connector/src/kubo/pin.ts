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
/** A block, or in `Err` the reason why it cannot be read. */
const reference = z.object({ Err: z.string().nullish() })

export type PinAddOptions = PinCallOptions & { readonly depth: number; readonly name: string }

const depthArgs = (depth: number): string => {
  if (depth === 0) return 'recursive=false'
  return depth < 0 ? 'recursive=true' : `recursive=true&max-depth=${depth}`
}

export interface PinCall {
  rpc: KuboRpc
  clock: Clock
  /** Milliseconds without a new block after which pinning fails. 0 means no limit. */
  pinTimeoutMs: number
}

/**
 * Pins with `pin/add`. Every 500 ms Kubo reports how many nodes it has. As long as the number grows, pinning may take
 * days. It fails `pinTimeoutMs` after the last new node. It has succeeded only if the answer ends with the list of
 * pins: when Kubo breaks off a request, the answer just ends, without an error.
 */
export async function pinAdd(call: PinCall, cids: readonly CidText[], options: PinAddOptions): Promise<void> {
  const args = cids.map((cid) => `arg=${cid}`).join('&')
  const path = `pin/add?${args}&${depthArgs(options.depth)}&progress=true&name=${encodeURIComponent(options.name)}${options.isOffline ? '&offline=true' : ''}`
  const stuck = () => new ClusterError('IPFS_NO_PROGRESS', { cid: cids.join(', '), afterMs: call.pinTimeoutMs })
  using deadline = new Deadline(call.clock, call.pinTimeoutMs, { signal: options.signal, expired: stuck })
  let blocks = 0
  let done = false
  for await (const answers of call.rpc.objects(pinAdded, { path, deadline, kind: 'long' })) {
    for (const answer of answers) {
      if (answer.Pins?.length) done = true
      if (answer.Progress == null || answer.Progress <= blocks) continue
      blocks = answer.Progress
      deadline.restart()
      options.onProgress?.({ blocks, bytes: answer.Bytes ?? undefined })
    }
  }
  if (!done) throw new ClusterError('IPFS_FAILED', { why: `IPFS ended ${path} without having pinned` })
}

/**
 * Throws CONTENT_NOT_HERE if Kubo does not have all blocks of a pin. This check is necessary before pinning offline:
 * then Kubo itself only checks the root, and waits for the others.
 */
export async function expectHere(
  call: PinCall,
  cid: CidText,
  { depth, signal }: Pick<PinAddOptions, 'depth' | 'signal'>,
): Promise<void> {
  const below = depth < 0 ? '' : `&max-depth=${depth}`
  const path =
    depth === 0
      ? `block/stat?arg=${cid}&offline=true`
      : `refs?arg=${cid}&recursive=true&unique=true&offline=true${below}`
  using deadline = call.rpc.deadline(path, call.pinTimeoutMs, signal)
  let isMissing = false
  const isAnswer = (message: string): boolean => {
    isMissing = message.includes('not found locally')
    return isMissing
  }
  for await (const answers of call.rpc.objects(reference, { path, deadline, kind: 'long', isAnswer })) {
    isMissing ||= answers.some(({ Err }) => Err)
    deadline.restart()
  }
  if (isMissing) throw new ClusterError('CONTENT_NOT_HERE', { cid })
}

/**
 * Pins a new version of pinned content with `pin/update`, which only reads the difference. Kubo reports no progress
 * then. So after `pinTimeoutMs` it is ended, and `pinAdd` continues, which shows progress. Blocks that were fetched are
 * not lost.
 */
export async function pinUpdate(call: PinCall, from: CidText, cid: CidText, options: PinCallOptions): Promise<void> {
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
