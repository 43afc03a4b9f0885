import type { ComposedPeer } from '@cluster/core'
import { ClusterError, errorText } from '@cluster/interface'
import type { Admission } from './admission.ts'
import { expectMembership } from './join.ts'
import { missedRemoval, ownViewOf } from './missed-removal.ts'
import type { OpenedPeer } from './open-peer.ts'
import { type Mismatch, PeersetCheck } from './peerset-check.ts'
import type { Base } from './prepare-peer.ts'
import { startTips } from './tips.ts'
import { WaitingReport } from './waiting.ts'

export interface Readiness {
  readonly signal: AbortSignal
  /** Called if the peer turns out to have been removed while it was offline. The peer must then exit with `error`. */
  readonly onMissedRemoval: (error: ClusterError) => void
}

/**
 * Resolves when the peer is a member, follows a leader, and has applied everything committed before it started. Throws
 * if the start fails.
 */
export async function becomeReady(base: Base, opened: OpenedPeer, readiness: Readiness): Promise<void> {
  const { options, network } = base
  const { peer, admission } = opened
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
    if (admission === undefined) await startAsMember(base, opened, { ready: ready(), report, ...readiness })
    else {
      report.onWaiting({ for: 'membership' })
      await admission.ask(signal)
      await startAsJoiner(base, peer, admission, { ready: ready(), signal })
    }
  } finally {
    report.end()
  }
}

/**
 * Waits until this peer is ready, in the case where its own log already lists it as a member. Meanwhile, compares its
 * peerset with those of the other members.
 */
async function startAsMember(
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
        .then((found) => handleMismatch(base, peer, found, readiness))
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

async function startAsJoiner(
  base: Base,
  { membership }: ComposedPeer,
  admission: Admission,
  { ready, signal }: { ready: Promise<void>; signal: AbortSignal },
): Promise<void> {
  const deps = joinDeps(base)
  const ended = new AbortController()
  const either = AbortSignal.any([signal, ended.signal])
  // `rejoined` and `listed` run in the background. If either rejects, the start fails. If either resolves, the start
  // still waits for `ready`.
  const rejoined = admission.rejoinIfNeeded(either)
  const listed = expectMembership(deps, admission.target, {
    isMember: () => membership.isMember(deps.self),
    isJoining: () => admission.isJoining,
    signal: either,
  })
  // If the peer is leaving and rejoining the cluster, `ready` may resolve because of its old membership. In that case,
  // also wait for the rejoin to finish.
  const joined = ready.then(() => (admission.isJoining ? rejoined : undefined))
  try {
    await Promise.race([joined, rejoined.then(() => ready), listed.then(() => ready)])
  } finally {
    ended.abort()
  }
}

async function handleMismatch(
  base: Base,
  peer: ComposedPeer,
  found: Mismatch,
  { signal, onMissedRemoval }: Readiness,
): Promise<void> {
  const hasBootstrapFlag = base.options.bootstrap.length > 0
  const error = await missedRemoval(joinDeps(base), found, { ...ownViewOf(peer, signal), hasBootstrapFlag })
  if (error !== undefined) onMissedRemoval(error)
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

/**
 * Waits for the first leader of a new cluster. Throws if none is elected within wait_for_leader_timeout, or as soon as
 * another peer reports a different peerset.
 */
async function firstStart(
  { options, settings }: Base,
  { membership }: ComposedPeer,
  { ready, mismatch, report }: FirstStart,
): Promise<void> {
  const { clock, logger } = options
  const timeout = Promise.withResolvers<never>()
  const { waitForLeaderMs } = settings
  const onTimeout = () => {
    if (membership.leader() !== undefined) return
    logger.child('cluster').error(startTips(waitForLeaderMs, report.missingText()))
    timeout.reject(new ClusterError('NO_LEADER', { waitedMs: waitForLeaderMs, missing: [...membership.missing()] }))
  }
  // Start the `wait_for_leader_timeout` timer only now, so that it excludes the time spent waiting for the other
  // initial peers to come up.
  const timer = waitForLeaderMs > 0 ? clock.schedule(waitForLeaderMs, onTimeout) : undefined
  const differs = mismatch.then((found): never => {
    throw new ClusterError('PEERSET_MISMATCH', found)
  })
  try {
    await Promise.race([ready, differs, timeout.promise])
  } finally {
    timer?.cancel()
  }
}
