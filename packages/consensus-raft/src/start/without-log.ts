import { ClusterError, errorText, type PeerId } from '@cluster/interface'
import { type Configuration, decideStart, type LogStatus, type StartStep } from '@cluster/raft'
import { Deadline } from '@cluster/runtime'
import { initialVoters } from '../config/init-peerset.ts'
import { isSecondTo } from '../membership/log-status.ts'
import type { StartRecord } from '../storage/raft-folder.ts'
import type { StartDeps } from './deps.ts'
import type { Target } from './join.ts'
import { stepBesideNamed } from './named-peers.ts'
import type { WithoutLog } from './next-step.ts'
import { type Decided, pollUntilDecided } from './poll-log-statuses.ts'
import { startTips } from './tips.ts'
import { WaitingReport } from './waiting.ts'

/**
 * A peer without a raft log first waits for replies from all peers that may have a log. Once this fraction of
 * `wait_for_leader_timeout` has passed, replies from a majority are enough.
 */
const WAIT_FOR_ALL_FRACTION = 1 / 3
/** Waits shorter than this are not logged. */
const LOG_DELAY_MS = 1_000

/** Running members dial a missing member at least every 5 seconds. */
const LISTEN_MS = 6_000

/** New peers that wait to join this one give up after `waitForLeaderMs`. */
const listenMs = ({ waitForLeaderMs }: StartDeps): number => Math.min(LISTEN_MS, waitForLeaderMs / 2 || LISTEN_MS)

const NO_RECORD: StartRecord = { peerset: [], members: [], isAnew: false }

/**
 * Decides how this peer starts when it has no raft log, by asking the other peers whether they have one. If none does,
 * this peer bootstraps a cluster. If an existing cluster lists this peer, this peer has lost its log and rejoins that
 * cluster. `former` holds the members of an earlier failed bootstrap. Throws PEERSET_MISMATCH, LOG_MISSING, NO_LEADER.
 */
export async function askWhoHasLog(deps: StartDeps, former: readonly PeerId[]): Promise<WithoutLog> {
  const plan = await withCallers(deps, await planOf(deps, former))
  const isAlone = plan.list.length + plan.known.length === 1
  const asksNobody = (isAlone && plan.named.length === 0) || deps.skipsLogCheck
  const decided = asksNobody ? ({ type: 'found', list: plan.list } as const) : await decideWithOthers(deps, plan)
  switch (decided.type) {
    case 'found':
      if (isAlone && plan.record.hadLog) deps.logger.error(emptyStartText(deps.folder.path))
      return { type: 'bootstrap', voters: decided.list }
    case 'return':
      return { type: 'rejoin', target: await rememberLoss(deps, plan, decided.through) }
    case 'refuse':
      if (![...plan.list, ...plan.known].includes(decided.by)) throw await refuseBeside(decided.by, deps, plan)
      // Before exiting, send our initial peerset to the peer that disagrees with it (`decided.by`), so that it detects
      // the mismatch too.
      await deps.logStatuses.ask(decided.by, deps.signal).catch((err: unknown) => {
        deps.logger.debug(`cannot send the initial peerset to ${decided.by}`, { err })
      })
      throw mismatchError(decided.by, deps, plan)
  }
}

/** What a peer without a log knows before it queries other peers. */
interface Plan {
  readonly startedMs: number
  readonly record: StartRecord
  /** The initial peerset with which this peer would bootstrap a cluster. */
  readonly list: readonly PeerId[]
  /** Other peers that may have been in a cluster with this peer. */
  readonly known: readonly PeerId[]
  /** Further peers that the configuration names. */
  readonly named: readonly PeerId[]
}

async function planOf(deps: StartDeps, former: readonly PeerId[]): Promise<Plan> {
  const { self, clock, folder, logger, initPeerset, network } = deps
  const record = (await folder.startNote()) ?? NO_RECORD
  if (initPeerset.length === 0 && record.peerset.length > 0) logger.child('raft').warn(REUSING_PEERSET)
  const list = initialVoters(initPeerset.length > 0 ? initPeerset : record.peerset, self)
  // Save the initial peerset on disk, because it may come from an environment variable that is not set on the next
  // start.
  if (list.length > 1 && list.join() !== record.peerset.join())
    await folder.writeStartNote({ ...record, peerset: list })
  const known = new Set([...(record.isAnew ? [] : network.knownPeers), ...record.members, ...former])
  for (const peer of list) known.delete(peer)
  const named = record.isAnew ? [] : (deps.namedPeers ?? []).filter((peer) => !list.includes(peer) && !known.has(peer))
  if (named.length > 0) network.connections.keep(named)
  return { startedMs: clock.monotonic(), record, list, known: [...known], named }
}

