import { scanHistory } from '@cluster/accounts'
import {
  type AbortOptions,
  type ChangeOptions,
  type CidText,
  ClusterError,
  errorText,
  type Purged,
} from '@cluster/interface'
import { assertWritable, logPurge } from '@cluster/peer-kit'
import { callOrDefault, callWhileResponsive } from '@cluster/peer-kit/rpc'
import { callAll } from '@cluster/runtime'
import type { UndoDeps } from './deps.ts'
import { completeHistory, formerPins } from './queries.ts'

/** The timeout is this long because IPFS may have to unpin a million CIDs. */
const PURGE_TIMEOUT_MS = 3_600_000

/**
 * Ends the undo grace period of one or all operations on every peer. Peers that run Go keep no content for undo, so the
 * result omits them.
 */
export async function purgeAll(
  deps: UndoDeps,
  { operation, ...options }: { operation?: string | undefined } & ChangeOptions = {},
): Promise<readonly Purged[]> {
  const { self, peerSet, remote, clock } = deps
  assertWritable(deps)
  if (operation !== undefined) await assertExists(deps, operation, options)
  logPurge(deps, operation, options)
  const call = (peer: string, to: AbortOptions) =>
    peer === self
      ? purgeHere(deps, operation, to)
      : callWhileResponsive(deps, peer, to, (watched) => callOrDefault(remote, 'purge', peer, operation, watched))
  const results: Purged[] = []
  // Without a membership, a peer that is offline is not listed, but keeps the content all the same.
  const peers = [...new Set([...peerSet.storagePeers(), ...(deps.policy.sync.offlinePeers?.() ?? [])])]
  for await (const reply of callAll(peers, call, { ...options, clock, limitMs: PURGE_TIMEOUT_MS })) {
    const { peer } = reply
    if ('error' in reply) results.push({ peer, pins: 0, error: errorText(reply.error) })
    else if (reply.value !== 'unsupported') results.push({ peer, pins: reply.value, error: '' })
  }
  return results.sort((a, b) => (a.peer < b.peer ? -1 : 1))
}

async function assertExists(deps: UndoDeps, operation: string, options: AbortOptions): Promise<void> {
  for await (const _ of formerPins(deps, { ...options, operation })) return
  const rows = deps.consensus.accountLog?.rows
  for await (const chunk of rows ? scanHistory(rows, { operation }, options) : []) if (chunk.length > 0) return
  throw new ClusterError('OPERATION_NOT_FOUND', { operation })
}

/**
 * Ends the undo grace period of one or all operations on this peer. Waits until IPFS has unpinned the affected CIDs, so
 * that garbage collection can free their blocks. Returns the number of those CIDs.
 */
export async function purgeHere(deps: UndoDeps, operation: string | undefined, options: AbortOptions): Promise<number> {
  const { history, tracker, capacity } = deps
  await completeHistory(deps, options)
  let pins = 0
  const inPinset: CidText[] = []
  for await (const cids of history.grace.release((_, held) => (operation ?? held) === held, options)) {
    capacity.sizes.forget(cids)
    const unpinned = await tracker.released.unpin(cids)
    pins += unpinned.queued
    inPinset.push(...unpinned.inPinset)
  }
  await tracker.released.whenUnpinned(inPinset, options)
  return pins
}
