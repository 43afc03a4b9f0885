import { initialVoters, type StartRecord } from '@cluster/core'
import { ClusterError, errorText, type PeerId } from '@cluster/interface'
import { type Configuration, decideStart, type LogStatus, type StartStep } from '@cluster/raft'
import { askUntilDecided, type Decided } from './asking.ts'
import type { Target } from './join.ts'
import type { WithoutLog } from './next-step.ts'
import type { OpenDeps } from './open-peer.ts'
import { startTips } from './tips.ts'
import { WaitingReport } from './waiting.ts'

/**
 * For this part of `wait_for_leader_timeout`, the peer waits for the answers of all peers that may have a log. After
 * that, the answers of a majority are enough.
 */
const PATIENCE = 1 / 3
/** Milliseconds. A shorter wait is not logged. */
const SILENT_MS = 1_000

const NO_NOTE: StartRecord = { peerset: [], members: [], isAnew: false }

/**
 * Asks other peers whether they have a log. If none has, this peer founds a cluster. If a cluster lists this peer, it
 * has lost its log, and comes back to that cluster. `former` are the members of an earlier first start that has failed.
 * Throws PEERSET_MISMATCH, LOG_MISSING, NO_LEADER.
 */
export async function askWhoHasLog(deps: OpenDeps, former: readonly PeerId[]): Promise<WithoutLog> {
  const plan = await planOf(deps, former)
  const isAlone = plan.list.length + plan.known.length === 1
  if (isAlone && plan.note.hadLog) deps.logger.error(emptyStartText(deps.folder.path))
  const decided = isAlone ? ({ type: 'found', list: plan.list } as const) : await decideWithOthers(deps, plan)
  switch (decided.type) {
    case 'found':
      return { type: 'found', voters: decided.list }
    case 'return':
      return { type: 'come-back', target: await rememberLoss(deps, plan, decided.through) }
    case 'refuse':
      // That peer must hear of the other list, too, before this one ends.
      await deps.standings.ask(decided.by, deps.signal).catch((err: unknown) => {
        deps.logger.debug(`cannot tell ${decided.by} what this peer would found`, { err })
      })
      throw refusalBy(decided.by, deps, plan)
  }
}

/** What a peer without a log knows before it asks others. */
interface Plan {
  readonly startedMs: number
  readonly note: StartRecord
  /** The peers with which this peer would found a cluster. */
  readonly list: readonly PeerId[]
  /** Other peers that may have been in a cluster with this peer. */
  readonly known: readonly PeerId[]
}

async function planOf(deps: OpenDeps, former: readonly PeerId[]): Promise<Plan> {
  const { self, clock, folder, logger, initPeerset, companions } = deps
  const note = (await folder.startNote()) ?? NO_NOTE
  if (initPeerset.length === 0 && note.peerset.length > 0) logger.child('raft').warn(GOING_ON)
  const list = initialVoters(initPeerset.length > 0 ? initPeerset : note.peerset, self)
  // Write the list down: it may come from an environment variable that the next start does not have.
  if (list.length > 1 && list.join() !== note.peerset.join()) await folder.writeStartNote({ ...note, peerset: list })
  const known = new Set([...(note.isAnew ? [] : companions), ...note.members, ...former])
  for (const peer of list) known.delete(peer)
  return { startedMs: clock.monotonic(), note, list, known: [...known] }
}

/**
 * Asks other peers about their logs until it is clear how this peer must start. Throws NO_LEADER or LOG_MISSING if too
 * few of them have answered within wait_for_leader_timeout.
 */
