import { ClusterError, errorText, type PeerId } from '@cluster/interface'
import { failureTolerance } from '@cluster/raft'
import type { Mismatch } from '../membership/verdict.ts'
import type { Membership } from '../session/membership.ts'
import { ownViewOf, type RaftSession } from '../session/session.ts'
import type { Admission } from './admission.ts'
import type { StartDeps } from './deps.ts'
import { expectMembership, learnAddresses } from './join.ts'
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
    // A first start has its own advice, and nothing to recover.
    lacksQuorum: () => !entry.isFirstStart && membership.leader() === undefined && !hasConnectedQuorum(membership),
  })
  try {
    const ready = () => membership.whenReady({ signal, onWaiting: report.onWaiting })
    if (entry.admission === undefined) await startAsMember(deps, session, entry, { ready: ready(), report })
    else {
      report.onWaiting({ for: 'membership' })
      await entry.admission.ask(signal, () => (membership.isMember(deps.self) ? membership.peers() : []))
      await learnAddresses(deps, entry.admission.target.peer, signal)
      await startAsJoiner(deps, membership, entry.admission, ready())
    }
  } finally {
    report.end()
  }
}

function hasConnectedQuorum(membership: Membership): boolean {
  const [voters, missing] = [membership.voters(), membership.missing()]
  return failureTolerance(voters.length, voters.filter((id) => !missing.includes(id)).length) >= 0
}

/**
 * Waits until this peer is ready, in the case where its own log already lists it as a member. Meanwhile, compares its
 * peerset with those of the other members. A mismatch has one of these causes:
 *
 * - On a first start, the peers were configured with different lists. They will never form one cluster.
 * - The other peer belongs to a different cluster and will never vote for this peer.
 * - This peer was removed while it was offline. No leader notifies it, so it would wait forever.
 */
async function startAsMember(
  deps: StartDeps,
  session: RaftSession,
  { isFirstStart }: Entry,
  { ready, report }: Omit<FirstStart, 'mismatch'>,
): Promise<void> {
  const ended = new AbortController()
  const { mismatch, settled } = deps.poller.comparePeersets(session.membership, ended.signal)
  try {
    if (isFirstStart) {
      await firstStart(deps, session.membership, { ready: ready.then(settled), mismatch, report })
    } else {
      const notRemoved = mismatch.then((found) => assertNotRemoved(deps, session, found))
      await Promise.race([ready, notRemoved.then(() => ready)])
    }
  } finally {
    ended.abort()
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

/**
 * Throws if the mismatch turns out to mean that this peer was removed while it was offline. A peer with `--bootstrap`
 * gets here if it could not reach any member at first.
 */
async function assertNotRemoved(deps: StartDeps, session: RaftSession, found: Mismatch): Promise<void> {
  const { poller, bootstrap, logger, signal } = deps
  const { peer } = found.difference
  const address = addressOf(deps, peer)
  const own = ownViewOf(session)
  const warn = () =>
    logger.warn(
      `${peer} reports that this peer was removed from the cluster. To rejoin: daemon --bootstrap ${address}; ` +
        'the old state is kept as a backup',
    )
  const isRemoved = await poller.isRemoval(found, own, signal, warn).catch((err: unknown) => {
    if (!signal.aborted) logger.warn(errorText(err))
  })
  if (!isRemoved) return
  if (bootstrap.length === 0) throw new ClusterError('REMOVED', {})
  const why = 'it was removed from the cluster before this start; it will rejoin the cluster when it is started again'
  throw new ClusterError('JOIN_REFUSED', { address, why }, { fix: 'start this peer again with --bootstrap' })
}

const addressOf = ({ network }: StartDeps, peer: PeerId): string => network.book.addressesOf(peer)[0] ?? `/p2p/${peer}`

interface FirstStart {
  readonly ready: Promise<unknown>
  readonly mismatch: Promise<Mismatch>
  readonly report: WaitingReport
}

/**
 * Waits for the first leader of a new cluster. Throws if none is elected within `bootstrapTimeoutMs`, or as soon as
 * another peer reports a different peerset.
 */
async function firstStart(
  deps: StartDeps,
  membership: Membership,
  { ready, mismatch, report }: FirstStart,
): Promise<void> {
  const { clock, logger, bootstrapTimeoutMs } = deps
  const timeout = Promise.withResolvers<never>()
  const onTimeout = () => {
    if (membership.leader() !== undefined) return
    logger.error(startTips(bootstrapTimeoutMs, report.missingText()))
    timeout.reject(new ClusterError('NO_LEADER', { waitedMs: bootstrapTimeoutMs, missing: [...membership.missing()] }))
  }
  // Start the timer only now, so that it excludes the time spent waiting for the other
  // initial peers to come up.
  const timer = bootstrapTimeoutMs > 0 ? clock.schedule(bootstrapTimeoutMs, onTimeout) : undefined
  const differs = mismatch.then(({ difference }): never => {
    throw new ClusterError('PEERSET_MISMATCH', { ...difference, address: addressOf(deps, difference.peer) })
  })
  try {
    await Promise.race([ready, differs, timeout.promise])
  } finally {
    timer?.cancel()
  }
}
