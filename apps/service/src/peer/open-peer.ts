import { type ComposedPeer, initialVoters, type PeerSettings, type RaftFolder } from '@cluster/core'
import { isClusterError, type MultiaddrText, type PeerId } from '@cluster/interface'
import type { Configuration } from '@cluster/raft'
import { Entrance } from './entrance.ts'
import { contactTarget, othersAmong, type Target, wasRemoved } from './join.ts'
import type { LogStatuses } from './log-statuses.ts'
import { differenceFrom, type RemovalDeps } from './missed-removal.ts'
import { type Decision, nextStep, type Reply, type StartInput } from './next-step.ts'
import { contentOf, type LogContent, OwnLog } from './own-log.ts'
import { pinsetOnDisk } from './own-pinset.ts'
import { askWhoHasLog, configurationOf, GOING_ON } from './without-log.ts'

/**
 * Milliseconds that a member waits for the answer of another one before it just goes on. Both may be starting at the
 * same time.
 */
const MEMBER_ANSWER_MS = 1_000

/** For a member with its log. */
const MEMBER = { isFirstStart: false, isFounder: false, entrance: undefined } as const
const EMPTY: LogContent = { log: 'none', members: [], hasTermOnly: false }

/** Options for wiring the peer. */
export interface Opening {
  readonly log: OwnLog
  /** For an empty log: the peerset of the new cluster that this peer founds. */
  readonly bootstrap?: Configuration
  /** For an empty log: the cluster that this peer joins. Raft messages of other clusters are ignored. */
  readonly entrance?: Entrance
}

export interface OpenDeps extends RemovalDeps {
  folder: RaftFolder
  settings: PeerSettings
  backupsRotate: number
  standings: LogStatuses
  initPeerset: readonly string[]
  /** The peers in the peerstore file. */
  companions: readonly PeerId[]
  /** Addresses given with `--bootstrap`. */
  bootstrap: readonly MultiaddrText[]
  /** Opens the log and the state in the raft folder, and creates the cluster peer. */
  wire: (opening: Opening) => Promise<ComposedPeer>
  signal: AbortSignal
}

/** A peer with an open log. */
export interface OpenedPeer {
  readonly peer: ComposedPeer
  /**
   * True if this peer founds a cluster together with others. If no leader is found within wait_for_leader_timeout, the
   * start fails. This can lose nothing, because nothing was ever committed, and most likely the configuration is wrong.
   */
  readonly isFirstStart: boolean
  /** Whether this process has founded the cluster. */
  readonly isFounder: boolean
  /** Set if the peer must still be accepted by the cluster. */
  readonly entrance: Entrance | undefined
}

/**
 * Finds out how this peer gets into a cluster, and opens its log there. `nextStep` decides.
 *
 * - Joining never deletes data: the old state is renamed, and only after a member of the cluster has answered.
 * - A peer that was told to join remembers this. If it is restarted before it has joined, it tries again, and does not
 *   found its own cluster.
 * - A peer that was removed or has left does not found its own cluster either. It throws REMOVED each time when
 *   something like systemd starts it again.
 */
export async function openPeer(deps: OpenDeps): Promise<OpenedPeer> {
  const log = new OwnLog({ folder: deps.folder.path, nodeId: deps.self, logger: deps.logger.child('raft') })
  try {
    const facts = await factsHere(deps, log)
    return await carryOut(await decide(deps, log, facts), deps, log, facts)
  } catch (err) {
    await log.close()
    throw err
  }
}

/** Collects the facts from the disk and from the flags. */
async function factsHere(deps: OpenDeps, log: OwnLog): Promise<StartInput> {
  const { self, folder, standings, logger, initPeerset } = deps
  const asked = othersAmong(deps.bootstrap, self)
  const isResumed = asked.length === 0
  const note = await folder.joinIntent().catch((err: unknown): undefined => {
    // With the flag, a damaged note does not matter: it is written again.
    if (isResumed) throw err
  })
  const isGo = folder.hasGoData()
  const content = isGo || !(await folder.hasContent()) ? EMPTY : contentOf(await log.look())
  const disk = { ...content, folder: folder.path, isGo, group: undefined }
  if (isResumed && note === undefined) return { self, disk, order: undefined, initPeerset }

  // The peer may wait for others for days, and must not hold all entries in memory meanwhile.
  await log.close()
  // Without the id, other peers are not told any. The warning comes later, when the log is opened.
  const group = await folder.clusterId().catch((err: unknown): undefined => {
    logger.debug('cannot read the identity of the cluster', { err })
  })
  const { servers: members } = configurationOf(content.members)
  // Other peers may wait for this answer before they found the cluster that this peer will join.
  standings.say(() => ({ log: content.log, group, members, isNew: false }))
  const order = {
    addresses: isResumed ? (note?.addresses ?? []) : asked,
    isResumed,
    isRepeated: note !== undefined,
    joinedThrough: (content.members.includes(self) && (await folder.joinedThrough())) || [],
  }
  return { self, disk: { ...disk, group }, order, initPeerset }
}

