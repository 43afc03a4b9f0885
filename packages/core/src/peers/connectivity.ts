import type { Clock, ConsensusSession, Metric, PeerId, PeerSet } from '@cluster/interface'
import type { ClusterSettings } from '../settings/cluster.ts'
import type { HostInfo } from './deps.ts'
import { type LinksReport, linksReportOf, UNREACHABLE_MAX } from './links-report.ts'
import { lastPingAt, pingLifetimeMs } from './liveness.ts'
import { quorumObstacle } from './quorum.ts'

export interface ConnectivityDeps {
  readonly self: PeerId
  readonly settings: Pick<ClusterSettings, 'monitorPingIntervalMs'>
  readonly peerSet: Pick<PeerSet, 'storagePeers' | 'isTrusted'>
  readonly consensus: Pick<ConsensusSession, 'status'>
  readonly monitor: {
    isValid(name: string, peer: PeerId): boolean
    latestOf(name: string, peer: PeerId): Metric | undefined
  }
  readonly replicas: {
    readonly unreachable: readonly PeerId[] | undefined
    unreachableSince(peer: PeerId): number | undefined
  }
  readonly host: Pick<HostInfo, 'relaying'>
  readonly clock: Clock
}

/** The last ping of a peer that has just stopped may still be on its way. */
export const RELAY_MS = 2_000

/** Two live peers, at least one of which cannot reach the other. */
export type Link = readonly [PeerId, PeerId]

/**
 * Who can reach whom (docs/internals/replication.md#failure-detection). It is read from the pings, which other peers relay, so it
 * includes the view of a peer that this one cannot reach.
 */
export class Connectivity {
  readonly #deps: ConnectivityDeps
  readonly #decoded = new WeakMap<Metric, LinksReport | undefined>()
  /** Since when each link has been broken, in monotonic milliseconds. */
  #brokenSince = new Map<string, number>()
  #cutOffAt: number | undefined

  constructor(deps: ConnectivityDeps) {
    this.#deps = deps
  }

  /** This peer's own view, for its pings. */
  report(): LinksReport {
    const { consensus, settings, replicas, clock } = this.#deps
    const { leaderContactMs = 0 } = consensus.status()
    const isCutOff = leaderContactMs >= settings.monitorPingIntervalMs
    this.#cutOffAt = isCutOff ? (this.#cutOffAt ?? Math.round(clock.now() - leaderContactMs)) : undefined
    return {
      unreachable: replicas.unreachable?.slice(0, UNREACHABLE_MAX),
      cutOffAt: this.#cutOffAt,
      ...this.#relaying(),
    }
  }

