import type { ComposedPeer } from '@cluster/core'
import { ClusterError, errorText } from '@cluster/interface'
import type { Entrance } from './entrance.ts'
import { expectMembership } from './join.ts'
import { missedRemoval, ownViewOf } from './missed-removal.ts'
import type { OpenedPeer } from './open-peer.ts'
import { type Mismatch, PeersetCheck } from './peerset-check.ts'
import type { Base } from './prepare-peer.ts'
import { startTips } from './tips.ts'
import { WaitingReport } from './waiting.ts'

export interface Readiness {
  readonly signal: AbortSignal
  /** Called with the error to end with, if the peer was removed while it was off. */
  readonly onMissedRemoval: (end: ClusterError) => void
}

/**
 * Resolves when the peer is a member, follows a leader, and has everything that was committed before it started. Throws
 * if the start has failed.
 */
export async function becomeReady(base: Base, opened: OpenedPeer, readiness: Readiness): Promise<void> {
  const { options, network } = base
  const { peer, entrance } = opened
  const { membership } = peer
  const { signal } = readiness
  const report = new WaitingReport({
    clock: options.clock,
    logger: options.logger.child('cluster'),
    members: () => membership.peers(),
    missing: () => membership.missing(),
    lastFailure: (id) => network.connections.lastFailure(id),
  })
  try {
    const ready = () => membership.whenReady({ signal, onWaiting: report.onWaiting })
    if (entrance === undefined) await meetMembers(base, opened, { ready: ready(), report, ...readiness })
    else {
      report.onWaiting({ for: 'membership' })
      await entrance.ask(signal)
      await enter(base, peer, entrance, { ready: ready(), signal })
    }
  } finally {
    report.end()
  }
}

/** For a peer that is a member by its own log. This compares its peerset with those of the others. */
async function meetMembers(
  base: Base,
  { peer, isFirstStart }: OpenedPeer,
  { ready, report, ...readiness }: Readiness & { readonly ready: Promise<void>; readonly report: WaitingReport },
): Promise<void> {
  const mismatch = Promise.withResolvers<Mismatch>()
  const check = checkPeerset(base, peer.membership, mismatch.resolve)
  try {
    if (isFirstStart) {
      const settled = ready.then(() => check.settled())
      await firstStart(base, peer, { ready: settled, mismatch: mismatch.promise, report })
    } else {
      mismatch.promise
        .then((found) => missed(base, peer, found, readiness))
        .catch((err: unknown) => {
          if (!readiness.signal.aborted) base.options.logger.child('cluster').warn(errorText(err))
        })
      await ready
    }
  } finally {
    check.end()
  }
}

export const joinDeps = ({ options, network, rpc }: Base) => ({
  self: options.identity.id,
  network,
  remote: rpc.remote,
  clock: options.clock,
  logger: options.logger.child('cluster'),
})

async function enter(
  base: Base,
  { membership }: ComposedPeer,
  entrance: Entrance,
  { ready, signal }: { ready: Promise<void>; signal: AbortSignal },
): Promise<void> {
  const deps = joinDeps(base)
  const ended = new AbortController()
  const either = AbortSignal.any([signal, ended.signal])
  // Both continue to wait for `ready` when they are done. If one of them fails, the start fails.
  const again = entrance.askAgainIfNeeded(either)
  const listed = expectMembership(deps, entrance.target, {
    isMember: () => membership.isMember(deps.self),
    isAsking: () => entrance.isAsking,
    signal: either,
  })
  // If the peer is just joining again, `ready` may be about its earlier membership, so that it must wait for the new one.
  const isIn = ready.then(() => (entrance.isAsking ? again : undefined))
  try {
    await Promise.race([isIn, again.then(() => ready), listed.then(() => ready)])
  } finally {
    ended.abort()
  }
}

async function missed(
  base: Base,
  peer: ComposedPeer,
  found: Mismatch,
  { signal, onMissedRemoval }: Readiness,
): Promise<void> {
  const isToJoin = base.options.bootstrap.length > 0
  const end = await missedRemoval(joinDeps(base), found, { ...ownViewOf(peer, signal), isToJoin })
  if (end !== undefined) onMissedRemoval(end)
}

export function checkPeerset(
  { options, network, rpc }: Base,
  membership: ComposedPeer['membership'],
  onMismatch: (mismatch: Mismatch) => void,
): PeersetCheck {
  return new PeersetCheck({
    self: options.identity.id,
    remote: rpc.remote,
    members: () => membership.peers(),
    isConnected: (id) => network.connections.isConnected(id),
    addressesOf: (id) => network.book.addressesOf(id),
    onMismatch,
    clock: options.clock,
    logger: options.logger.child('cluster'),
  })
}

interface FirstStart {
  readonly ready: Promise<void>
  readonly mismatch: Promise<Mismatch>
  readonly report: WaitingReport
}

/** A first start fails after wait_for_leader_timeout, or at once if another peer has a different peerset. */
async function firstStart(
  { options, settings }: Base,
  { membership }: ComposedPeer,
  { ready, mismatch, report }: FirstStart,
): Promise<void> {
  const { clock, logger } = options
  const late = Promise.withResolvers<never>()
  const { waitForLeaderMs } = settings
  const onLate = () => {
    if (membership.leader() !== undefined) return
    logger.child('cluster').error(startTips(waitForLeaderMs, report.missingText()))
    late.reject(new ClusterError('NO_LEADER', { waitedMs: waitForLeaderMs, missing: [...membership.missing()] }))
  }
  // The time starts now. Before this, the peer has waited for the others, and now they are there.
  const timer = waitForLeaderMs > 0 ? clock.schedule(waitForLeaderMs, onLate) : undefined
  const differs = mismatch.then((found): never => {
    throw new ClusterError('PEERSET_MISMATCH', found)
  })
  try {
    await Promise.race([ready, differs, late.promise])
  } finally {
    timer?.cancel()
  }
}
