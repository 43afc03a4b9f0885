import {
  type AbortOptions,
  ClusterError,
  type ConsensusProvider,
  errorText,
  isClusterError,
  type PeerId,
  type PeerNetwork,
  type SessionHooks,
} from '@cluster/interface'
import { levelStores } from '@cluster/pinset'
import { FileStorage, MemoryStorage, type RaftTransport, type Request } from '@cluster/raft'
import { DEFAULT_BACKUPS_ROTATE, DEFAULT_MAX_VOTERS } from './config/section.ts'
import { decodeLogStatus, encodeLogStatus } from './membership/log-status.ts'
import { LogStatuses, logStatusOf } from './membership/log-statuses.ts'
import { MembershipPoller } from './membership/poller.ts'
import {
  openRaftSession,
  ownViewOf,
  type RaftSession,
  type RaftSessionDeps,
  type RaftSessionSettings,
} from './session/session.ts'
import { isVoterRequest, type VoterPolicy, type VoterPolicyPorts } from './session/voter-policy.ts'
import { AddressGate } from './start/address-gate.ts'
import { becomeReady } from './start/become-ready.ts'
import { credentialsGuard } from './start/credentials-guard.ts'
import type { EntryOptions, StartDeps } from './start/deps.ts'
import { LastIndexes } from './start/last-index.ts'
import { checkLeftOut } from './start/left-out.ts'
import { type Entry, prepareEntry } from './start/prepare.ts'
import { originOf, SecondClusterWatch } from './start/second-cluster.ts'
import { SeparateClusters } from './start/separate-clusters.ts'
import type { MemoryFolder } from './storage/memory-folder.ts'
import type { Origin } from './storage/origin.ts'
import { OwnLog } from './storage/own-log.ts'
import { quarantineFiles } from './storage/quarantine-files.ts'
import { EXPORT_HINT, RaftFolder } from './storage/raft-folder.ts'

/** Session dependencies that the provider derives from its folder and network, unless they are given. */
type Derived = 'raftStorage' | 'stateStores' | 'isConnected' | 'clusterId'

export interface RaftProviderOptions
  extends EntryOptions,
    Omit<RaftSessionDeps, Derived | 'voterPorts'>,
    Partial<Pick<RaftSessionDeps, Derived>> {
  readonly folder: RaftFolder | MemoryFolder
  readonly network: PeerNetwork
  /** `offer` registers the transport's protocol before raft starts. */
  readonly raftTransport: RaftTransport & { offer?(): Promise<void> }
  /** Calls `handshake` on the provider of another peer. */
  readonly handshake: (peer: PeerId, message: string, options?: AbortOptions) => Promise<string>
  readonly settings: RaftSessionSettings
}

/** Replicates the pinset with raft. It bootstraps, joins, and recovers from a lost disk: docs/internals/architecture.md#startup. */
export class RaftProvider implements ConsensusProvider<RaftSession> {
  readonly folder: RaftFolder | undefined
  readonly supportsAccounts = true
  readonly #options: RaftProviderOptions
  readonly #deps: Omit<StartDeps, 'signal'>
  readonly #log: OwnLog
  readonly #lastIndexes: LastIndexes
  #entry: Entry | undefined
  #policy: VoterPolicy | undefined
  #addressGate: AddressGate | undefined
  #clusterId: string | undefined
  #leftOut: readonly PeerId[] = []
  #savingClusterId = Promise.resolve()
  #savingMembers = Promise.resolve()
  /** The latest peerset in the log. Still valid after raft has stopped. */
  #members: readonly PeerId[] = []
  #requireCredentials: ReturnType<typeof credentialsGuard> | undefined