  /** Whether the link between two peers is relayed, and no other relay could take over if `stopped` went down. */
  losesLink(stopped: PeerId, [one, other]: Link): boolean {
    if (!this.#isRelayed(one, other)) return false
    const isDirect = (from: PeerId, to: PeerId) =>
      !this.#isRelayed(from, to) && !this.reportOf(from)?.unreachable?.includes(to)
    const canRelay = (relay: PeerId) =>
      this.#relayingOf(relay)?.isRelay && isDirect(one, relay) && isDirect(other, relay)
    return !this.#live().some((relay) => ![stopped, one, other].includes(relay) && canRelay(relay))
  }

  /** Whether the other `voters` could elect a leader only as long as `peer` relays for them. */
  isNeededRelay(peer: PeerId, voters: readonly PeerId[]): boolean {
    if (!this.#relayingOf(peer)?.isRelay || !voters.some((voter) => this.#relayingOf(voter)?.relayed)) return false
    const hasQuorum = (reaches: (from: PeerId, to: PeerId) => boolean) =>
      quorumObstacle({ voters, isUp: () => true, reaches }, peer) === undefined
    return hasQuorum(() => true) && !hasQuorum((from, to) => !this.losesLink(peer, [from, to]))
  }

  /** The view of a live, trusted peer. */
  reportOf(peer: PeerId): LinksReport | undefined {
    const { self, monitor, peerSet } = this.#deps
    if (peer === self) return this.report()
    const ping = monitor.isValid('ping', peer) ? monitor.latestOf('ping', peer) : undefined
    if (ping === undefined) return undefined
    if (!this.#decoded.has(ping))
      this.#decoded.set(ping, peerSet.isTrusted(peer) ? linksReportOf(ping.value) : undefined)
    return this.#decoded.get(ping)
  }

  /** Whether a live peer hears from no leader, and so learns of no new pins. */
  isCutOff(peer: PeerId): boolean {
    return peer !== this.#deps.self && this.reportOf(peer)?.cutOffAt !== undefined
  }

  /** Whether a peer that this one cannot reach has sent a ping since, which proves that only the link is broken. */
  isUpBehindBrokenLink(peer: PeerId): boolean {
    const { monitor, replicas } = this.#deps
    const since = replicas.unreachableSince(peer) ?? Number.POSITIVE_INFINITY
    return monitor.isValid('ping', peer) && (lastPingAt(monitor, peer) ?? 0) > since + RELAY_MS
  }

  /** Whether this peer alone has failed to reach a peer whose ping is still valid. Its next ping will tell. */
  mayBeBehindBrokenLink(peer: PeerId): boolean {
    const { monitor, replicas } = this.#deps
    return (
      replicas.unreachableSince(peer) !== undefined && monitor.isValid('ping', peer) && this.isReachedByOthers(peer)
    )
  }

  /** Whether a peer ran Go or an earlier release when it sent its latest ping, which may have expired. */
  lastReportedNoLinks(peer: PeerId): boolean {
    const ping = this.#deps.monitor.latestOf('ping', peer)
    return ping !== undefined && linksReportOf(ping.value) === undefined
  }

  /** Whether a live peer runs Go or an earlier release. */
  reportsNoLinks(peer: PeerId): boolean {
    return this.#deps.monitor.isValid('ping', peer) && this.reportOf(peer) === undefined
  }

  /**
   * Whether a third peer reaches `peer`. If there is none, or one that does not say what it reaches, a ping of `peer`
   * is the evidence, since some peer has relayed it.
   */
  isReachedByOthers(peer: PeerId): boolean {
    const views = this.#live()
      .filter((other) => other !== peer && other !== this.#deps.self)
      .map((other) => this.reportOf(other)?.unreachable)
    if (views.some((unreachable) => unreachable?.includes(peer) === false)) return true
    return (views.length === 0 || views.includes(undefined)) && this.#deps.monitor.isValid('ping', peer)
  }

  /**
   * The links between live peers that have been broken for longer than a ping is valid. A shorter time may only mean
   * that one end has just stopped or started. Call this regularly, since it also takes the times.
   */
  brokenLinks(): readonly Link[] {
    const { settings, clock } = this.#deps
    const live = new Set(this.#live())
    const links = new Map<string, Link>()
    for (const from of live)
      for (const to of this.reportOf(from)?.unreachable ?? [])
        if (live.has(to)) links.set([from, to].sort().join(), from < to ? [from, to] : [to, from])
    const now = clock.monotonic()
    this.#brokenSince = new Map([...links.keys()].map((key) => [key, this.#brokenSince.get(key) ?? now]))
    const limitMs = pingLifetimeMs(settings.monitorPingIntervalMs)
    return [...links].flatMap(([key, link]) => (now - (this.#brokenSince.get(key) ?? now) > limitMs ? [link] : []))
  }

  #relaying(): Pick<LinksReport, 'relayed' | 'isRelay'> {
    const { relayed = [], isRelay = false } = this.#deps.host.relaying?.() ?? {}
    return { ...(relayed.length > 0 && { relayed: relayed.slice(0, UNREACHABLE_MAX) }), ...(isRelay && { isRelay }) }
  }

  #relayingOf(peer: PeerId): Pick<LinksReport, 'relayed' | 'isRelay'> | undefined {
    return peer === this.#deps.self ? this.#relaying() : this.reportOf(peer)
  }

  /** The ping of either end may be the newer one. */
  #isRelayed(one: PeerId, other: PeerId): boolean {
    return Boolean(this.#relayingOf(one)?.relayed?.includes(other) || this.#relayingOf(other)?.relayed?.includes(one))
  }

  #live(): readonly PeerId[] {
    const { self, peerSet, monitor } = this.#deps
    return peerSet
      .storagePeers()
      .filter((peer) => peer === self || (peerSet.isTrusted(peer) && monitor.isValid('ping', peer)))
  }
}