/**
 * A peer that knows no other peer, but has its own address in `--bootstrap`, shares its unit file with others. They may
 * be running and have the log, so it gives them time to connect. Returns the plan with the first that lists this peer.
 */
async function withCallers(deps: StartDeps, plan: Plan): Promise<Plan> {
  const { self, bootstrap, logStatuses, clock, logger, signal } = deps
  if (bootstrap.length === 0 || plan.record.isAnew || plan.list.length + plan.known.length > 1) return plan
  logger.info('this peer has no raft log: waiting briefly for members of an existing cluster to connect')
  using deadline = new Deadline(clock, listenMs(deps), { signal })
  const caller = Promise.withResolvers<readonly PeerId[]>()
  deadline.signal.addEventListener('abort', () => caller.resolve([]))
  const unsubscribe = logStatuses.onStatus((from, { log, members }) => {
    if (log === 'member' && members.some(({ id }) => id === self)) caller.resolve([from])
  })
  logStatuses.setOwn(() => ({ log: 'none', group: undefined, members: [], isNew: false }))
  try {
    signal.throwIfAborted()
    const known = await caller.promise
    signal.throwIfAborted()
    return { ...plan, known }
  } finally {
    unsubscribe()
  }
}

/**
 * Polls other peers for their log status until it is clear how this peer must start. Throws NO_LEADER or LOG_MISSING if
 * too few of them reply within `bootstrapTimeoutMs`.
 */
async function decideWithOthers(deps: StartDeps, plan: Plan): Promise<Decided> {
  const { self, clock, logger, network, logStatuses, waitForLeaderMs, bootstrapTimeoutMs } = deps
  const { startedMs, record, list, known, named } = plan
  const disk = record.members.length > 0 ? 'lost' : 'none'
  const { hadLog = false } = record
  const { servers: members } = configurationOf(disk === 'lost' ? record.members : list)
  logStatuses.setOwn((): LogStatus => ({ log: disk, group: undefined, members, isNew: false }))
  const all = [...list, ...known, ...named]
  network.connections.keep(all)
  // Keep only the initial and previously known peers in the peerstore file. Peers found through mDNS would look like
  // former members on the next start.
  await network.book.setMembers([...list, ...known]).catch((err: unknown) => logger.error(errorText(err)))
  const report = new WaitingReport({
    clock,
    logger,
    members: () => all,
    missing: () => all.filter((peer) => peer !== self && !network.connections.isConnected(peer)),
    lastFailure: (peer) => network.connections.lastFailure(peer),
  })
  const waitedMs = () => clock.monotonic() - startedMs
  using besideNamed = watchNamed(deps, plan)
  let reported = ''
  const check = (): StartStep => {
    const isPatienceOver = waitForLeaderMs > 0 && waitedMs() >= waitForLeaderMs * WAIT_FOR_ALL_FRACTION
    const heard = new Map([...logStatuses.received].filter(([, status]) => !isSecondTo(logStatuses.older, status)))
    const own = decideStart({ self, disk, hadLog, list, known, heard, isPatienceOver })
    const step = own.type === 'found' && named.length > 0 ? besideNamed.step() : own
    if (step.type !== 'ask' || step.whom.join() === reported || waitedMs() < LOG_DELAY_MS) return step
    reported = step.whom.join()
    const areInitialPeers = disk === 'none' && step.whom.every((peer) => list.includes(peer))
    report.onWaiting({ for: 'log-status', from: step.whom, isLost: disk === 'lost', areInitialPeers })
    return step
  }
  const timeout = new AbortController()
  const onTimeout = () => {
    const step = check()
    const unreachable = step.type === 'ask' ? step.whom : []
    const isListed = unreachable.every((peer) => list.includes(peer))
    if (isListed) logger.error(startTips(bootstrapTimeoutMs, report.missingText()))
    timeout.abort(
      isListed
        ? new ClusterError('NO_LEADER', { waitedMs: bootstrapTimeoutMs, missing: [...unreachable] })
        : new ClusterError('LOG_MISSING', { peers: [...unreachable], address: '', doAnswer: false }),
    )
  }
  // The timeout only applies to a new peer. A former member that has lost its log waits indefinitely.
  const isBounded = bootstrapTimeoutMs > 0 && disk === 'none'
  const timer = isBounded ? clock.schedule(bootstrapTimeoutMs, onTimeout) : undefined
  try {
    const signal = AbortSignal.any([deps.signal, timeout.signal])
    return await pollUntilDecided({ logStatuses, network, clock, signal }, check)
  } finally {
    timer?.cancel()
    report.end()
  }
}

/**
 * Follows the named peers, and the peers that ask this one because they name it. `LogStatuses.received` would not show
 * that one of them has bootstrapped in the meantime.
 */