async function decideWithOthers(deps: OpenDeps, plan: Plan): Promise<Decided> {
  const { self, clock, logger, network, settings, standings } = deps
  const { startedMs, note, list, known } = plan
  const disk = note.members.length > 0 ? 'lost' : 'none'
  const { hadLog = false } = note
  const { servers: members } = configurationOf(disk === 'lost' ? note.members : list)
  standings.say((): LogStatus => ({ log: disk, group: undefined, members, isNew: false }))
  const all = [...list, ...known]
  network.connections.keep(all)
  // Keep only these peers in the peerstore file. Others from the local network would look like former members at the
  // next start.
  await network.book.setMembers(all).catch((err: unknown) => logger.error(errorText(err)))
  const report = new WaitingReport({
    clock,
    logger,
    members: () => all,
    missing: () => all.filter((peer) => peer !== self && !network.connections.isConnected(peer)),
    lastFailure: (peer) => network.connections.lastFailure(peer),
  })
  const { waitForLeaderMs } = settings
  const waitedMs = () => clock.monotonic() - startedMs
  let asked = ''
  const look = (): StartStep => {
    const isPatienceOver = waitForLeaderMs > 0 && waitedMs() >= waitForLeaderMs * PATIENCE
    const step = decideStart({ self, disk, hadLog, list, known, heard: standings.heard, isPatienceOver })
    if (step.type !== 'ask' || step.whom.join() === asked || waitedMs() < SILENT_MS) return step
    asked = step.whom.join()
    const isSure = disk === 'none' && step.whom.every((peer) => list.includes(peer))
    report.onWaiting({ for: 'word', from: step.whom, isLost: disk === 'lost', isSure })
    return step
  }
  const late = new AbortController()
  const onLate = () => {
    const step = look()
    const silent = step.type === 'ask' ? step.whom : []
    const isListed = silent.every((peer) => list.includes(peer))
    if (isListed) logger.error(startTips(waitForLeaderMs, report.missingText()))
    late.abort(
      isListed
        ? new ClusterError('NO_LEADER', { waitedMs: waitForLeaderMs, missing: [...silent] })
        : new ClusterError('LOG_MISSING', { peers: [...silent], address: '', doAnswer: false }),
    )
  }
  // A former member that has lost its log waits without a limit.
  const isBounded = waitForLeaderMs > 0 && disk === 'none'
  const timer = isBounded ? clock.schedule(waitForLeaderMs, onLate) : undefined
  try {
    const signal = AbortSignal.any([deps.signal, late.signal])
    return await askUntilDecided({ standings, network, clock, signal }, look)
  } finally {
    timer?.cancel()
    report.end()
  }
}

/** Writes down that a cluster lists this peer. Gives the member to come back through. */
async function rememberLoss(deps: OpenDeps, { note }: Plan, through: readonly PeerId[]): Promise<Target> {
  const { self, network, folder, logger, standings } = deps
  const words = through.flatMap((peer) => standings.heard.get(peer) ?? [])
  const [{ members, group } = { members: [], group: undefined }] = words
  const [peer = self] = through
  const ids = [...new Set(words.flatMap((word) => word.members.map(({ id }) => id)))]
  // From now on this peer never founds a cluster, even if no peer with the log answers.
  await folder.writeStartNote({ ...note, members: ids, isAnew: false })
  standings.say(() => ({ log: 'lost', group, members, isNew: false }))
  logger.warn(`${peer} lists this peer as a member, but its log is not here: it waits to get it back from the leader`)
  const address = network.book.addressesOf(peer)[0] ?? `/p2p/${peer}`
  return { peer, address, info: { clusterPeers: ids }, clusterId: group, cluster: new Set(ids) }
}

/** The error if `peer` already has a cluster, or would found one with another peerset. */
function refusalBy(peer: PeerId, { self, network, standings }: OpenDeps, { list }: Plan): ClusterError {
  const address = network.book.addressesOf(peer)[0] ?? `/p2p/${peer}`
  const { log, members = [] } = standings.heard.get(peer) ?? {}
  if (log === 'member' && list.length === 1)
    return new ClusterError('LOG_MISSING', { peers: [peer], address, doAnswer: true })
  const theirs = members.map(({ id }) => id)
  return new ClusterError('PEERSET_MISMATCH', {
    peer,
    onlyHere: list.filter((id) => !theirs.includes(id)),
    onlyThere: theirs.filter((id) => !list.includes(id)),
    isListed: theirs.includes(self),
    address,
  })
}

const emptyStartText = (folder: string): string =>
  `this peer had a pinset, but ${folder} has no log, and no other peer is known: it starts a new cluster without pins. ` +
  'The content in IPFS stays. If a volume is not mounted, stop the peer and mount it; otherwise restore a backup with ' +
  '`ipfs-cluster-ctl restore` (docs/operations/backup.md)'

export const GOING_ON =
  'init_peerset is empty: going on with the peerset of a first start that never had a leader. ' +
  'To start alone, or to join others, run `state cleanup` first'

export const configurationOf = (voters: readonly PeerId[]): Configuration => ({
  servers: voters.map((id) => ({ id, suffrage: 'voter' })),
})
