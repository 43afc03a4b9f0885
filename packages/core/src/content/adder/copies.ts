/** An upload succeeds only if its copies exist (docs/internals/replication.md#when-an-upload-succeeds). */

import {
  ClusterError,
  errorText,
  isAllocatedTo,
  isClusterError,
  type PeerId,
  type Pin,
  PinType,
} from '@cluster/interface'
import { livePeers } from '@cluster/peer-kit'
import type { Receipt } from '@cluster/replica'
import type { AddDeps } from './deps.ts'
import type { Job } from './job.ts'

const FULL = 'it is full'
const NOT_PINNED = 'the upload was not pinned'
/** An account sees the cluster as one peer. */
const ACCOUNT_FIX = 'keep the original, and ask an administrator to check the peers'

/** Why each peer has no copy. */
type Causes = Map<PeerId, string>

const causesOf = ({ failures }: Receipt): Causes =>
  new Map([...failures].map(([peer, err]) => [peer, isClusterError(err, 'PEER_FULL') ? FULL : errorText(err)]))

/** Call this before the commit, with the peers that have the content or can fetch it. Throws if they are too few. */
export function assertMinimum(job: Job, minimum: number, peers: readonly PeerId[], receipt: Receipt): void {
  if (!job.deps.holdings.verdicts.byCopies(minimum, peers).isStored)
    throw missedMinimum(job, minimum, peers, causesOf(receipt), NOT_PINNED)
}

/** Call this before the commit. Throws unless the peers that have taken the upload are enough by themselves. */
export function assertReceived(job: Job, pin: Omit<Pin, 'cid'>, receipt: Receipt): void {
  const { holdings, capacity } = job.deps
  const minimum = pin.replicationFactorMin
  if (holdings.verdicts.byCopies(minimum, receipt.receivers).isStored) return
  const causes = causesOf(receipt)
  for (const peer of holdings.verdicts.expectedPeers(pin)) if (capacity.isFull(peer)) causes.set(peer, FULL)
  throw missedMinimum(job, minimum, receipt.receivers, causes, NOT_PINNED)
}

export interface Committed {
  /** The pin that is in effect, whose minimum may be that of an earlier one. */
  readonly pin: Pin
  readonly receipt: Receipt
}

/**
 * Resolves when the pins of an upload have their copies, which the peers that were not sent the blocks have to fetch.
 * Throws if one misses its minimum. If factor -1 yields a single copy, returns a message that says why.
 */
export async function awaitCopies(job: Job, all: readonly Committed[]): Promise<string | undefined> {
  let singleCopy: string | undefined
  // IPFS pins the shards of sharded content, and never its root.
  for (const committed of all.filter(({ pin }) => pin.type !== PinType.meta)) {
    await awaitProtected(job, committed)
    singleCopy ??= await awaitMinimum(job, committed)
  }
  return singleCopy
}

async function awaitMinimum(job: Job, { pin, receipt }: Committed): Promise<string | undefined> {
  const { deps } = job
  const minimum = pin.replicationFactorMin
  // A receiver keeps no copy of a pin that is allocated to other peers.
  const holders = receipt.receivers.filter((peer) => isAllocatedTo(pin, peer))
  const isEnough = (more: readonly PeerId[] = []) =>
    deps.holdings.verdicts.byCopies(minimum, [...holders, ...more]).isStored
  if (isEnough()) return undefined

  const others = deps.holdings.verdicts.expectedPeers(minimum > 0 ? pin : { allocations: [] })
  const causes = causesOf(receipt)
  for (const peer of others.filter((other) => !holders.includes(other) && !causes.has(other))) {
    const cause = knownCause(deps, pin, peer)
    if (cause !== undefined) causes.set(peer, cause)
  }
  // A full peer takes no upload, but may have the content from an earlier one.
  const full = [...causes.keys()].filter((peer) => causes.get(peer) === FULL && isAllocatedTo(pin, peer))
  const peers = [...full, ...others.filter((peer) => !holders.includes(peer) && !causes.has(peer))]
  const wait = { cid: pin.cid, since: pin.timestamp, peers, full, isEnough }
  const { pinned, lacking } = await deps.holdings.whenPinned(wait, job.signal)
  holders.push(...pinned)
  if (isEnough()) return undefined
  for (const [peer, status] of lacking) if (!causes.has(peer)) causes.set(peer, status)
  if (minimum > 0) throw missedMinimum(job, minimum, holders, causes, `${pin.cid} is pinned, but not safe yet`)
  if (holders.length > 0 && holders.every((peer) => deps.policy.membershipOf(peer) === 'non-member'))
    throw new ClusterError('IPFS_FAILED', {
      why: `${pin.cid} is pinned, but the only peer that took it has been removed from the cluster. Fix: keep the original, and repeat the upload`,
    })
  const then = 'The cluster then makes the other copies. If one copy is enough, use replication factor 1'
  return `the upload is pinned, but only one copy is confirmed${explain(job, holders, causes, then)}`
}

