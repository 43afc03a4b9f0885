import { type CidText, ClusterError, IpfsPinStatus } from '@cluster/interface'
import { canonicalCid } from '@cluster/interface/forms'
import { Batches, unlessAborted } from '@cluster/runtime'
import * as z from 'zod'
import { isNotPinned, notPinnedIn } from './names.ts'
import type { KuboRpc } from './rpc.ts'

/** From so many questions on, a connection of their own takes less processor time than a request for each. */
const BURST_FROM = 6
/** So many CIDs share a request. They are in its URL. */
const SHARED_MAX = 100

const pinned = z.object({ Cid: z.string(), Type: z.string() })

const STATUSES: Readonly<Record<string, IpfsPinStatus>> = {
  direct: IpfsPinStatus.direct,
  recursive: IpfsPinStatus.recursive,
  indirect: IpfsPinStatus.indirect,
}

/** The type may be followed by more text, as in `indirect through Qm…`. */
const statusOf = (type: string): IpfsPinStatus => STATUSES[type.split(' ')[0] ?? ''] ?? IpfsPinStatus.bug

export async function pinLsCid(
  rpc: KuboRpc,
  cid: CidText,
  depth: number,
  timeoutMs: number,
  signal: AbortSignal | undefined,
): Promise<IpfsPinStatus> {
  const path = `pin/ls?stream=true&arg=${cid}&type=${depth === 0 ? 'direct' : 'recursive'}`
  using deadline = rpc.deadline(path, timeoutMs, signal)
  let status: IpfsPinStatus = IpfsPinStatus.unpinned
  for await (const answers of rpc.objects(pinned, { path, deadline, kind: 'short', isAnswer: isNotPinned })) {
    for (const answer of answers) status = statusOf(answer.Type)
  }
  return status
}

const pathOf = (cids: readonly CidText[]): string => `pin/ls?stream=true&arg=${cids.join('&arg=')}&type=recursive`

/**
 * Questions whether a CID has a recursive pin. Nearly always it has, and then one request answers all that are asked
 * together. Kubo's answer ends at the first CID that is wrong or not pinned: the CIDs from there on are asked for one by one.
 */
export const recursiveStatuses = (rpc: KuboRpc, timeoutMs: number): Batches<CidText, IpfsPinStatus> =>
  new Batches(SHARED_MAX, async (calls, { signal }) => {
    const listed = new Map<CidText, IpfsPinStatus>()
    if (calls.length > 1) {
      const path = pathOf(calls.map(({ arg }) => arg))
      using deadline = rpc.deadline(`pin/ls of ${calls.length} CIDs`, timeoutMs, signal)
      for await (const answers of rpc.objects(pinned, { path, deadline, kind: 'short', isAnswer: () => true }))
        for (const { Cid, Type } of answers) listed.set(Cid, statusOf(Type))
    }
    for (const call of calls) {
      const status = listed.get(call.arg)
      if (status !== undefined) call.resolve(status)
      else
        pinLsCid(rpc, call.arg, -1, timeoutMs, signal).then(
          (found) => call.resolve(found),
          (err: unknown) => call.reject(err),
        )
    }
  })

/**
 * Finds the CIDs that have a recursive pin. Kubo can be asked for many at once, but its answer ends at the first CID
 * without a pin. If all are pinned, which is the usual case after their names have changed, one request is enough.
 */
export async function pinnedAmong(
  rpc: KuboRpc,
  cids: readonly CidText[],
  timeoutMs: number,
  signal: AbortSignal | undefined,
): Promise<ReadonlySet<CidText>> {
  const countPinned = async (asked: readonly CidText[]): Promise<number> => {
    const path = pathOf(asked)
    using deadline = rpc.deadline(path, timeoutMs, signal)
    let count = 0
    let hasFoundNone = false
    const isAnswer = (message: string): boolean => {
      hasFoundNone = isNotPinned(message)
      return hasFoundNone
    }
    for await (const answers of rpc.objects(pinned, { path, deadline, kind: 'short', isAnswer }))
      count += answers.length
    if (count === asked.length || hasFoundNone) return count
    throw new ClusterError('IPFS_FAILED', { why: `IPFS ended ${path} without having told of all` })
  }
  const found = new Set<CidText>()
  let rest = cids
  for (let count = 1; count > 0 && rest.length > 0; rest = rest.slice(count + 1)) {
    count = await countPinned(rest)
    for (const cid of rest.slice(0, count)) found.add(cid)
  }
  // When a CID without a pin comes first, mostly all that follow are new, too. Each needs a question of its own.
  if (rest.length >= BURST_FROM) {
    const unpinned = notPinnedIn(await unlessAborted(rpc.burst(rest.map((cid) => pathOf([cid]))), signal))
    rest = rest.filter((cid) => !unpinned.has(cid))
  }
  if (rest.length === 0) return found
  using deadline = rpc.deadline(`pin/ls of ${rest.length} CIDs`, timeoutMs, signal)
  const ask = async (cid: CidText): Promise<void> => {
    const path = pathOf([cid])
    const answer = await rpc.bytes({ path, deadline, kind: 'question', isAnswer: isNotPinned })
    if (answer.length > 0) found.add(cid)
  }
  await Promise.all(rest.map(ask))
  return found
}

/** Lists all pins. `timeoutMs` is the longest time without an answer, not that of the whole list. */
export async function* pinLs(
  rpc: KuboRpc,
  timeoutMs: number,
  signal: AbortSignal | undefined,
): AsyncGenerator<{ cid: CidText; status: IpfsPinStatus }> {
  for (const type of ['recursive', 'direct']) {
    const path = `pin/ls?stream=true&type=${type}`
    using deadline = rpc.deadline(path, timeoutMs, signal)
    for await (const answers of rpc.objects(pinned, { path, deadline, kind: 'short' })) {
      for (const { Cid, Type } of answers) yield { cid: canonicalCid(Cid), status: statusOf(Type) }
      deadline.restart()
    }
  }
}
