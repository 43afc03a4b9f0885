import type { AbortOptions, CidText, PeerId } from '@cluster/interface'
import { DutyCycle } from '@cluster/peer-kit'
import { type Loop, Stopwatch } from '@cluster/runtime'
import type { Report } from '../../holdings/report.ts'
import type { Survey } from '../../holdings/survey.ts'
import { WHOLE_CLUSTER } from '../../membership/peers/index.ts'
import { Closest } from '../closest.ts'
import type { PlacementDeps } from '../deps.ts'
import { freshMetrics } from '../fresh-metrics.ts'
import { timeCheck } from '../watch.ts'
import { PinTally } from './blocked-pins.ts'
import { coordinatorOf, moversOf } from './coordinator.ts'
import { hasHeardAll } from './dispositions.ts'
import { CopyGate, copyOf } from './gate.ts'
import { tryLeave } from './leave.ts'
import { targetsOf } from './pending-copies.ts'
import { type Move, urgencyOf } from './plan.ts'
import { Planner } from './planner.ts'
import { Rebalancer } from './rebalancer.ts'
import { MOVES_PER_SECOND, reconcilePin, runMoves } from './runner.ts'

/**
 * Maximum number of copies, and of other moves, per pass. A longer pass would act on outdated information, since
 * the members report their replicas only at the start of a pass.
 */
const MOVES_PER_PASS = 5_000
/** Minimum delay between passes while a drain, removal or rebalance is in progress. */
const BUSY_INTERVAL_MS = 1_000

/** Copies have a quota of their own, so that those that wait at the gate do not crowd out the other moves. */
function mostUrgent(moves: readonly Move[]): Move[] {
  const sorted = moves.toSorted((a, b) => urgencyOf(a) - urgencyOf(b))
  const kinds = Map.groupBy(sorted, (move) => targetsOf(move).length > 0)
  const kept = new Set([...kinds.values()].flatMap((kind) => kind.slice(0, MOVES_PER_PASS)))
  return sorted.filter((move) => kept.has(move))
}

/**
 * Drives the allocations and the peerset towards the desired state (docs/internals/replication.md#the-reconciler). It is
 * level-triggered: each pass starts from fresh replica reports, so a pass may stop at any point, and any peer can take
 * over.
 */
export class Reconciler {
  readonly #deps: PlacementDeps
  readonly #moves: Loop
  readonly #leaves: Loop
  readonly #gate: CopyGate
  readonly #rebalancer: Rebalancer
  readonly #closest = new Closest()
  readonly #planning = new DutyCycle()
  #left = Promise.withResolvers<void>()
  /**
   * Whether a pass is needed: either the members have reported pins that may need to move, or the desired state has
   * changed since the last pass.
   */
  #hasWork = false
  /** Until this time, in monotonic milliseconds, a non-urgent `wake` does not start a pass. */
  #idleUntil = 0
  #shortage = ''
  #awaited = ''
  /**
   * The fingerprint of the last pass's inputs, if that pass found nothing to do. Planning is skipped while the
   * fingerprint stays the same.
   */
  #settled: string | undefined

  constructor(deps: PlacementDeps) {
    this.#deps = deps
    this.#gate = new CopyGate(deps)
    this.#rebalancer = new Rebalancer(deps, this.#gate)
    const { workers, settings } = deps
    const intervalMs = settings.monitorPingIntervalMs
    this.#moves = workers.add({ name: 'reconciling allocations', intervalMs, run: (signal) => this.#pass({ signal }) })
    // Remove leaving peers in a separate loop. A removal waits for uploads and for IPFS, and must not delay the
    // reallocation of pins.
    this.#leaves = workers.add({ name: 'removing leaving peers', intervalMs, run: (signal) => this.#leave({ signal }) })
  }

  /** Resolves when this peer has left the cluster. */
  get left(): Promise<void> {
    return this.#left.promise
  }