/** Why it is of no use to wait for a peer. */
function knownCause(deps: AddDeps, pin: Pin, peer: PeerId): string | undefined {
  // A connected peer is asked even if it counts as down: it may have just returned.
  const mayAnswer = deps.isConnected(peer) || (livePeers(deps).includes(peer) && deps.placement.isUp(peer))
  if (!mayAnswer) return 'it is down'
  if (deps.capacity.isFull(peer)) return FULL
  if (deps.adminStates.has('leave', peer)) return 'it is leaving the cluster'
  return isAllocatedTo(pin, peer) ? undefined : 'the existing pin of this content is not allocated to it'
}

/**
 * Resolves when the blocks that `receivers` have stored are safe from garbage collection. A Go peer may have collected
 * them at any time, so if no other peer has them, only its IPFS pin proves that they are stored.
 */
async function awaitProtected(job: Job, { pin, receipt: { receivers } }: Committed): Promise<void> {
  const { self, remote, holdings } = job.deps
  const isProtected = () => receivers.some((peer) => peer === self || !remote.isGo(peer))
  if (isProtected()) return
  const peers = receivers.filter((peer) => isAllocatedTo(pin, peer))
  const isEnough = (pinned: readonly PeerId[]) => pinned.length > 0
  const { pinned, lacking } = await holdings.whenPinned({ cid: pin.cid, peers, isEnough }, job.signal)
  // A peer that has just started counts as Go until it is identified.
  if (pinned.length > 0 || peers.length === 0 || isProtected()) return
  const failures = [...lacking].map(([peer, status]) => `${peer} has not pinned ${pin.cid} (${status})`)
  throw new ClusterError('IPFS_FAILED', {
    why: `${failures.join('; ')}. A Go peer does not protect an upload from garbage collection. Keep the original, and run the command again`,
  })
}

function missedMinimum(job: Job, minimum: number, holders: readonly PeerId[], causes: Causes, outcome: string) {
  const { confirmed } = job.deps.holdings.verdicts.byCopies(minimum, holders)
  const then = 'Then repeat the upload, or repeat it with a lower minimum replication factor'
  // Factor -1 can only miss its second copy.
  const required = minimum > 0 ? minimum : 2
  const why = `${outcome}: it has only ${confirmed} of ${required} required copies${explain(job, holders, causes, then)}`
  return new ClusterError([...causes.values()].includes(FULL) ? 'PEER_FULL' : 'IPFS_FAILED', { why })
}

/** The end of a message: where the copies are, why the other peers have none, and the fix. */
function explain({ deps, owner }: Job, holders: readonly PeerId[], causes: Causes, then: string): string {
  if (owner?.name) return `. Fix: ${ACCOUNT_FIX}`
  const nameOf = (peer: PeerId) => deps.peerNames.nameOf(peer) || peer
  const lacking = [...causes].filter(([peer]) => !holders.includes(peer))
  const isShared = deps.holdings.verdicts.byCopies(1, holders).confirmed < holders.length
  const reasons = [
    ...lacking.map(([peer, cause]) => `${nameOf(peer)} has none (${cause})`),
    ...(isShared ? ['peers that share an IPFS node have one copy between them'] : []),
  ]
  const fixes = [
    'keep the original',
    ...(lacking.some(([, cause]) => cause === FULL) ? ['make room on the full peers'] : []),
    ...(lacking.some(([, cause]) => cause !== FULL)
      ? ['start, repair or make room on the peers that lack it, or remove those that are gone with "peers rm"']
      : []),
    ...(isShared ? ['give each peer its own IPFS node'] : []),
  ]
  const where = holders.length === 0 ? '' : `, on ${holders.map(nameOf).join(', ')}`
  return `${where}; ${reasons.join('; ')}. Fix: ${fixes.join(', and ')}. ${then}`
}
