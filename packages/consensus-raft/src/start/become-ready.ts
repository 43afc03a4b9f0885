import { ClusterError, errorText } from '@cluster/interface'
import type { Membership } from '../session/membership.ts'
import type { RaftSession } from '../session/session.ts'
import type { Admission } from './admission.ts'
import type { StartDeps } from './deps.ts'
import { expectMembership } from './join.ts'
import { missedRemoval, ownViewOf } from './missed-removal.ts'
import { type Mismatch, PeersetCheck } from './peerset-check.ts'
import type { Entry } from './prepare.ts'
import { startTips } from './tips.ts'
import { WaitingReport } from './waiting.ts'

/**
 * Resolves when the peer is a member, follows a leader, and has applied everything committed before it started. Throws
 * if the start fails.
 */
export async function becomeReady(deps: StartDeps, session: RaftSession, entry: Entry): Promise<void> {
  const { network, clock, logger, signal } = deps
  const { membership } = session
  const report = new WaitingReport({
    clock,
    logger,
    members: () => membership.peers(),
    missing: () => membership.missing(),
    lastFailure: (id) => network.connections.lastFailure(id),
  })
  try {
    const ready = () => membership.whenReady({ signal, onWaiting: report.onWaiting })
    if (entry.admission === undefined) await startAsMember(deps, session, entry, { ready: ready(), report })
    else {
      report.onWaiting({ for: 'membership' })
      await entry.admission.ask(signal)
      await startAsJoiner(deps, membership, entry.admission, ready())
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
  deps: StartDeps,
  session: RaftSession,
  { isFirstStart }: Entry,
  { ready, report }: Omit<FirstStart, 'mismatch'>,
): Promise<void> {
  const mismatch = Promise.withResolvers<Mismatch>()
  const check = checkPeerset(deps, session.membership, mismatch.resolve)
  try {
    if (isFirstStart) {
      const settled = ready.then(() => check.settled())
      await firstStart(deps, session.membership, { ready: settled, mismatch: mismatch.promise, report })
    } else {
      const notRemoved = mismatch.promise.then((found) => assertNotRemoved(deps, session, found))
      await Promise.race([ready, notRemoved.then(() => ready)])
    }
  } finally {
    check.end()
  }
}

async function startAsJoiner(
  deps: StartDeps,
  membership: Membership,
  admission: Admission,
  ready: Promise<void>,
): Promise<void> {
  const { signal } = deps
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

/** Throws if the mismatch turns out to mean that this peer was removed while it was offline. */
async function assertNotRemoved(deps: StartDeps, session: RaftSession, found: Mismatch): Promise<void> {
  const { bootstrap, logger, signal } = deps
  const own = { ...ownViewOf(session, signal), hasBootstrapFlag: bootstrap.length > 0 }
  const error = await missedRemoval(deps, found, own).catch((err: unknown): undefined => {
    if (!signal.aborted) logger.warn(errorText(err))
  })
  if (error !== undefined) throw error
}

export function checkPeerset(
  deps: StartDeps,
  membership: Membership,
  onMismatch: (mismatch: Mismatch) => void,
  round = 0,
): PeersetCheck {
  const { network } = deps
  return new PeersetCheck({
    ...deps,
    members: () => membership.peers(),
    isConnected: (id) => network.connections.isConnected(id),
    addressesOf: (id) => network.book.addressesOf(id),
    onMismatch,
    round,
  })
}

interface FirstStart {
  readonly ready: Promise<void>
  readonly mismatch: Promise<Mismatch>
  readonly report: WaitingReport
}

/**
 * Waits for the first leader of a new cluster. Throws if none is elected within `bootstrapTimeoutMs`, or as soon as
 * another peer reports a different peerset.
 */
async function firstStart(
  { clock, logger, bootstrapTimeoutMs }: StartDeps,
  membership: Membership,
  { ready, mismatch, report }: FirstStart,
): Promise<void> {
  const timeout = Promise.withResolvers<never>()
  const onTimeout = () => {
    if (membership.leader() !== undefined) return
    logger.error(startTips(bootstrapTimeoutMs, report.missingText()))
    timeout.reject(new ClusterError('NO_LEADER', { waitedMs: bootstrapTimeoutMs, missing: [...membership.missing()] }))
  }
  // Start the timer only now, so that it excludes the time spent waiting for the other
  // initial peers to come up.
  const timer = bootstrapTimeoutMs > 0 ? clock.schedule(bootstrapTimeoutMs, onTimeout) : undefined
  const differs = mismatch.then((found): never => {
    throw new ClusterError('PEERSET_MISMATCH', found)
  })
  try {
    await Promise.race([ready, differs, timeout.promise])
  } finally {
    timer?.cancel()
  }
}
