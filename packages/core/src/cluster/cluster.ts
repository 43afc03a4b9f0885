import type {
  AbortOptions,
  AddedOutput,
  AddOptions,
  AddSource,
  Alert,
  Bandwidth,
  ChangeOptions,
  CidText,
  ClusterApi,
  ClusterOverview,
  ConfigValue,
  ConnectGraph,
  ContentEntry,
  ContentFile,
  DrainOptions,
  GlobalPinInfo,
  Metric,
  MetricHistory,
  PeerDrain,
  PeerId,
  PeerInfo,
  PeerOverview,
  PeerRemoval,
  PeerStatus,
  PeerUpkeep,
  Pin,
  PinExplanation,
  PinListOptions,
  PinOptions,
  PinsetCheck,
  Rebalance,
  RepoGc,
  RepoStat,
  RestoredPin,
  RestoreOptions,
  SizedPin,
  Startable,
  StateAge,
  StateChange,
  StatusFilter,
  VerifyOptions,
} from '@cluster/interface'
import { ClusterError, pinOf } from '@cluster/interface'
import { add, addCar } from '../adder/add.ts'
import { MetricHistories } from '../monitor/history.ts'
import { AlertLog, newestFirst } from './alerts.ts'
import { AUDIT_INTERVAL_MS, Auditor } from './auditor.ts'
import { type IntervalKey, LIVE_SETTINGS, type LiveSettings } from './config.ts'
import { drainPeer, mustBeMember } from './drain.ts'
import { unpinExpired } from './expiry.ts'
import { explainPin } from './explain.ts'
import { collectGarbage } from './gc.ts'
import { connectGraph } from './graph.ts'
import { decodePing } from './identity.ts'
import { expectedPeers, tasksLeft } from './liveness.ts'
import { tellPeerRequest, tellUpkeep } from './log-lines.ts'
import { Loop } from './loop.ts'
import { MetricsPush } from './metrics-push.ts'
import { Overview } from './overview.ts'
import type { ClusterParts } from './parts.ts'
import { addPeer, allPeers, ownInfo } from './peers.ts'
import { pinCid, pinPath, planPin, refuseFollower } from './pin.ts'
import { rebalance } from './rebalance.ts'
import { removalOf, removePeer } from './removal.ts'
import { Repinner } from './repinning.ts'
import { replacePin } from './replacement.ts'
import { totalRepoStat } from './repo-stat.ts'
import { backupOf, restorePins } from './restore.ts'
import { isScarce, ScarcePins } from './scarce-pins.ts'
import { type LocalOption, recoverAll, recoverCid, statusAll, statusOfCid } from './status.ts'
import { SteadyClock } from './steady-clock.ts'
import { unpinCid, unpinPath } from './unpin.ts'
import type { UpkeepKind } from './upkeep.ts'
import { verifyAll } from './verify.ts'

/** The API of a cluster peer. Each use case is in a file of its own. */
export class Cluster implements ClusterApi, Startable {
  readonly #parts: ClusterParts
  readonly #alerts = new AlertLog()
  readonly #history = new MetricHistories()
  readonly #overview: Overview
  readonly #push: MetricsPush
  readonly #scarce: ScarcePins
  readonly #loops: readonly Startable[]
  /** The tasks whose interval may change. */
  readonly #timed: readonly { readonly key: IntervalKey; readonly task: Loop }[]
  #isStarted = false