  /**
   * Requests a reconciler pass. Call this when the desired state has changed, or when members have reported pins that
   * may need to move.
   */
  wake({ isUrgent }: { isUrgent: boolean }): void {
    this.#hasWork = true
    if (isUrgent) this.#leaves.trigger()
    if (isUrgent || this.#deps.clock.monotonic() >= this.#idleUntil) this.#moves.trigger()
  }

  /**
   * Reconciles the allocations of one pin now, replacing its unreachable peers without waiting for
   * `repin_grace_period`. Neither the pause nor the limit applies.
   */
  async repair(cid: CidText, options: AbortOptions): Promise<void> {
    const deps = this.#deps
    using survey = await deps.holdings.survey(options)
    const pin = await deps.state.get(cid)
    const planner = new Planner(deps, survey, { evictsAll: true })
    for (const observed of await survey.observe(pin === undefined ? [] : [pin])) {
      if (planner.draft(observed).shortage !== undefined) await freshMetrics(deps, options)
      await reconcilePin(deps, new Planner(deps, survey, { evictsAll: true }), observed, options)
    }
  }

  /** Runs one pass. Returns the delay until the next one if there is more to do. */
  async #pass(options: AbortOptions): Promise<number | undefined> {
    const deps = this.#deps
    const { self, holdings, adminStates, clock } = deps
    if (!this.#hasWork || !moversOf(deps).includes(self)) return undefined
    this.#hasWork = false
    using survey = await holdings.survey(options)
    const movers = moversOf(deps)
    if (!movers.includes(self)) return undefined
    const isCoordinator = coordinatorOf(deps) === self
    if (isCoordinator) await this.#endEvictions(survey)
    const planner = new Planner(deps, survey)
    using planning = new Stopwatch(clock)
    const fingerprint = `${planner.fingerprint} ${movers}`
    const moves = fingerprint === this.#settled ? [] : await this.#plan(survey, planner, movers, options)
    this.#settled = moves.length === 0 && !planner.lacksTarget && planner.awaited.length === 0 ? fingerprint : undefined
    const idleMs = this.#planning.restAfter(planning.read())
    const gate = this.#gate
    await gate.refresh(survey, movers.length, options)
    const { written, hasBacklog, isEager } = await this.#execute(moves, planner, options)
    if (written > 0) deps.logger.info('reallocated pins', { pins: written })
    if (isCoordinator && !planner.dispositions.isMassFailure)
      await this.#rebalancer.step(survey, { ...options, hasBacklog })
    this.#hasWork ||= written > 0 || gate.isBusy || adminStates.has('rebalance', WHOLE_CLUSTER)
    const pauseMs = isEager ? 0 : Math.max(BUSY_INTERVAL_MS, idleMs)
    this.#idleUntil = clock.monotonic() + idleMs
    if (written > 0) this.#leaves.trigger()
    return this.#hasWork ? pauseMs : undefined
  }

  /** Makes the moves that the gate admits. With `isEager`, the next pass should follow at once. */
  async #execute(moves: readonly Move[], planner: Planner, options: AbortOptions) {
    const gate = this.#gate
    const reconcile = async (move: Move) =>
      gate.isOpen(copyOf(move)) && reconcilePin(this.#deps, planner, move.observed, { ...options, gate })
    let written = 0
    const hasBacklog = () => gate.hasDeferred || moves.length >= MOVES_PER_PASS
    // A trickle of copies must not keep this peer planning, so that takes a second's worth of writes.
    const isEager = () => hasBacklog() && written >= MOVES_PER_SECOND
    // The moves of a batch reach the gate in any order, so a batch must not mix urgencies.
    for (const group of Map.groupBy(moves, urgencyOf).values()) {
      // While copies use up the rate of writes, dropping the old allocations can wait.
      if (isEager() && group.every(({ added }) => added.length === 0)) continue
      written += await runMoves(this.#deps, group, MOVES_PER_SECOND, reconcile, options)
    }
    return { written, hasBacklog: hasBacklog(), isEager: isEager() }
  }

  /** Returns the most urgent moves of the pins to which this peer is the closest of the `movers`. */
  async #plan(
    survey: Survey,
    planner: Planner,
    movers: readonly PeerId[],
    options: AbortOptions,
  ): Promise<readonly Move[]> {
    const short = new PinTally()
    let moves: Move[] = []
    for await (const chunk of survey.exceptions()) {
      for (const observed of chunk) {
        if (movers.length > 1 && !this.#closest.isClosest(this.#deps.self, observed.pin.cid, movers)) continue
        this.#gate.notice(observed)
        const { move, shortage } = planner.draft(observed)
        if (move !== undefined) moves.push(move)
        if (shortage !== undefined) short.add(observed.pin, shortage)
      }
      if (moves.length >= 4 * MOVES_PER_PASS) moves = mostUrgent(moves)
    }
    const { count, examples } = short.result
    const shortage = count === 0 ? '' : `${count}`
    if (count > 0 && shortage !== this.#shortage) {
      this.#deps.logger.error('no peer can take a replica of some pins', { pins: count, ...examples[0] })
      // Request any missing metrics. Right after startup, allocation may fail only because members have not published
      // their metrics yet.
      const notConfirming = [...survey.reports.values()].filter(({ confirms }) => !confirms)
      await freshMetrics(this.#deps, options, new Map(notConfirming.map(({ peer, error }) => [peer, error])))
    }
    this.#shortage = shortage
    this.#logAwaited(planner.awaited)
    return mostUrgent(moves)
  }

  #logAwaited(peers: readonly PeerId[]): void {
    const { logger, settings, policy } = this.#deps
    const areOffline = peers.some((peer) => policy.membershipOf(peer) === 'unknown')
    const who = areOffline ? 'offline. Unless those peers return' : 'not members. Unless those peers join'
    // Right after a start without a membership, the peers have merely not been heard yet.
    if (areOffline && !hasHeardAll(this.#deps)) return
    const isNew = peers.length > 0 && peers.join() !== this.#awaited
    if (isNew && policy.sync.isInMinority)
      logger.warn(
        'pins are allocated to peers that are offline, and stay there while most trusted peers are; ' +
          '`ipfs-cluster-ctl recover` moves them now',
        { peers },
      )
    else if (isNew)
      logger.warn(
        `pins are allocated to peers that are ${who} within repin_grace_period, the pins move ` +
          'to other peers; `ipfs-cluster-ctl recover` moves them now',
        { peers, graceMs: settings.repinGraceMs },
      )
    this.#awaited = peers.join()
  }

  /**
   * Clears the `evict` state of peers that are back online, so that their next outage is again subject to
   * `repin_grace_period`.
   */
  async #endEvictions({ reports }: Survey): Promise<void> {
    const { adminStates } = this.#deps
    for (const peer of adminStates.peers('evict'))
      if (reports.get(peer)?.confirms && !adminStates.has('leave', peer)) await adminStates.set('evict', peer, 0)
  }

  async #leave(options: AbortOptions): Promise<number | undefined> {
    const { self, adminStates, holdings, peerSet, policy } = this.#deps
    if (!policy.changesMembers) return undefined
    adminStates.revokeRecordsOf((peer) => !peerSet.storagePeers().includes(peer))
    using check = timeCheck(this.#deps)
    const leaving = adminStates.peers('leave')
    const leavesByItself = (report?: Report) =>
      report === undefined || (report.isReachable && report.kind === 'current')
    const isCoordinator = coordinatorOf(this.#deps) === self
    for (const peer of leaving) {
      if (peer !== self && (!isCoordinator || leavesByItself(holdings.reports.get(peer)))) continue
      if (!(await tryLeave(this.#deps, peer, options)) || peer !== self) continue
      this.#left.resolve()
      this.#left = Promise.withResolvers()
    }
    return leaving.length === 0 ? undefined : Math.max(BUSY_INTERVAL_MS, check.read())
  }
}
