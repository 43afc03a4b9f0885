import { scanHistory, targetOf } from '@cluster/accounts'
import { type AbortOptions, assertNotDiverged, type CidText, type PeerId } from '@cluster/interface'
import { parseOperation } from '@cluster/peer-kit'
import type { HistoryPage, HistoryRequest } from '@cluster/peer-kit/rpc'
import { callOrDefault } from '@cluster/peer-kit/rpc'
import { CidSet } from '@cluster/pinset'
import { PEER_TIMEOUT_MS, within } from '@cluster/runtime'
import type { UndoDeps } from './deps.ts'
import { bufferOf, decodeEntry, encodeEntry, entryKey, formerPin } from './entry.ts'
import { isStartedBy } from './grace-periods.ts'

const PAGE_BYTES = 1 << 20
const LOGGED_MAX = 1_000
const DIVERGED = 'a raft snapshot removed pins that have no unpin in the history'
const LOST = 'no peer has the history that says why some pins were removed'

/**
 * Returns the next page of history entries in a range, for a peer that skipped those entries by installing a snapshot.
 */
export async function historyPage(
  { history, clock, consensus }: UndoDeps,
  { after, through }: HistoryRequest,
  options: AbortOptions,
): Promise<HistoryPage> {
  assertNotDiverged(consensus.divergence())
  const isComplete = history.isCompleteAfter(after) && consensus.stateAge().appliedIndex >= through
  const entries: HistoryPage['entries'][number][] = []
  let bytes = 0
  for await (const chunk of history.entries({ ...options, after, through })) {
    for (const entry of chunk) {
      if (bytes >= PAGE_BYTES) return { entries, hasMore: true, isComplete, truncated: [] }
      const period = history.gracePeriods.getPinned(formerPin(entry).cid)
      const heldMs = period !== undefined && isStartedBy(period, entry) ? Math.max(period.until - clock.now(), 1) : 0
      const value = bufferOf(encodeEntry(entry)).toString('base64')
      entries.push({ index: entry.index, value, heldMs })
      bytes += value.length
    }
  }
  return { entries, hasMore: false, isComplete, truncated: history.truncated }
}

/**
 * Fetches the history entries that this peer skipped by installing a snapshot. This is finished when one member has
 * sent all of them, or when a majority of the voters have each sent what they have. Returns false if it is not
 * finished yet.
 */
export async function fillGap(deps: UndoDeps, options: AbortOptions): Promise<boolean> {
  const { history, consensus, policy, self, logger } = deps
  const { gap } = history
  if (gap === undefined) return true
  const { members } = policy.logPeers()
  const { leader } = consensus.status()
  const others = members.filter((peer) => peer !== self).sort((a, b) => Number(b === leader) - Number(a === leader))
  const truncated: string[] = []
  const replied = new Set([self])
  let isComplete = false
  for (const peer of others) {
    try {
      const last = await fetchFrom(deps, peer, gap, options)
      truncated.push(...last.truncated)
      isComplete = last.isComplete
      if (isComplete) break
      replied.add(peer)
    } catch (err) {
      options.signal?.throwIfAborted()
      logger.debug('cannot fetch the history', { peer, err })
    }
  }
  const { voters } = policy.logPeers()
  const hasMajority = 2 * voters.filter((peer) => replied.has(peer)).length > voters.length
  if (isComplete && gap.after > 0) await keepUnexplained(deps, gap, DIVERGED, options)
  // A peer that commits alone may have lost the pins too, so its tracker makes them orphans, which do not expire.
  if (!isComplete && hasMajority && gap.after === 0 && !policy.commitsAlone)
    await keepUnexplained(deps, gap, LOST, options)
  if (isComplete || hasMajority) await history.closeGap(gap.through, { isComplete, truncated })
  return history.gap === undefined
}

/**
 * Starts a grace period for pins that disappeared when this peer installed a snapshot, although the history has no
 * unpin for them. That happens if the snapshot came from a peer whose pinset has diverged from this peer's. Such a
 * divergence can go unnoticed if disks were rolled back and the two pinsets could not be compared. It also
 * happens if this peer has lost its history, with the grace periods, and no other peer can replace it.
 */
async function keepUnexplained(deps: UndoDeps, gap: HistoryRequest, why: string, options: AbortOptions): Promise<void> {
  const { history, tracker, logger } = deps
  const unpinned = new CidSet()
  for await (const chunk of history.entries(options))
    for (const entry of chunk) if (entry.change === 'unpin') unpinned.add(formerPin(entry).cid)
  for await (const { cid, index, operation } of endedRequests(deps, gap.after, options)) {
    unpinned.add(cid)
    history.grace.fillRemoval(cid, index, operation)
  }
  const found = { pins: 0, cids: [] as CidText[] }
  for await (const cid of tracker.released.unwanted(options)) {
    if (unpinned.has(cid) || !history.grace.keepUnexplained(cid, gap.through)) continue
    if (++found.pins <= LOGGED_MAX) found.cids.push(cid)
  }
  unpinned.clear()
  if (found.pins === 0) return
  logger.error(
    `${why}: their content is kept for removal_grace_period. Pin them again, unless they were deliberately unpinned longer ago than history_retention`,
    found,
  )
}

/** A released version, or any other request whose content is not held, is only in the history of its account. */
async function* endedRequests({ consensus }: UndoDeps, after: number, options: AbortOptions) {
  const rows = consensus.accountLog?.rows
  for await (const chunk of rows ? scanHistory(rows, {}, options) : [])
    for (const { index, former } of chunk) {
      const operation = index > after && former.change === 'unpin' ? parseOperation(former.operation) : undefined
      if (operation?.hasGrace === false && former.request !== undefined)
        yield { cid: targetOf(former.request).cid, index, operation }
    }
}

async function fetchFrom(
  { history, remote, clock }: UndoDeps,
  peer: PeerId,
  { after: first, through }: HistoryRequest,
  options: AbortOptions,
): Promise<HistoryPage> {
  let isComplete = true
  for (let after = first; ;) {
    const request = { after, through }
    const page = await within(clock, PEER_TIMEOUT_MS, options, (to) =>
      callOrDefault(remote, 'history', peer, request, to),
    )
    isComplete &&= page.isComplete
    for (const { index, value, heldMs } of page.entries) {
      if (index <= after || index > through) throw new RangeError(`log index ${index} is outside the requested range`)
      const entry = decodeEntry(entryKey(index), Buffer.from(value, 'base64'))
      history.fill({ ...entry, recordedAt: Math.min(entry.recordedAt, Math.round(clock.now())) }, heldMs)
      after = index
    }
    await history.flush()
    if (!page.hasMore || page.entries.length === 0) return { ...page, isComplete }
  }
}
