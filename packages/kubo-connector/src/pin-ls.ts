import { type CidText, ClusterError, IpfsPinStatus } from '@cluster/interface'
import { Batches, unlessAborted } from '@cluster/runtime'
import { canonicalCid } from '@cluster/runtime/forms'
import * as z from 'zod'
import { isNotPinned, notPinnedIn } from './names.ts'
import type { KuboRpc } from './rpc.ts'

/**
 * Lookups are pipelined on a new connection only if there are at least this many. For fewer lookups, separate requests
 * use less CPU.
 */
const MIN_BURST = 6
/** Maximum CIDs per request. They are passed in the URL. */
const BATCH_MAX = 100

/**
 * For lookups that stand in for a pin request. A cluster's proxy then fails for a pin that none of its peers holds yet,
 * which it would otherwise list. Kubo ignores the parameter.
 */
const STORED = '&require-stored=true'

const pinned = z.object({ Cid: z.string(), Type: z.string() })

const STATUSES: Readonly<Record<string, IpfsPinStatus>> = {
  direct: IpfsPinStatus.direct,
  recursive: IpfsPinStatus.recursive,
  indirect: IpfsPinStatus.indirect,
}

/** Parses Kubo's pin type. Only the first word counts, since more may follow, as in `indirect through Qm…`. */
const statusOf = (type: string): IpfsPinStatus => STATUSES[type.split(' ')[0] ?? ''] ?? IpfsPinStatus.bug

export const lookupPath = (cid: CidText, depth: number, { requiresStored = false }): string =>
  `pin/ls?stream=true&arg=${cid}&type=${depth === 0 ? 'direct' : 'recursive'}${requiresStored ? STORED : ''}`

export async function pinLsCid(
  rpc: KuboRpc,
  cid: CidText,
  depth: number,
  timeoutMs: number,
  signal: AbortSignal | undefined,
  { requiresStored = false } = {},
): Promise<IpfsPinStatus> {
  const path = lookupPath(cid, depth, { requiresStored })
  using deadline = rpc.deadline(path, timeoutMs, signal)
  let status: IpfsPinStatus = IpfsPinStatus.unpinned
  for await (const batch of rpc.objects(pinned, { path, deadline, kind: 'short', isExpectedError: isNotPinned })) {
    for (const result of batch) status = statusOf(result.Type)
  }
  return status
}

/** Whether a status is the one that a pin of this depth needs. */
export const isPinnedAt = (depth: number, status: IpfsPinStatus): boolean =>
  status === (depth === 0 ? IpfsPinStatus.direct : IpfsPinStatus.recursive)

const pathOf = (cids: readonly CidText[]): string => `pin/ls?stream=true&arg=${cids.join('&arg=')}&type=recursive`

/**
 * Batches lookups of recursive pins. The CIDs are nearly always pinned, so one request usually answers the whole batch.
 * Kubo's response stops at the first invalid or unpinned CID; the remaining CIDs are then looked up one by one.
 */
export const recursiveStatuses = (rpc: KuboRpc, timeoutMs: number): Batches<CidText, IpfsPinStatus> =>
  new Batches(BATCH_MAX, async (calls, { signal }) => {
    const listed = new Map<CidText, IpfsPinStatus>()
    if (calls.length > 1) {
      const path = pathOf(calls.map(({ arg }) => arg))
      using deadline = rpc.deadline(`pin/ls of ${calls.length} CIDs`, timeoutMs, signal)
      for await (const batch of rpc.objects(pinned, { path, deadline, kind: 'short', isExpectedError: () => true }))
        for (const { Cid, Type } of batch) listed.set(Cid, statusOf(Type))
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
 * Returns the CIDs that are pinned recursively. Kubo accepts many CIDs per request, but its response stops at the first
 * unpinned one. If all are pinned, which is typical when existing pins are only renamed, one request is enough.
 */
export async function pinnedAmong(
  rpc: KuboRpc,
  cids: readonly CidText[],
  timeoutMs: number,
  signal: AbortSignal | undefined,
): Promise<ReadonlySet<CidText>> {
  const countPinned = async (queried: readonly CidText[]): Promise<number> => {
    const path = pathOf(queried) + STORED
    using deadline = rpc.deadline(path, timeoutMs, signal)
    let count = 0
    let hitUnpinned = false
    let unpinnedAt = -1
    const isExpectedError = (message: string): boolean => {
      hitUnpinned = isNotPinned(message)
      unpinnedAt = queried.findIndex((cid) => message.includes(`'${cid}'`))
      return hitUnpinned
    }
    for await (const batch of rpc.objects(pinned, { path, deadline, kind: 'short', isExpectedError }))
      count += batch.length
    // A cluster's proxy names the first unpinned CID without listing the pinned ones before it.
    if (count === queried.length || hitUnpinned) return Math.max(count, unpinnedAt)
    throw new ClusterError('IPFS_FAILED', { why: `IPFS ended ${path} without reporting every CID` })
  }
  const found = new Set<CidText>()
  let rest = cids
  for (let count = 1; count > 0 && rest.length > 0; rest = rest.slice(count + 1)) {
    count = await countPinned(rest)
    for (const cid of rest.slice(0, count)) found.add(cid)
  }
  // If the first CID of a request was not pinned, the remaining CIDs are usually not pinned either. Each of them then
  // needs its own request, so pipeline those requests.
  if (rest.length >= MIN_BURST) {
    const unpinned = notPinnedIn(await unlessAborted(rpc.burst(rest.map((cid) => pathOf([cid]))), signal))
    rest = rest.filter((cid) => !unpinned.has(cid))
  }
  if (rest.length === 0) return found
  using deadline = rpc.deadline(`pin/ls of ${rest.length} CIDs`, timeoutMs, signal)
  const lookUp = async (cid: CidText): Promise<void> => {
    const path = pathOf([cid]) + STORED
    const result = await rpc.bytes({ path, deadline, kind: 'lookup', isExpectedError: isNotPinned })
    if (result.length > 0) found.add(cid)
  }
  await Promise.all(rest.map(lookUp))
  return found
}

/** Lists all pins. `timeoutMs` is an idle timeout, not a limit for the whole list. */
export async function* pinLs(
  rpc: KuboRpc,
  timeoutMs: number,
  signal: AbortSignal | undefined,
): AsyncGenerator<{ cid: CidText; status: IpfsPinStatus }> {
  for (const type of ['recursive', 'direct']) {
    const path = `pin/ls?stream=true&type=${type}`
    using deadline = rpc.deadline(path, timeoutMs, signal)
    for await (const batch of rpc.objects(pinned, { path, deadline, kind: 'short' })) {
      for (const { Cid, Type } of batch) yield { cid: canonicalCid(Cid), status: statusOf(Type) }
      deadline.restart()
    }
  }
}
