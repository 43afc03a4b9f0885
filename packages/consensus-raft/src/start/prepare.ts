import { isClusterError, type MultiaddrText, type PeerId } from '@cluster/interface'
import type { Configuration } from '@cluster/raft'
import { initialVoters } from '../config/init-peerset.ts'
import type { Origin } from '../storage/origin.ts'
import { contentOf, type LogContent, type OwnLog } from '../storage/own-log.ts'
import { RaftFolder } from '../storage/raft-folder.ts'
import { Admission } from './admission.ts'
import type { StartDeps } from './deps.ts'
import { contactTarget, othersAmong, type Target } from './join.ts'
import { leftOutFile } from './left-out.ts'
import { type Decision, mustKeep, nextStep, type Reply, type StartInput } from './next-step.ts'
import { pinsetOnDisk } from './own-pinset.ts'
import { leaveSecondCluster, olderClusterOf, originOf } from './second-cluster.ts'
import { setLogAside } from './set-aside.ts'
import { askWhoHasLog, configurationOf, REUSING_PEERSET } from './without-log.ts'

/**
 * How long a peer that is already a member waits for a reply from its `--bootstrap` address. Without a reply, it
 * resumes with its existing log. The wait is short, because the remote peer may be starting at the same time.
 */
const MEMBER_TIMEOUT_MS = 1_000

const EMPTY: LogContent = { log: 'none', members: [], hasTermOnly: false }

/** How this peer enters its cluster. An existing member that resumes with its log has none of these fields. */
export interface Entry {
  /** Set if the log is empty and this peer bootstraps a new cluster: the initial peerset of that cluster. */
  readonly bootstrap?: Configuration
  /**
   * True if this peer bootstraps a cluster together with other peers. The start then fails if no leader is elected
   * within `bootstrapTimeoutMs`. Giving up is safe, because nothing has been committed yet, and the likely cause is a
   * configuration error.
   */
  readonly isFirstStart?: boolean
  /** Set if the cluster has yet to admit the peer. */
  readonly admission?: Admission
  /** Whether this peer is, and always was, the only member of its cluster. */
  readonly wasAlwaysAlone?: boolean
  /** Logs the decision. Call this once the log is open. */
  readonly announce?: () => void
}

/**
 * Works out how this peer enters a cluster (see `nextStep`) and prepares its directory. `hasLog` is false if
 * there is certainly no log, which reading would create.
 *
 * - Joining never deletes data: the old state is renamed, and only after a member of the cluster has responded.
 * - A log that may be the only good one of its cluster is not even renamed: see `mustKeep`.
 * - A join request is persisted. A peer that restarts before it has joined retries instead of bootstrapping a cluster.
 * - A peer that was removed or has left does not bootstrap a cluster either. It throws REMOVED on every restart.
 */
export async function prepareEntry(deps: StartDeps, log: OwnLog, hasLog: boolean): Promise<Entry> {
  await leaveSecondCluster(deps, log)
  const older = await olderClusterOf(deps)
  deps.logStatuses.older = older
  const facts = { ...(await localFacts(deps, log, hasLog)), older }
  const entry = await applyDecision(await decide(deps, log, facts), deps, log, facts)
  const wasAlwaysAlone = entry.bootstrap ? entry.bootstrap.servers.length === 1 : facts.disk.wasAlwaysAlone
  return { ...entry, wasAlwaysAlone: entry.admission === undefined && wasAlwaysAlone === true }
}

/** Collects the facts available locally, from disk and from the flags. */
async function localFacts(deps: StartDeps, log: OwnLog, hasLog: boolean): Promise<StartInput> {
  const { self, folder, logStatuses, logger, initPeerset, waitsToBeAdded } = deps
  const requested = othersAmong(deps.bootstrap, self)
  const isResumed = requested.length === 0
  const intent = await folder.joinIntent().catch((err: unknown): undefined => {
    // Ignore an unreadable file of saved join addresses if `--bootstrap` was given, because the file is about to be
    // rewritten.
    if (isResumed) throw err
  })
  const isGo = folder.hasGoData()
  const content = isGo || !hasLog ? EMPTY : contentOf(await log.peek())
  const disk = { ...content, folder: folder.path, isGo, group: undefined }
  // A removed peer may wait to be added again, since that never creates a second cluster.
  const hasIntent = intent !== undefined && !(waitsToBeAdded && intent.addresses.length === 0)
  if (isResumed && !hasIntent) return { self, disk, order: undefined, initPeerset, waitsToBeAdded }

  // Close the log to free the memory of its entries, because the peer may now wait days for other peers.
  await log.release()
  // If the cluster id file is unreadable, continue without an id. The provider warns about the file later.
  const group = await folder.clusterId().catch((err: unknown): undefined => {
    logger.debug('cannot read the cluster id', { err })
  })
  const { servers: members } = configurationOf(content.members)
  // Start answering log status requests now. This peer may be joining a cluster that does not exist yet, and the peers
  // that bootstrap that cluster may be waiting for this peer's answer.
  logStatuses.setOwn(() => ({ log: content.log, group, members, isNew: false }))
  const isRestored = (await originOf(deps))?.by === 'operator'
  const joinedThrough = (content.members.includes(self) && (await folder.joinedThrough())) || []
  const order = {
    addresses: isResumed ? (intent?.addresses ?? []) : requested,
    isResumed,
    isRepeated: intent !== undefined,
    clusterId: intent?.clusterId,
    joinedThrough: isRestored ? [...joinedThrough, ...(await formerMembers(deps, requested))] : joinedThrough,
  }
  return { self, disk: { ...disk, group, isRestored }, order, initPeerset }
}