/** Asks others until it is clear how this peer starts. */
async function decide(deps: OpenDeps, log: OwnLog, known: StartInput): Promise<Decision> {
  const { folder, settings, signal } = deps
  for (let facts = known; ; ) {
    const step = nextStep(facts)
    switch (step.type) {
      case 'ask-target-briefly':
        facts = { ...facts, briefReply: await replyOf(deps, step.addresses, MEMBER_ANSWER_MS) }
        break
      case 'ask-target': {
        // Asking changes nothing on any peer, so that it can begin before the disk has written the note.
        const asking = replyOf(deps, step.addresses, settings.waitForLeaderMs)
        const [reply] = await Promise.all([asking, folder.rememberJoin(step.addresses)])
        facts = { ...facts, reply }
        break
      }
      case 'ask-whether-removed': {
        const { peer, cluster } = step.target
        const isOut = await wasRemoved(deps, cluster, signal)
        const pinset = isOut ? await pinsetOnDisk(deps) : undefined
        const differsSince = await differenceFrom(deps, peer, { pinset, signal })
        facts = { ...facts, wasRemoved: isOut, differsSince }
        break
      }
      case 'ask-who-has-a-log':
        await putEmptyLogAway(deps, log, facts.disk)
        facts = { ...facts, withoutLog: await askWhoHasLog(deps, facts.disk.members) }
        break
      default:
        return step
    }
  }
}

/** Prepares the folder for the decision, and opens the log. */
async function carryOut(decision: Decision, deps: OpenDeps, log: OwnLog, { disk }: StartInput): Promise<OpenedPeer> {
  const { folder, logger, wire } = deps
  const raftLogger = logger.child('raft')
  switch (decision.type) {
    case 'refuse':
      throw decision.error

    case 'go-on': {
      const peer = await wire({ log })
      raftLogger.info('existing Raft state found! raft.InitPeerset will be ignored')
      warnOfStrangers(peer, deps)
      return { peer, ...MEMBER }
    }

    case 'stay':
      if (decision.silent.length > 0)
        logger.warn(
          `nobody answers at ${decision.silent.join(', ')}: this peer stays in the cluster that it is a member of`,
        )
      logger.info('this peer is a member already: nothing is replaced, --bootstrap is not needed')
      await folder.forgetJoin()
      return { peer: await wire({ log }), ...MEMBER }

    case 'found-again': {
      const voters = disk.members
      if (deps.initPeerset.length === 0 && voters.length > 1) raftLogger.warn(GOING_ON)
      // In earlier releases, the id of the cluster was made from the list. Now the first leader makes it.
      await folder.disown()
      const peer = await wire({ log })
      raftLogger.info(foundingText(voters))
      return { peer, ...MEMBER, isFirstStart: voters.length > 1 }
    }

    case 'found': {
      const { voters } = decision
      await folder.disown()
      const peer = await wire({ log, bootstrap: configurationOf(voters) })
      raftLogger.info(foundingText(voters))
      return { peer, ...MEMBER, isFirstStart: voters.length > 1, isFounder: true }
    }

    case 'come-back': {
      await folder.disown()
      const entrance = new Entrance(deps, decision.target, { isToldToJoin: false })
      return { peer: await wire({ log, entrance }), ...MEMBER, entrance }
    }

    case 'join': {
      const { target, addresses, keepsLog, isLossNews } = decision
      const isEmpty = disk.members.length === 0
      if (isLossNews) logger.warn(lossText(target))
      // An empty log is not backed up: it is useless, and could replace an older backup.
      if (!keepsLog && (!isEmpty || disk.isGo)) {
        const replaced = await folder.replace(deps.backupsRotate)
        if (replaced !== undefined)
          logger.info(`cleaning and backing up Raft data folder (${folder.path}): the old state is in ${replaced}`)
      }
      if (isEmpty) await folder.disown()
      await folder.markJoined(addresses)
      const entrance = new Entrance(deps, target, { isToldToJoin: true })
      const peer = await wire({ log, entrance })
      logger.info('peer is ready to join a cluster')
      return { peer, ...MEMBER, entrance }
    }
  }
}

/** Asks the peers at these addresses until one answers. Gives the error if none does. */
const replyOf = (deps: OpenDeps, addresses: readonly MultiaddrText[], timeoutMs: number): Promise<Reply> =>
  contactTarget(deps, addresses, { timeoutMs, signal: deps.signal }).catch((err: unknown) => {
    if (isClusterError(err, 'PEER_UNREACHABLE')) return err
    throw err
  })

/** Nothing was ever written on such a log, but raft would not found a cluster on it either. */
async function putEmptyLogAway(
  { folder, logger, backupsRotate }: OpenDeps,
  log: OwnLog,
  { log: kind, hasTermOnly }: LogContent,
): Promise<void> {
  if (kind === 'founding')
    logger.child('raft').info('init_peerset has changed since a first start that never had a leader: starting anew')
  await log.close()
  if (kind === 'founding' || hasTermOnly) await folder.replace(backupsRotate)
}

const foundingText = (voters: readonly PeerId[]): string =>
  `initializing raft cluster with the following voters: ${voters.join(' ')}`

const lossText = ({ address }: Target): string =>
  `${address} lists this peer as a member, but its log is not here: it comes back as soon as a majority of the cluster ` +
  'that has the log is up. It counts for none before that'

/**
 * Warns of peers in `init_peerset` that are not members. The log decides the peerset, but the operator expected these
 * peers.
 */
function warnOfStrangers({ raft }: ComposedPeer, { self, initPeerset, folder, logger }: OpenDeps): void {
  const members = raft.status().configuration.servers.map(({ id }) => id)
  const strangers = initialVoters(initPeerset, self).filter((id) => !members.includes(id))
  if (strangers.length === 0) return
  logger.warn(
    `the data in ${folder.path} belongs to a cluster without ${strangers.join(', ')}, which init_peerset lists. ` +
      'To join their cluster start this peer with --bootstrap and the address of one of them. If this peer was ' +
      'restored from a backup, start them with --bootstrap and the address of this peer instead',
  )
}