function watchNamed(deps: StartDeps, { startedMs, list, known, named }: Plan): Disposable & { step(): StartStep } {
  const { self, logStatuses, network, clock, logger } = deps
  const latest = new Map(logStatuses.received)
  const unsubscribe = logStatuses.onStatus((from, status) => {
    if (logStatuses.received.has(from)) latest.set(from, status)
  })
  const isRelevant = ([peer, status]: readonly [PeerId, LogStatus]) =>
    !list.includes(peer) && !known.includes(peer) && !isSecondTo(logStatuses.older, status)
  return {
    [Symbol.dispose]: unsubscribe,
    step() {
      const unheard = named.filter((peer) => !latest.has(peer))
      const isEarly = clock.monotonic() - startedMs < listenMs(deps)
      // A peer that is connected but does not answer is still reading its disk.
      const expected = unheard.filter((peer) => isEarly || network.connections.isConnected(peer))
      const step = stepBesideNamed({ self, list, heard: new Map([...latest].filter(isRelevant)), expected })
      if (step.type !== 'found') return step
      if (unheard.length > 0) logger.warn(withoutNamedText(unheard))
      // From now on, another new peer must not take its turn first.
      const { servers: members } = configurationOf(list)
      if (list.length === 1) logStatuses.setOwn(() => ({ log: 'founding', group: undefined, members, isNew: true }))
      return step
    },
  }
}

/** Adds the peer to the peerstore file, so that a restart does not bootstrap while that peer happens to be down. */
async function refuseBeside(peer: PeerId, { network, logger }: StartDeps, plan: Plan): Promise<ClusterError> {
  const { book } = network
  await book.setMembers([...plan.list, ...plan.known, peer]).catch((err: unknown) => logger.error(errorText(err)))
  const address = book.addressesOf(peer)[0] ?? `/p2p/${peer}`
  return new ClusterError('LOG_MISSING', { peers: [peer], address, doAnswer: true })
}

/**
 * Records on disk that this peer has lost its log but is still a member of a cluster. Returns the member through which
 * to rejoin.
 */
async function rememberLoss(deps: StartDeps, { record }: Plan, through: readonly PeerId[]): Promise<Target> {
  const { self, network, folder, logger, logStatuses } = deps
  const statuses = through.flatMap((peer) => logStatuses.received.get(peer) ?? [])
  // Peers that have a log come first.
  const [{ log, group } = { log: 'none', group: undefined }] = statuses
  const [peer = self] = through
  // Only a log can show that a member has left. A peer without one may not know the member that has the last log.
  const recorded = log === 'member' ? [] : record.members
  const ids = [...new Set([...recorded, ...statuses.flatMap((status) => status.members.map(({ id }) => id))])]
  const members = (log === 'member' && statuses[0]?.members) || configurationOf(ids).servers
  // Save the members on disk. From then on, this peer never bootstraps a new cluster, even if it is restarted and
  // cannot reach any peer that has the log.
  await folder.writeStartNote({ ...record, members: ids, isAnew: false })
  logStatuses.setOwn(() => ({ log: 'lost', group, members, isNew: false }))
  logger.warn(
    `${peer} lists this peer as a member, but its log is missing: waiting for the leader to send the raft log to this peer again`,
  )
  const address = network.book.addressesOf(peer)[0] ?? `/p2p/${peer}`
  return { peer, address, info: { clusterPeers: ids }, clusterId: group, cluster: new Set(ids) }
}

/**
 * Builds the error to throw when the remote `peer` already belongs to a cluster, or intends to bootstrap one with a
 * different peerset than this peer.
 */
function mismatchError(peer: PeerId, { self, network, logStatuses }: StartDeps, { list }: Plan): ClusterError {
  const address = network.book.addressesOf(peer)[0] ?? `/p2p/${peer}`
  const { log, members = [] } = logStatuses.received.get(peer) ?? {}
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
  `this peer had a pinset, but ${folder} has no log and no other peer is known: starting a new cluster without pins. ` +
  'The content in IPFS is kept. If a volume is not mounted, stop the peer and mount it; otherwise restore a backup with ' +
  '`ipfs-cluster-ctl restore` (docs/operations/backup.md)'

const withoutNamedText = (peers: readonly PeerId[]): string =>
  `no response from ${peers.join(', ')} in peer_addresses: starting a new cluster without them. Start them with ` +
  '--bootstrap and the address of this peer. If they already have a cluster, start this peer with --bootstrap instead'

export const REUSING_PEERSET =
  'init_peerset is empty: reusing the peerset of an earlier first start that never elected a leader. ' +
  'To start alone, or to join another cluster, run `state cleanup` first'

export const configurationOf = (voters: readonly PeerId[]): Configuration => ({
  servers: voters.map((id) => ({ id, suffrage: 'voter' })),
})
