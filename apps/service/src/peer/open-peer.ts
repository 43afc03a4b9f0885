import { type ComposedPeer, initialVoters, type PeerSettings, type RaftFolder } from '@cluster/core'
import { isClusterError, type MultiaddrText, type PeerId } from '@cluster/interface'
import type { Configuration } from '@cluster/raft'
import { Admission } from './admission.ts'
import { contactTarget, othersAmong, type Target, wasRemoved } from './join.ts'
import type { LogStatuses } from './log-statuses.ts'
import { differenceFrom, type RemovalDeps } from './missed-removal.ts'
import { type Decision, nextStep, type Reply, type StartInput } from './next-step.ts'
import { contentOf, type LogContent, OwnLog } from './own-log.ts'
import { pinsetOnDisk } from './own-pinset.ts'
import { askWhoHasLog, configurationOf, REUSING_PEERSET } from './without-log.ts'

/**
 * How long a peer that is already a member waits for a reply from its `--bootstrap` address. Without a reply, it
 * resumes with its existing log. The wait is short, because the remote peer may be starting at the same time.
 */
const MEMBER_TIMEOUT_MS = 1_000

/** The fields of `OpenedPeer` for the default case: an existing member that resumes with its log. */
const MEMBER = { isFirstStart: false, isBootstrapper: false, admission: undefined } as const
const EMPTY: LogContent = { log: 'none', members: [], hasTermOnly: false }

/** The arguments with which `wirePeer` opens the log and creates the peer's components. */
export interface Opening {
  readonly log: OwnLog
  /** Set if the log is empty and this peer bootstraps a new cluster: the initial peerset of that cluster. */
  readonly bootstrap?: Configuration
  /** Set if this peer is joining a cluster. Raft uses it to filter out messages from any other cluster. */
  readonly admission?: Admission
}

export interface OpenDeps extends RemovalDeps {
  folder: RaftFolder
  settings: PeerSettings
  backupsRotate: number
  logStatuses: LogStatuses
  initPeerset: readonly string[]
  /** The peers in the peerstore file. */
  knownPeers: readonly PeerId[]
  /** Addresses given with `--bootstrap`. */
  bootstrap: readonly MultiaddrText[]
  /** Opens the log and the state in the raft directory and creates the cluster peer. */
  wire: (opening: Opening) => Promise<ComposedPeer>
  signal: AbortSignal
}

/** A peer with an open log. */
export interface OpenedPeer {
  readonly peer: ComposedPeer
  /**
   * True if this peer bootstraps a cluster together with other peers. The start then fails if no leader is elected
   * within wait_for_leader_timeout. Giving up is safe, because nothing has been committed yet, and the likely cause is
   * a configuration error.
   */
  readonly isFirstStart: boolean
  /** Whether this process bootstrapped the cluster. */
  readonly isBootstrapper: boolean
  /** Set if the cluster has yet to admit the peer. */
  readonly admission: Admission | undefined
}

/**
 * Works out how this peer enters a cluster (see `nextStep`) and opens its log.
 *
 * - Joining never deletes data: the old state is renamed, and only after a member of the cluster has responded.
 * - A join request is persisted. A peer that restarts before it has joined retries instead of bootstrapping a cluster.
 * - A peer that was removed or has left does not bootstrap a cluster either. It throws REMOVED on every restart.
 */
export async function openPeer(deps: OpenDeps): Promise<OpenedPeer> {
  const log = new OwnLog({ folder: deps.folder.path, nodeId: deps.self, logger: deps.logger.child('raft') })
  try {
    const facts = await localFacts(deps, log)
    return await applyDecision(await decide(deps, log, facts), deps, log, facts)
  } catch (err) {
    await log.close()
    throw err
  }
}