/** The members before a restore or recovery: those that it left out, and a `--bootstrap` list that includes this peer. */
async function formerMembers({ folder, bootstrap }: StartDeps, others: readonly MultiaddrText[]) {
  const leftOut = folder instanceof RaftFolder ? await leftOutFile(folder.path).read() : []
  return [...leftOut.map(({ address }) => address), ...(others.length < bootstrap.length ? others : [])]
}

/** Queries other peers until `nextStep` reaches a decision. */
async function decide(deps: StartDeps, log: OwnLog, known: StartInput): Promise<Decision> {
  const { folder, waitForLeaderMs, signal } = deps
  for (let facts = known; ;) {
    const step = nextStep(facts)
    switch (step.type) {
      case 'ask-target-briefly':
        facts = { ...facts, briefReply: await replyOf(deps, step.addresses, MEMBER_TIMEOUT_MS) }
        break
      case 'ask-target': {
        // Contacting the cluster has no side effects, so it can run while the join addresses are still being saved to
        // disk. A peer that must keep its log saves them only once it may join, so that dropping the flag undoes it.
        const clusterId = facts.order?.clusterId
        const pendingReply = replyOf(deps, step.addresses, waitForLeaderMs, clusterId)
        const saved = mustKeep(facts.disk) ? undefined : folder.rememberJoin(step.addresses, clusterId)
        const [reply] = await Promise.all([pendingReply, saved])
        facts = { ...facts, reply }
        break
      }
      case 'ask-whether-removed': {
        const { members, nonVoters, lastWrite } = facts.disk
        const own = { self: deps.self, members, nonVoters, lastWrite, pinset: await pinsetOnDisk(deps) }
        // `nextStep` has compared the cluster IDs.
        const report = { peer: step.target.peer, peerset: [...step.target.cluster], others: members }
        facts = { ...facts, wasRemoved: await deps.poller.confirm(own, report, signal) }
        break
      }
      case 'ask-who-has-a-log':
        await discardEmptyLog(deps, log, facts.disk)
        facts = { ...facts, withoutLog: await askWhoHasLog(deps, facts.disk.members) }
        break
      default:
        return step
    }
  }
}