  constructor(options: RaftProviderOptions) {
    const { self, folder, network, raftTransport, remote, settings, clock, logger } = options
    this.#options = options
    this.folder = folder instanceof RaftFolder ? folder : undefined
    this.#log = new OwnLog(
      () =>
        options.raftStorage ??
        (folder instanceof RaftFolder
          ? new FileStorage({ folder: folder.path, nodeId: self, logger: logger.child('raft') })
          : new MemoryStorage(folder.disk)),
    )
    this.#lastIndexes = new LastIndexes(self, raftTransport)
    const logStatuses = new LogStatuses({
      self,
      remote,
      clock,
      requestLogStatus: async (peer, own, call) => {
        await this.#requireCredentials?.(peer, call)
        return decodeLogStatus(await options.handshake(peer, encodeLogStatus(own), call))
      },
      lastIndexOf: (peer) => this.#lastIndexes.ask(peer),
    })
    const isConnected = (peer: PeerId) => network.connections.isConnected(peer)
    this.#deps = {
      ...options,
      logger: logger.child('cluster'),
      stateStores: () =>
        options.stateStores ?? (folder instanceof RaftFolder ? levelStores(folder.statePath) : folder.stateStores),
      waitForLeaderMs: settings.waitForLeaderMs,
      backupsRotate: settings.backupsRotate ?? DEFAULT_BACKUPS_ROTATE,
      logStatuses,
      poller: new MembershipPoller({ self, remote, logStatuses, isConnected, clock, logger: logger.child('cluster') }),
    }
  }

  async start(): Promise<void> {
    await this.#options.raftTransport.offer?.()
  }

  handshake(from: PeerId, message: string): string {
    if (isVoterRequest(message)) {
      if (this.#policy === undefined) throw new ClusterError('STARTING', {})
      // This rejects any sender but the leader.
      const answer = this.#policy.answer(from, message)
      this.#addressGate?.assertOpen(from)
      return answer
    }
    return encodeLogStatus(this.#deps.logStatuses.handleRequest(from, decodeLogStatus(message)))
  }

  async prepare({ signal }: { signal: AbortSignal }): Promise<void> {
    const { folder, logger } = this.#deps
    await this.folder?.settle()
    const hasLog = this.#options.raftStorage !== undefined || ((await this.folder?.hasContent()) ?? true)
    this.#entry = await prepareEntry({ ...this.#deps, signal }, this.#log, hasLog)
    this.#lastIndexes.end()
    await this.folder?.create()
    // If the file is unreadable, only log a warning, because the raft log also contains the cluster ID. (Logs written
    // by releases before 1.0.0 do not.)
    this.#clusterId = await folder.clusterId().catch((err: unknown): undefined => void logger.warn(errorText(err)))
    if (this.folder) this.#leftOut = await checkLeftOut({ ...this.#deps, signal }, this.folder.path, this.#clusterId)
  }

  async open(hooks: SessionHooks): Promise<RaftSession> {
    const entry = this.#entry
    if (entry === undefined) throw new Error('the raft provider is not prepared: call prepare() before open()')
    const options = this.#options
    const { settings, network } = options
    const { admission } = entry
    // Until a joining peer has received a peerset, `admission` filters its incoming raft messages. Without the filter,
    // the peer would follow the first leader that contacts it, which could belong to a cluster that it used to be in.
    const admits = (request: Request): boolean =>
      (admission === undefined || this.#members.length > 0 || admission.admits(request)) &&
      (options.admits?.(request) ?? true)
    const deps: RaftSessionDeps = {
      isConnected: (peer) => network.connections.isConnected(peer),
      clusterId: () => this.#clusterId,
      quarantine: this.folder && quarantineFiles(this.folder.path),
      ...options,
      raftStorage: this.#log,
      stateStores: this.#deps.stateStores(),
      admits,
      leftOut: this.#leftOut,
      // The members' profiles travel by RPC, like the log check.
      voterPorts: options.skipsLogCheck ? undefined : await this.#voterPorts(entry),
    }
    const origin = await originOf(this.#deps)
    const raft = { ...settings.raft, ...(this.#clusterId !== undefined && { group: this.#clusterId }) }
    const session = await openRaftSession(deps, { ...settings, raft }, hooks, entry.bootstrap)
    this.#policy = session.policy
    this.#addressGate = new AddressGate(this.#deps, session.membership)
    this.#requireCredentials = credentialsGuard(session, hooks, options.remote)
    entry.announce?.()
    this.#follow(session, entry)
    return this.#supervised(session, entry, origin)
  }

  async stop(): Promise<void> {
    this.#lastIndexes.end()
    await this.#addressGate?.stop()
    await this.#log.release()
    await this.#options.raftTransport.stop()
    await this.#savingClusterId
  }

  async retire({ hasLeft }: { hasLeft: boolean }): Promise<void> {
    const { self, folder, backupsRotate, logger } = this.#deps
    // A peer that has been added back keeps its directory, because its log may hold acknowledged writes.
    if (!hasLeft && this.#members.includes(self)) return
    await folder.rememberRemoval()
    const kept = await folder.replace(backupsRotate)
    logger.info(
      `this peer is no longer part of the cluster${kept === undefined ? '' : `; its old state is kept in ${kept}. ${EXPORT_HINT}`}`,
    )
  }

  /** Loads the cluster's limit on voters, or writes the first one if this peer is entering a cluster. */
  async #voterPorts({ bootstrap, admission }: Entry): Promise<VoterPolicyPorts> {
    const { folder, handshake, settings } = this.#options
    const { maxVoters: setting } = settings
    const ports = { ask: handshake, save: folder.keepVoterRecord.bind(folder) }
    // Only a new cluster gets the default. A joining peer's setting has revision 0, so it yields to any existing limit.
    const maxVoters = bootstrap === undefined ? setting : (setting ?? DEFAULT_MAX_VOTERS)
    const revision = bootstrap === undefined ? 0 : setting === undefined ? 1 : 2
    const record = { limit: maxVoters === undefined ? undefined : { maxVoters, revision }, setting, replaceable: [] }
    if (bootstrap !== undefined || admission !== undefined) {
      await ports.save(record)
      return { ...ports, record }
    }
    const stored = await folder.voterRecord().catch((err: unknown) => {
      // The other members have the limit too, so this peer takes it from them as a joining peer does.
      this.#deps.logger.warn(isClusterError(err) ? `${err.message}. Fix: ${err.fix}` : errorText(err))
      return record
    })
    return { ...ports, record: stored ?? { replaceable: [] } }
  }

  /** Keeps the connections, the peerstore file and the stored cluster ID in step with the log. */
  #follow({ raft }: RaftSession, { admission }: Entry): void {
    const { network, logger } = this.#deps
    const update = ({ configuration, group }: Pick<ReturnType<typeof raft.status>, 'configuration' | 'group'>) => {
      this.#saveClusterId(group)
      const members = configuration.servers.map(({ id }) => id).sort()
      const hasChanged = members.join() !== this.#members.join()
      this.#members = members
      if (!hasChanged || members.length === 0) return
      const voters = configuration.servers.flatMap(({ id, suffrage }) => (suffrage === 'voter' ? [id] : []))
      network.connections.keep([...new Set([...voters, ...members])])
      this.#savingMembers = network.book
        .setMembers(members)
        .catch((err: unknown) => logger.child('pstoremgr').error(errorText(err)))
    }
    raft.onChange(update)
    const { configuration, group = admission?.target.clusterId } = raft.status()
    update({ configuration, group })
  }

  /** Operators can read the file, and it preserves the cluster ID if the log is lost. */
  #saveClusterId(id: string | undefined): void {
    if (id === undefined || id === this.#clusterId) return
    const { folder, logger } = this.#deps
    this.#clusterId = id
    this.#savingClusterId = this.#savingClusterId
      .then(() => folder.keepName(id))
      .catch((err: unknown) => logger.error(errorText(err)))
  }

  /** Adds the steps that involve other peers: joining, and noticing a removal, a lost quorum or a second cluster. */
  #supervised(session: RaftSession, entry: Entry, origin: Origin | undefined): RaftSession {
    const { raft, membership } = session
    const { folder, poller, logStatuses } = this.#deps
    const { admission, bootstrap, wasAlwaysAlone = false } = entry
    const own = () => ({
      ...logStatusOf(raft.status(), { isNew: bootstrap !== undefined, listedIn: admission?.lists }),
      hasLeader: membership.leader() !== undefined,
      startedEmpty: origin?.by === 'start',
    })
    logStatuses.setOwn(own)
    const second = new SecondClusterWatch(this.#deps, own, { origin, wasAlwaysAlone })
    raft.onChange(({ configuration }) => configuration.servers.length > 1 && second.notAlone())
    // After a bootstrap, a join or a restore, the peerstore still has the members of the former cluster.
    const isResumed = bootstrap === undefined && admission === undefined && origin?.by !== 'operator'
    const added = isResumed ? this.#deps.network.knownPeers.filter((peer) => !this.#members.includes(peer)) : []
    const separate = new SeparateClusters(this.#deps, own, added)
    logStatuses.decided()
    const stopping = new AbortController()
    poller.watchQuorum(membership, own, stopping.signal)
    const unnotified = Promise.withResolvers<void>()
    return {
      ...session,
      status: () => ({ ...separate.addTo(session.status()), ...(second.isFound && { ready: false }) }),
      alerts: () => [...(session.alerts?.() ?? []), ...separate.alerts],
      onFatal(listener) {
        session.onFatal(listener)
        void second.found.then(listener)
      },
      whenReady: async (options = {}) => {
        const signal = AbortSignal.any([stopping.signal, ...(options.signal ? [options.signal] : [])])
        await becomeReady({ ...this.#deps, signal }, session, entry)
        if (second.isFound) throw await second.found
        await separate.start()
        // Until the peerstore file is written, only the join record has the addresses of the cluster.
        await this.#savingMembers
        await folder.forgetJoin()
        await folder.rememberLog()
        // `whenRemoved` only rejects when the peer is stopping, so there is nothing to do.
        poller.whenRemoved(membership, () => ownViewOf(session), signal).then(unnotified.resolve, () => undefined)
      },
      onRemoved(listener) {
        // A peer that is joining may replay the log entry that ended an earlier membership.
        const notify = (isStillRemoved: () => boolean) => {
          if (!admission?.isJoining) listener(isStillRemoved)
        }
        session.onRemoved(notify)
        void unnotified.promise.then(() => notify(() => membership.leader() === undefined))
      },
      async stop() {
        stopping.abort(new ClusterError('STOPPED', {}))
        await Promise.all([second.end(), separate.stop(), session.stop()])
      },
    }
  }
}