/** Collects the facts available locally, from disk and from the flags. */
async function localFacts(deps: OpenDeps, log: OwnLog): Promise<StartInput> {
  const { self, folder, logStatuses, logger, initPeerset } = deps
  const requested = othersAmong(deps.bootstrap, self)
  const isResumed = requested.length === 0
  const intent = await folder.joinIntent().catch((err: unknown): undefined => {
    // Ignore an unreadable file of saved join addresses if `--bootstrap` was given, because the file is about to be
    // rewritten.
    if (isResumed) throw err
  })
  const isGo = folder.hasGoData()
  const content = isGo || !(await folder.hasContent()) ? EMPTY : contentOf(await log.peek())
  const disk = { ...content, folder: folder.path, isGo, group: undefined }
  if (isResumed && intent === undefined) return { self, disk, order: undefined, initPeerset }

  // Close the log to free the memory of its entries, because the peer may now wait days for other peers.
  await log.close()
  // If the cluster id file is unreadable, continue without an id. `wirePeer` warns about the file later.
  const group = await folder.clusterId().catch((err: unknown): undefined => {
    logger.debug('cannot read the cluster id', { err })
  })
  const { servers: members } = configurationOf(content.members)
  // Start answering log status requests now. This peer may be joining a cluster that does not exist yet, and the peers
  // that bootstrap that cluster may be waiting for this peer's answer.
  logStatuses.setOwn(() => ({ log: content.log, group, members, isNew: false }))
  const order = {
    addresses: isResumed ? (intent?.addresses ?? []) : requested,
    isResumed,
    isRepeated: intent !== undefined,
    joinedThrough: (content.members.includes(self) && (await folder.joinedThrough())) || [],
  }
  return { self, disk: { ...disk, group }, order, initPeerset }
}