/** Prepares the raft directory according to the decision. */
async function applyDecision(decision: Decision, deps: StartDeps, log: OwnLog, facts: StartInput): Promise<Entry> {
  const { folder, logger } = deps
  const { disk } = facts
  const raftLogger = logger.child('raft')
  switch (decision.type) {
    case 'refuse':
      throw decision.error

    case 'resume': {
      const announce = () => {
        raftLogger.info('existing Raft state found! raft.InitPeerset will be ignored')
        warnAboutNonMembers(disk.members, deps)
      }
      return { announce }
    }

    case 'wait':
      await folder.disown()
      return {}

    case 'stay':
      if (decision.unreachable.length > 0)
        logger.warn(`no response from ${decision.unreachable.join(', ')}: this peer stays in its current cluster`)
      if (decision.elsewhere !== undefined) logger.warn(elsewhereText(decision.elsewhere))
      logger.info('this peer is already a member: keeping its state, --bootstrap is not needed')
      await folder.forgetJoin()
      return {}

    case 'bootstrap-again': {
      const voters = disk.members
      if (deps.initPeerset.length === 0 && voters.length > 1) raftLogger.warn(REUSING_PEERSET)
      // Remove any stored cluster id, so that the first leader generates one. Releases before 1.0.0 stored an id
      // derived from the peer list.
      await folder.disown()
      return { isFirstStart: voters.length > 1, announce: () => raftLogger.info(bootstrapText(voters)) }
    }

    case 'bootstrap': {
      const { voters } = decision
      await folder.disown()
      await folder.keepOrigin(await firstOrigin(deps, voters))
      const announce = () => raftLogger.info(bootstrapText(voters))
      return { bootstrap: configurationOf(voters), isFirstStart: voters.length > 1, announce }
    }

    case 'rejoin': {
      await folder.disown()
      await folder.keepOrigin(undefined)
      const admission = new Admission(deps, decision.target, { isToldToJoin: false })
      return { admission }
    }

    case 'join': {
      const { target, addresses, keepsLog, shouldReportLoss } = decision
      const isEmpty = disk.members.length === 0
      if (shouldReportLoss) logger.warn(lossText(target))
      if (mustKeep(disk)) await folder.rememberJoin(addresses, facts.order?.clusterId)
      // Do not back up an empty log. Such a backup is useless, and backup rotation could delete an older, useful backup
      // to make room for it.
      if (!keepsLog && (!isEmpty || disk.isGo)) await setLogAside(deps, log)
      if (isEmpty) await folder.disown()
      await folder.markJoined(addresses)
      await folder.keepOrigin(target.status?.startedEmpty ? { by: 'start' } : undefined)
      const admission = new Admission(deps, target, { isToldToJoin: true })
      return { admission, announce: () => logger.info('peer is ready to join a cluster') }
    }
  }
}

/** After `state cleanup`, a new cluster is what the operator wants, so it never yields to an older one. */
async function firstOrigin(
  { self, folder, logStatuses }: StartDeps,
  voters: readonly PeerId[],
): Promise<Origin | undefined> {
  if ((await folder.startNote())?.isAnew) return undefined
  return { by: 'start', unheard: voters.filter((id) => id !== self && !logStatuses.received.has(id)) }
}

/** Contacts the peers at these addresses until one responds. Returns the error if none does. */
async function replyOf(
  deps: StartDeps,
  addresses: readonly MultiaddrText[],
  timeoutMs: number,
  expected?: string,
): Promise<Reply> {
  const { logStatuses, signal } = deps
  try {
    const target = await contactTarget(deps, addresses, { timeoutMs, expected, signal })
    // A peer that does not answer is treated like one that lacks the call.
    return { ...target, status: await logStatuses.exchange(target.peer, signal).catch(() => undefined) }
  } catch (err) {
    if (isClusterError(err, 'PEER_UNREACHABLE')) return err
    throw err
  }
}

/**
 * Moves a raft log that never held any data to a backup directory. This is needed because raft only bootstraps a
 * cluster on a log that has never been used.
 */
async function discardEmptyLog(
  { folder, logger, backupsRotate }: StartDeps,
  log: OwnLog,
  { log: kind, hasTermOnly }: LogContent,
): Promise<void> {
  if (kind === 'founding')
    logger
      .child('raft')
      .info('init_peerset has changed since a first start that never elected a leader: starting from scratch')
  if (kind === 'founding' || hasTermOnly) await log.release(() => folder.replace(backupsRotate))
}

const bootstrapText = (voters: readonly PeerId[]): string =>
  `initializing raft cluster with the following voters: ${voters.join(' ')}`

const elsewhereText = ({ address }: Target): string =>
  `${address} is no longer in the cluster of this peer, which keeps its own log. If that peer has lost its data, nothing needs to be done ` +
  'here. If it was restored or recovered, and this peer is to follow it: stop this peer, save its pins with `state export --backup`, run ' +
  '`state cleanup`, and start it with --bootstrap again'

const lossText = ({ address }: Target): string =>
  `${address} lists this peer as a member, but its log is missing. This peer will rejoin once enough peers that still have the raft log ` +
  'are up to form a quorum. Until then, this peer does not count towards the quorum'

/**
 * Warns about peers that are in `init_peerset` but not in the peerset stored in the raft log. The log takes precedence,
 * but the operator evidently expected those peers to be members.
 */
function warnAboutNonMembers(members: readonly PeerId[], { self, initPeerset, folder, logger }: StartDeps): void {
  const nonMembers = initialVoters(initPeerset, self).filter((id) => !members.includes(id))
  if (nonMembers.length === 0) return
  logger.warn(
    `the data in ${folder.path} belongs to a cluster without ${nonMembers.join(', ')}, which init_peerset lists. ` +
      'To join their cluster, start this peer with --bootstrap and the address of one of them. If this peer was ' +
      'restored from a backup, start them with --bootstrap and the address of this peer instead',
  )
}
