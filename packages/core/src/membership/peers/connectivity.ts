import type { Clock, ConsensusSession, Metric, PeerId, PeerSet, PeerStatus, QuorumStatus } from '@cluster/interface'
import type { ClusterSettings } from '@cluster/peer-kit'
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
  readonly holdings: {
    readonly unreachable: readonly PeerId[] | undefined
    unreachableSince(peer: PeerId): number | undefined
  }
  readonly host: Pick<HostInfo, 'relaying' | 'onRelaying' | 'undialed'>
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
    const { consensus, settings, holdings, clock } = this.#deps
    const { leaderContactMs = 0 } = consensus.status()
    const isCutOff = leaderContactMs >= settings.monitorPingIntervalMs
    this.#cutOffAt = isCutOff ? (this.#cutOffAt ?? Math.round(clock.now() - leaderContactMs)) : undefined
    return {
      unreachable: holdings.unreachable?.slice(0, UNREACHABLE_MAX),
      cutOffAt: this.#cutOffAt,
      ...this.#relaying(),
    }
  }

  /** Calls `listener` when this peer has begun or ceased to need a relay for some member. */
  onRelaying(listener: () => void): void {
    this.#deps.host.onRelaying?.(listener)
  }

  /**
   * Whether the link between two peers needs a relay, and no other relay could take over if `stopped` went down. A link
   * that a probe has found `indirect` counts as lost until the pings show it, and with it the relays that could take over.
   */
  losesLink(stopped: readonly PeerId[], link: Link, indirect: readonly Link[] = []): boolean {
    if (!this.#isRelayed(...link)) return indirect.some((ends) => ends.every((end) => link.includes(end)))
    const takesOver = (relay: PeerId) =>
      this.#canRelay(relay, link) && !link.some((end) => this.reportOf(end)?.unreachable?.includes(relay))
    return !this.#live().some((relay) => !stopped.includes(relay) && takesOver(relay))
  }

  /**
   * Whether the other `voters` could elect a leader only as long as `peer` connects them: with its relay or, if it has
   * none, as the leader that they all reach.
   */
  isNeededRelay(peer: PeerId, voters: readonly PeerId[], indirect: readonly Link[]): boolean {
    if (!this.#live().includes(peer)) return false
    const isRelay = this.#relaysOf(voters).includes(peer)
    const broken = new Set(this.brokenLinks().map((link) => link.join()))
    const isLost = (link: Link) =>
      broken.has(link.toSorted().join()) ||
      ((isRelay || !this.#isRelayed(...link)) && this.losesLink([peer], link, indirect))
    return this.#needsLinks(peer, voters, isLost)
  }

  /** What the links add to this peer's status. Raft sees only that they work, and not which members they depend on. */
  statusOf(quorum: QuorumStatus | undefined): Pick<PeerStatus, 'quorum' | 'undialed'> {
    const undialed = this.#deps.host.undialed?.().slice(0, UNREACHABLE_MAX) ?? []
    return { ...(quorum && { quorum: this.#withRelays(quorum) }), ...(undialed.length > 0 && { undialed }) }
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
    const { monitor, holdings } = this.#deps
    const since = holdings.unreachableSince(peer) ?? Number.POSITIVE_INFINITY
    return monitor.isValid('ping', peer) && (lastPingAt(monitor, peer) ?? 0) > since + RELAY_MS
  }

  /** Whether this peer alone has failed to reach a peer whose ping is still valid. Its next ping will tell. */
  mayBeBehindBrokenLink(peer: PeerId): boolean {
    const { monitor, holdings } = this.#deps
    return (
      holdings.unreachableSince(peer) !== undefined && monitor.isValid('ping', peer) && this.isReachedByOthers(peer)
    )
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

  #withRelays(quorum: QuorumStatus): QuorumStatus {
    const { voters, down, failureTolerance } = quorum
    const relays = this.#relaysOf(voters)
    const [first] = relays
    if (first === undefined) return quorum
    const neededRelays = relays.filter((relay) =>
      this.#needsLinks(relay, voters, (link) => this.losesLink([relay], link)),
    )
    if (neededRelays.length > 0) return { ...quorum, failureTolerance: 0, neededRelays }
    const isUp = (voter: PeerId) => !down.includes(voter) && !relays.includes(voter)
    const needsAny = quorumObstacle({ voters, isUp, reaches: (from, to) => !this.#isRelayed(from, to) }, [first])
    return needsAny ? { ...quorum, failureTolerance: Math.min(failureTolerance, relays.length - 1) } : quorum
  }

  /** The live members that can relay between two voters that need it. */
  #relaysOf(voters: readonly PeerId[]): readonly PeerId[] {
    const links = voters.flatMap((from) =>
      (this.#relayingOf(from)?.relayed ?? []).filter((to) => voters.includes(to)).map((to): Link => [from, to]),
    )
    return links.length === 0 ? [] : this.#live().filter((relay) => links.some((link) => this.#canRelay(relay, link)))
  }

  #canRelay(relay: PeerId, link: Link): boolean {
    const isDirect = (end: PeerId) => end !== relay && !this.#isRelayed(end, relay)
    return this.#relayingOf(relay)?.isRelay === true && link.every(isDirect)
  }

  /** Whether it is the loss of a relay's links, not of its vote, that would end the quorum: now, or with all voters up. */
  #needsLinks(relay: PeerId, voters: readonly PeerId[], isLost: (link: Link) => boolean): boolean {
    const live = this.#live()
    return [(voter: PeerId) => live.includes(voter), () => true].some((isUp) => {
      const hasQuorum = (reaches: (from: PeerId, to: PeerId) => boolean) =>
        quorumObstacle({ voters, isUp, reaches }, [relay]) === undefined
      return hasQuorum(() => true) && !hasQuorum((from, to) => !isLost([from, to]))
    })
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