/** Queries other peers until `nextStep` reaches a decision. */
async function decide(deps: OpenDeps, log: OwnLog, known: StartInput): Promise<Decision> {
  const { folder, settings, signal } = deps
  for (let facts = known; ; ) {
    const step = nextStep(facts)
    switch (step.type) {
      case 'ask-target-briefly':
        facts = { ...facts, briefReply: await replyOf(deps, step.addresses, MEMBER_TIMEOUT_MS) }
        break
      case 'ask-target': {
        // Contacting the cluster has no side effects, so it can run while the join addresses are still being saved to
        // disk.
        const pendingReply = replyOf(deps, step.addresses, settings.waitForLeaderMs)
        const [reply] = await Promise.all([pendingReply, folder.rememberJoin(step.addresses)])
        facts = { ...facts, reply }
        break
      }
      case 'ask-whether-removed': {
        const { peer, cluster } = step.target
        const isRemoved = await wasRemoved(deps, cluster, signal)
        const pinset = isRemoved ? await pinsetOnDisk(deps) : undefined
        const differsSince = await differenceFrom(deps, peer, { pinset, signal })
        facts = { ...facts, wasRemoved: isRemoved, differsSince }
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

/** Prepares the raft directory according to the decision and opens the log. */
async function applyDecision(
  decision: Decision,
  deps: OpenDeps,
  log: OwnLog,
  { disk }: StartInput,
): Promise<OpenedPeer> {
  const { folder, logger, wire } = deps
  const raftLogger = logger.child('raft')
  switch (decision.type) {
    case 'refuse':
      throw decision.error

    case 'resume': {
      const peer = await wire({ log })
      raftLogger.info('existing Raft state found! raft.InitPeerset will be ignored')
      warnAboutNonMembers(peer, deps)
      return { peer, ...MEMBER }
    }

    case 'stay':
      if (decision.unreachable.length > 0)
        logger.warn(`no response from ${decision.unreachable.join(', ')}: this peer stays in its current cluster`)
      logger.info('this peer is already a member: keeping its state, --bootstrap is not needed')
      await folder.forgetJoin()
      return { peer: await wire({ log }), ...MEMBER }

    case 'bootstrap-again': {
      const voters = disk.members
      if (deps.initPeerset.length === 0 && voters.length > 1) raftLogger.warn(REUSING_PEERSET)
      // Remove any stored cluster id, so that the first leader generates one. Earlier releases stored an id derived
      // from the peer list.
      await folder.disown()
      const peer = await wire({ log })
      raftLogger.info(bootstrapText(voters))
      return { peer, ...MEMBER, isFirstStart: voters.length > 1 }
    }

    case 'bootstrap': {
      const { voters } = decision
      await folder.disown()
      const peer = await wire({ log, bootstrap: configurationOf(voters) })
      raftLogger.info(bootstrapText(voters))
      return { peer, ...MEMBER, isFirstStart: voters.length > 1, isBootstrapper: true }
    }

    case 'rejoin': {
      await folder.disown()
      const admission = new Admission(deps, decision.target, { isToldToJoin: false })
      return { peer: await wire({ log, admission }), ...MEMBER, admission }
    }

    case 'join': {
      const { target, addresses, keepsLog, shouldReportLoss } = decision
      const isEmpty = disk.members.length === 0
      if (shouldReportLoss) logger.warn(lossText(target))
      // Do not back up an empty log. Such a backup is useless, and backup rotation could delete an older, useful backup
      // to make room for it.
      if (!keepsLog && (!isEmpty || disk.isGo)) {
        const replaced = await folder.replace(deps.backupsRotate)
        if (replaced !== undefined)
          logger.info(`cleaning and backing up Raft data folder (${folder.path}): the old state is in ${replaced}`)
      }
      if (isEmpty) await folder.disown()
      await folder.markJoined(addresses)
      const admission = new Admission(deps, target, { isToldToJoin: true })
      const peer = await wire({ log, admission })
      logger.info('peer is ready to join a cluster')
      return { peer, ...MEMBER, admission }
    }
  }
}

/** Contacts the peers at these addresses until one responds. Returns the error if none does. */
const replyOf = (deps: OpenDeps, addresses: readonly MultiaddrText[], timeoutMs: number): Promise<Reply> =>
  contactTarget(deps, addresses, { timeoutMs, signal: deps.signal }).catch((err: unknown) => {
    if (isClusterError(err, 'PEER_UNREACHABLE')) return err
    throw err
  })

/**
 * Moves a raft log that never held any data to a backup directory. This is needed because raft only bootstraps a
 * cluster on a log that has never been used.
 */
async function discardEmptyLog(
  { folder, logger, backupsRotate }: OpenDeps,
  log: OwnLog,
  { log: kind, hasTermOnly }: LogContent,
): Promise<void> {
  if (kind === 'founding')
    logger
      .child('raft')
      .info('init_peerset has changed since a first start that never elected a leader: starting from scratch')
  await log.close()
  if (kind === 'founding' || hasTermOnly) await folder.replace(backupsRotate)
}

const bootstrapText = (voters: readonly PeerId[]): string =>
  `initializing raft cluster with the following voters: ${voters.join(' ')}`

const lossText = ({ address }: Target): string =>
  `${address} lists this peer as a member, but its log is missing. This peer will rejoin once enough peers that still have the raft log ` +
  'are up to form a quorum. Until then, this peer does not count towards the quorum'

/**
 * Warns about peers that are in `init_peerset` but not in the peerset stored in the raft log. The log takes precedence,
 * but the operator evidently expected those peers to be members.
 */
function warnAboutNonMembers({ raft }: ComposedPeer, { self, initPeerset, folder, logger }: OpenDeps): void {
  const members = raft.status().configuration.servers.map(({ id }) => id)
  const nonMembers = initialVoters(initPeerset, self).filter((id) => !members.includes(id))
  if (nonMembers.length === 0) return
  logger.warn(
    `the data in ${folder.path} belongs to a cluster without ${nonMembers.join(', ')}, which init_peerset lists. ` +
      'To join their cluster, start this peer with --bootstrap and the address of one of them. If this peer was ' +
      'restored from a backup, start them with --bootstrap and the address of this peer instead',
  )
}