  constructor(parts: ClusterParts) {
    this.#parts = parts
    const { self, settings, monitor, clock, logger, tracker, upkeep } = parts
    this.#push = new MetricsPush({
      ...parts,
      pingIntervalMs: settings.monitorPingIntervalMs,
      leavesToOthers: () => tasksLeft(settings),
    })
    const loop = (name: string, intervalMs: number | (() => number), run: (signal: AbortSignal) => Promise<void>) =>
      new Loop({ name, intervalMs, clock, logger, run: async (signal) => void (await run(signal)) })
    const auditor = new Auditor(parts)
    const scarce = new ScarcePins(parts)
    const steady = new SteadyClock(clock, logger)
    this.#scarce = scarce
    const repinner = new Repinner(parts)
    const timed = (name: string, key: IntervalKey, run: (signal: AbortSignal) => Promise<void>) => ({
      key,
      task: loop(name, () => settings[key], run),
    })
    this.#timed = [
      timed('recover', 'pinRecoverIntervalMs', (signal) => drain(tracker.recoverAll({ signal }))),
      timed('expiry', 'stateSyncIntervalMs', (signal) => unpinExpired(parts, signal, steady)),
    ]
    this.#loops = [
      this.#push,
      parts.capacity,
      parts.comparison,
      ...this.#timed.map(({ task }) => task),
      loop('copies', settings.monitorPingIntervalMs, (signal) => scarce.run(signal)),
      loop('verify', AUDIT_INTERVAL_MS, (signal) => auditor.run(signal)),
      loop('repinning', settings.monitorPingIntervalMs, (signal) => repinner.run(signal)),
    ]
    this.#overview = new Overview(parts)
    monitor.onAlert((alert) => this.#alerts.add(alert))
    monitor.onMetric((metric) => this.#history.take(metric))
    monitor.onMetric((metric) => parts.capacity.members.observe(metric))
    monitor.onMetric(({ name, peer, value }) => {
      if (name === 'ping' && peer !== self && parts.consensus.peers().includes(peer))
        upkeep.hear(decodePing(value).upkeep)
    })
    // The others hear of it at once, and of the metrics of a peer that is not drained any more.
    upkeep.onNews(() => this.#push.again())
  }

  /** Starts the tasks that a peer does by itself, again and again. It does not fail if one of them does. */
  async start(): Promise<void> {
    this.#isStarted = true
    for (const loop of this.#loops) await loop.start()
  }

  async stop(): Promise<void> {
    await Promise.all(this.#loops.map((loop) => loop.stop()))
  }

  /** Goes on with other settings. A task whose interval has changed runs now. */
  configure(next: LiveSettings): void {
    const { settings } = this.#parts
    const due = this.#timed.filter(({ key }) => next[key] !== settings[key])
    for (const key of LIVE_SETTINGS) Object.assign(settings, { [key]: next[key] })
    if (!this.#isStarted) return
    for (const { task } of due) task.trigger()
    // The others may have to know that this peer repins, or where it belongs.
    this.#push.now()
  }

  /** Publishes the metrics of this peer now, for a peer that lacks them. */
  publishMetrics(): void {
    this.#push.now()
  }

  id(options?: AbortOptions): Promise<PeerInfo> {
    return ownInfo(this.#parts, options)
  }

  version(): string {
    return this.#parts.version
  }

  peerStatus(): PeerStatus {
    const { count } = this.#scarce
    return { ...this.#parts.peerStatus(), ...(count > 0 && { scarcePins: count }) }
  }

  stateAge(): StateAge {
    return this.#parts.stateAge()
  }

  readBarrier(options?: AbortOptions): Promise<void> {
    return this.#parts.consensus.readBarrier(options)
  }

  peers(options?: AbortOptions): AsyncIterable<PeerInfo> {
    return allPeers(this.#parts, options)
  }

  async peerAdd(peer: PeerId, options?: ChangeOptions): Promise<PeerInfo> {
    refuseFollower(this.#parts)
    tellPeerRequest(this.#parts, 'add', peer, options ?? {})
    return addPeer(this.#parts, peer, options)
  }

  async peerRemove(peer: PeerId, options?: ChangeOptions): Promise<void> {
    refuseFollower(this.#parts)
    tellPeerRequest(this.#parts, 'remove', peer, options ?? {})
    return removePeer(this.#parts, peer, options)
  }

  async *peerRemoval(
    peer: PeerId,
    options?: { isForced?: boolean } & ChangeOptions,
  ): AsyncIterable<readonly PeerRemoval[]> {
    refuseFollower(this.#parts)
    tellPeerRequest(this.#parts, 'remove', peer, options ?? {})
    yield* removalOf(this.#parts, peer, options)
  }

  async *peerDrain(peer: PeerId, options?: DrainOptions & ChangeOptions): AsyncIterable<readonly PeerDrain[]> {
    refuseFollower(this.#parts)
    if (!options?.isDryRun) tellPeerRequest(this.#parts, 'drain', peer, options ?? {})
    yield* drainPeer(this.#parts, peer, options)
  }

  peerUndrain(peer: PeerId, options?: ChangeOptions): Promise<void> {
    return this.#say('drain', peer, 0, options)
  }

  peerMaintenance(peer: PeerId, forMs: number, options?: ChangeOptions): Promise<void> {
    return this.#say('maintenance', peer, forMs > 0 ? this.#parts.clock.now() + forMs : 0, options)
  }

  async #say(what: UpkeepKind, peer: PeerId, until: number, options: ChangeOptions = {}): Promise<void> {
    refuseFollower(this.#parts)
    mustBeMember(this.#parts, peer)
    tellUpkeep(this.#parts, what, { peer, until }, options)
    await this.#parts.upkeep.say(what, peer, until)
  }

  upkeep(): readonly PeerUpkeep[] {
    return this.#parts.upkeep.list()
  }

  async *rebalance(
    options?: { isDryRun?: boolean; perSecond?: number } & ChangeOptions,
  ): AsyncIterable<readonly Rebalance[]> {
    refuseFollower(this.#parts)
    yield* rebalance(this.#parts, options)
  }

  pin(pin: Pin, options?: ChangeOptions): Promise<Pin> {
    return pinCid(this.#parts, pin, options)
  }

  async pinDryRun(pin: Pin, options?: AbortOptions): Promise<Pin> {
    return (await planPin(this.#parts, pin, options)).pin
  }

  async pinPathDryRun(path: string, pinOptions: PinOptions, options?: AbortOptions): Promise<Pin> {
    return this.pinDryRun(pinOf(await this.#parts.ipfs.resolve(path, options), pinOptions), options)
  }

  pinPath(path: string, pinOptions: PinOptions, options?: ChangeOptions): Promise<Pin> {
    return pinPath(this.#parts, path, pinOptions, options)
  }

  replace(from: CidText, pin: Pin, options?: ChangeOptions): Promise<Pin> {
    return replacePin(this.#parts, from, pin, options)
  }

  unpin(cid: CidText, options?: ChangeOptions): Promise<Pin> {
    return unpinCid(this.#parts, cid, options)
  }

  unpinPath(path: string, options?: ChangeOptions): Promise<Pin> {
    return unpinPath(this.#parts, path, options)
  }

  async *pins(
    filter: number,
    { isScarce: isScarceOnly = false, ...options }: PinListOptions = {},
  ): AsyncIterable<readonly SizedPin[]> {
    const live = new Set(expectedPeers(this.#parts))
    for await (const chunk of this.#parts.state.list(options)) {
      const ofType = chunk.filter(({ type }) => filter === 0 || (type & filter) !== 0)
      const matching = isScarceOnly ? ofType.filter((pin) => isScarce(pin, live)) : ofType
      if (matching.length > 0) yield await this.#parts.capacity.sizes.ofPins(matching)
    }
  }

  changes(options?: { since?: number } & AbortOptions): AsyncIterable<readonly StateChange[]> {
    return this.#parts.changes.read(options)
  }

  async pinGet(cid: CidText, _options?: AbortOptions): Promise<SizedPin> {
    const pin = await this.#parts.state.get(cid)
    if (pin === undefined) throw new ClusterError('PIN_NOT_FOUND', { cid })
    return this.#parts.capacity.sizes.ofPin(pin)
  }

  backup(options?: AbortOptions): AsyncIterable<string> {
    return backupOf(this.#parts, options)
  }

  restore(
    backup: AsyncIterable<Uint8Array>,
    options?: RestoreOptions & ChangeOptions,
  ): AsyncIterable<readonly RestoredPin[]> {
    return restorePins(this.#parts, backup, options)
  }

  status(cid: CidText, options?: LocalOption): Promise<GlobalPinInfo> {
    return statusOfCid(this.#parts, cid, options).then((info) => this.#parts.capacity.sizes.ofStatus(info))
  }

  statusAll(filter: StatusFilter, options?: LocalOption): AsyncIterable<readonly GlobalPinInfo[]> {
    return this.#parts.capacity.sizes.ofStatuses(statusAll(this.#parts, filter, options))
  }

  recover(cid: CidText, options?: LocalOption): Promise<GlobalPinInfo> {
    return recoverCid(this.#parts, cid, options)
  }

  recoverAll(options?: LocalOption): AsyncIterable<readonly GlobalPinInfo[]> {
    return recoverAll(this.#parts, options)
  }

  explain(cid: CidText, options?: AbortOptions): Promise<PinExplanation> {
    return explainPin(this.#parts, cid, options)
  }

  verify(options?: VerifyOptions & AbortOptions): AsyncIterable<readonly PinsetCheck[]> {
    return verifyAll(this.#parts, options)
  }

  add(sources: AsyncIterable<AddSource>, addOptions: AddOptions, options?: ChangeOptions): AsyncIterable<AddedOutput> {
    return add(this.#parts, sources, addOptions, options)
  }

  addCar(car: AsyncIterable<Uint8Array>, addOptions: AddOptions, options?: ChangeOptions): AsyncIterable<AddedOutput> {
    return addCar(this.#parts, car, addOptions, options)
  }

  async repoGc(options?: LocalOption): Promise<readonly RepoGc[]> {
    if (!options?.local) refuseFollower(this.#parts)
    return collectGarbage(this.#parts, options)
  }

  repoStat(options?: AbortOptions): Promise<RepoStat> {
    return totalRepoStat(this.#parts, options)
  }

  resolve(path: string, options?: AbortOptions): Promise<CidText> {
    return this.#parts.ipfs.resolve(path, options)
  }

  async fileAt(path: string, options?: AbortOptions): Promise<ContentFile> {
    // Only who asks for content pays for the library that reads it.
    return (await import('./content.ts')).fileAt(this.#parts, path, options)
  }

  async *entriesAt(path: string, options?: AbortOptions): AsyncIterable<readonly ContentEntry[]> {
    yield* (await import('./content.ts')).entriesAt(this.#parts, path, options)
  }

  connectGraph(options?: AbortOptions): Promise<ConnectGraph> {
    return connectGraph(this.#parts, options)
  }

  overview(options?: AbortOptions): Promise<ClusterOverview> {
    return this.#overview.all(this.peerStatus(), options)
  }

  /** What this peer tells to others that ask for an overview. */
  overviewHere(options?: AbortOptions): Promise<PeerOverview> {
    return this.#overview.here(this.peerStatus(), options)
  }

  async peerLog(peer: PeerId, options?: AbortOptions): Promise<readonly string[]> {
    const { self, host, remote } = this.#parts
    return peer === self ? (host.log?.() ?? []) : remote.log(peer, options)
  }

  async peerConfig(peer: PeerId, options?: AbortOptions): Promise<readonly ConfigValue[]> {
    const { self, host, remote } = this.#parts
    return peer === self ? (host.config?.() ?? []) : remote.config(peer, options)
  }

  metricHistory(name: string): readonly MetricHistory[] {
    return this.#history.of(name, this.#parts.consensus.peers())
  }

  alerts(): readonly Alert[] {
    const alerts = [...this.#parts.comparison.alerts, ...this.#scarce.alerts, ...this.#parts.capacity.members.alerts]
    return alerts.length === 0 ? this.#alerts.latest : newestFirst([...alerts, ...this.#alerts.latest])
  }

  bandwidth(): ReadonlyMap<string, Bandwidth> {
    return this.#parts.host.bandwidth()
  }

  metrics(name: string): readonly Metric[] {
    return this.#parts.monitor.latest(name)
  }

  metricNames(): readonly string[] {
    return this.#parts.monitor.names()
  }
}

async function drain(items: AsyncIterable<unknown>): Promise<void> {
  for await (const _ of items) {
    // The tracker logs what it has queued again.
  }
}
