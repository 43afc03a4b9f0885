import { type Alert, type Clock, ClusterError, type PeerId } from '@cluster/interface'
import { amongMembers } from '@cluster/peer-kit/harness'
import { pause, silentLogger, Workers } from '@cluster/runtime'
import { VirtualClock } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { metricOf } from '../../src/membership/monitor/informer/metric.ts'
import { MetricStore } from '../../src/membership/monitor/metric-store.ts'
import { PubSubMonitor } from '../../src/membership/monitor/monitor.ts'
import { MonitorService } from '../../src/membership/monitor/service.ts'
import { AdminRecords, AdminStates, decodePing, NEVER_EXPIRES, OwnIdentity } from '../../src/membership/peers/index.ts'
import { jsonMetrics } from '../support/world.ts'

const TTL_MS = 30_000
const INFORMED = ['freespace', 'pinqueue', 'tag:group']
const NAMES = ['ping', ...INFORMED]

interface Member {
  readonly monitor: PubSubMonitor
  readonly service: MonitorService
  readonly adminStates: AdminStates
  readonly alerts: Alert[]
  isInSync: boolean
}

/** The metrics components of many peers, on a network that counts messages. */
class Group {
  readonly clock = new VirtualClock()
  readonly members = new Map<PeerId, Member>()
  readonly ids: PeerId[] = []
  /** Peers that neither send nor answer, although their connections look open. */
  readonly silent = new Set<PeerId>()
  /** Peers that can reach all others but the leader. */
  readonly cutFromLeader = new Set<PeerId>()
  readonly #handlers = new Map<PeerId, (data: Uint8Array, from: PeerId) => void>()
  leader: PeerId | undefined = 'p0'
  ttlMs = TTL_MS
  calls = 0
  /** Each delivered gossip message has a signature to verify. Duplicates in the mesh are not counted. */
  gossip = 0

  /** Starts the peers at different times, and waits until nothing changes any more. */
  static async of(size: number, ttlMs = TTL_MS): Promise<Group> {
    const group = new Group()
    group.ttlMs = ttlMs
    for (let i = 0; i < size; i++) group.ids.push(`p${i}`)
    for (const id of group.ids) {
      await group.start(id)
      await group.clock.advance(10)
    }
    await group.clock.advance(TTL_MS / 2)
    group.calls = group.gossip = 0
    return group
  }

  member(id: PeerId): Member {
    const member = this.members.get(id)
    if (member === undefined) throw new Error(`no peer ${id}`)
    return member
  }

  /** A peer that `onlyGossips` sees a cluster too small for a hub, and so behaves like a Go peer. */
  async start(self: PeerId, { onlyGossips = false, skewMs = 0, isInSync = true } = {}): Promise<void> {
    if (!this.ids.includes(self)) this.ids.push(self)
    const clock: Clock = {
      now: () => this.clock.now() + skewMs,
      monotonic: () => this.clock.monotonic(),
      schedule: (delayMs, run) => this.clock.schedule(delayMs, run),
    }
    let knowsMembers = false
    const common = { self, clock, logger: silentLogger, members: () => this.ids, policy: amongMembers(() => this.ids) }
    const storagePeers = () => (onlyGossips || !knowsMembers ? [self] : this.ids)
    const monitor = new PubSubMonitor({
      ...common,
      store: new MetricStore(self, clock),
      workers: new Workers(common),
      pubsub: {
        publish: async (_, data) => this.deliver(self, data),
        subscribe: (_, handler) => void this.#handlers.set(self, handler),
      },
      codec: jsonMetrics,
      checkIntervalMs: 1_000,
      ttlMs: new Map(NAMES.map((name) => [name, this.ttlMs])),
    })
    const adminStates = new AdminStates({ ...common, records: new AdminRecords(clock), files: undefined })
    const ipfs = { id: async () => ({ id: undefined, addresses: [], error: '' }) }
    const workers = new Workers(common).group()
    const service = new MonitorService({
      workers,
      ipfs: { acceptsAnyDag: () => false },
      ...common,
      monitor,
      adminStates,
      identity: new OwnIdentity(self, ipfs, clock, silentLogger),
      informers: INFORMED.map((name) => ({
        names: [name],
        ttlMs: this.ttlMs,
        // The free space differs each time.
        metrics: async () => [
          metricOf(common, name, this.ttlMs, { value: name === 'freespace' ? `${clock.now()}` : '0' }),
        ],
      })),
      pingIntervalMs: this.ttlMs / 2,
      leavesToOthers: () => [],
      isInSync: () => this.member(self).isInSync,
      linksReport: () => ({}),
      tracker: { pinsCompleted: 0 },
      capacity: { own: { onNews: () => {}, report: () => undefined } },
      policy: amongMembers(storagePeers),
      peerSet: { isTrusted: () => true, storagePeers },
      consensus: { status: () => ({ leader: onlyGossips ? undefined : this.leader }) },
      isConnected: () => true,
      remote: {
        reportMetrics: (to, metrics) => this.#call(self, to, async ({ hub }) => hub.report(self, metrics)),
        watchMetrics: (to, request, options = {}) => this.#call(self, to, ({ hub }) => hub.watch(request, options)),
      },
    })
    const alerts: Alert[] = []
    monitor.onAlert((alert) => alerts.push(alert))
    this.members.set(self, { monitor, service, adminStates, alerts, isInSync })
    // The member that adds a peer asks for its ID, and so for its metrics, before the peer knows the peerset.
    service.onRequest()
    await this.clock.advance(0)
    knowsMembers = true
    for (const task of [monitor, workers]) await task.start()
  }

  askAll(): void {
    for (const { service } of this.members.values()) service.onRequest()
  }

  /** For each peer that is up, the metrics that it lacks of the other such peers. */
  lacking(): readonly string[] {
    const up = this.ids.filter((id) => !this.silent.has(id))
    const lacks = (at: PeerId, of: PeerId) => NAMES.filter((name) => !this.member(at).monitor.isValid(name, of))
    return up.flatMap((at) => up.flatMap((of) => lacks(at, of).map((name) => `${at} lacks ${name} of ${of}`)))
  }

  async expectCompleteFor(ms: number): Promise<void> {
    for (let passed = 0; passed < ms; passed += 500) {
      await this.clock.advance(500)
      expect(this.lacking()).toEqual([])
    }
  }

  async expectNoGossip(): Promise<void> {
    this.gossip = 0
    await this.expectCompleteFor(TTL_MS)
    expect(this.gossip).toBe(0)
  }

  deliver(from: PeerId, data: Uint8Array): void {
    for (const [to, handler] of this.#handlers) {
      if (to === from || this.silent.has(from) || this.silent.has(to)) continue
      this.gossip++
      handler(data, from)
    }
  }

  async #call<T>(from: PeerId, to: PeerId, run: (service: MonitorService) => Promise<T>): Promise<T> {
    const link = async () => {
      if (this.cutFromLeader.has(from)) throw new ClusterError('PEER_UNREACHABLE', { peer: to, attempts: [] })
      if (this.silent.has(from) || this.silent.has(to)) await pause(this.clock, 100 * TTL_MS)
    }
    this.calls++
    await link()
    const reply = await run(this.member(to).service)
    await link()
    return reply
  }
}

describe('the cost of metrics', () => {
  it('is the same number of messages per peer with 10 and with 100 peers', async () => {
    for (const size of [10, 100]) {
      const group = await Group.of(size)
      await group.clock.advance(TTL_MS / 2)
      // One report and three long polls per ping interval, from each peer but the hub.
      expect({ size, calls: group.calls / (size - 1), gossip: group.gossip }).toEqual({ size, calls: 4, gossip: 0 })
      expect(group.lacking()).toEqual([])
    }
  })

  it('grows with the peers without a leader, and is gossip alone in a small cluster', async () => {
    const [small, leaderless] = [await Group.of(3), await Group.of(10)]
    leaderless.leader = undefined
    await leaderless.expectCompleteFor(TTL_MS)
    for (const group of [small, leaderless]) {
      group.calls = group.gossip = 0
      await group.clock.advance(TTL_MS / 2)
      const size = group.ids.length
      expect([group.calls, group.gossip / size]).toEqual([0, NAMES.length * (size - 1)])
    }
  })

  it('does not grow with requests while there is no leader, but they are answered under a Go leader', async () => {
    const group = await Group.of(10)
    const gossipOnRequest = async () => {
      await group.clock.advance(TTL_MS)
      group.gossip = 0
      group.askAll()
      await group.clock.advance(0)
      return group.gossip
    }
    group.leader = undefined
    expect(await gossipOnRequest()).toBe(0)
    await group.start('go', { onlyGossips: true })
    group.leader = 'go'
    expect(await gossipOnRequest()).toBe(NAMES.length * 11 * 10)
  })

  it('includes no gossip until the hub has been silent for a quarter of a long TTL', async () => {
    const group = await Group.of(7, 240_000)
    group.silent.add('p0')
    await group.expectCompleteFor(50_000)
    expect(group.gossip).toBe(0)
    await group.expectCompleteFor(300_000)
  })

  it('of a join is about two calls per peer, and no peer publishes again', async () => {
    const group = await Group.of(30)
    const expiry = () => group.member('p1').monitor.latestOf('ping', 'p29')?.expire
    await group.clock.advance(6_000)
    const before = expiry()
    group.calls = 0
    await group.start('new')
    // A new peer asks every member for its ID.
    group.askAll()
    await group.clock.advance(500)
    expect(group.lacking()).toEqual([])
    expect([group.gossip, expiry()]).toEqual([0, before])
    expect(group.calls).toBeLessThan(2.5 * 30)
  })
})

describe('metrics through the hub', () => {
  it('expire as early as by gossip, whatever the clock of their peer says', async () => {
    const group = await Group.of(7)
    await group.start('ahead', { skewMs: 5_000 })
    await group.start('behind', { skewMs: -3_600_000 })
    await group.expectCompleteFor(2 * TTL_MS + 1_000)
    group.silent.add('ahead').add('behind')
    const live = () => ['ahead', 'behind'].filter((peer) => group.member('p3').monitor.isValid('ping', peer))
    // Both have published one second ago.
    await group.clock.advance(TTL_MS - 1_100)
    expect(live()).toEqual(['ahead', 'behind'])
    await group.clock.advance(200)
    expect(live()).toEqual(['ahead'])
    await group.clock.advance(6_000)
    expect(group.member('p3').alerts.filter(({ name }) => name === 'ping')).toMatchObject([
      { peer: 'behind' },
      { peer: 'ahead' },
    ])
  })

  it('arrive at once from the peer that makes the cluster large', async () => {
    const group = await Group.of(5)
    await group.start('sixth')
    await group.expectCompleteFor(500)
  })

  it('bring a changed ping at once', async () => {
    const group = await Group.of(7)
    group.member('p1').isInSync = false
    group.member('p1').service.push.retractInSync()
    await group.clock.advance(100)
    expect(decodePing(group.member('p2').monitor.latestOf('ping', 'p1')?.value)).not.toHaveProperty('isInSync')
    expect(group.gossip).toBe(0)
  })

  it('are not replaced by earlier gossip that arrives late', async () => {
    const group = await Group.of(7)
    const earlier = metricOf({ self: 'p0', clock: group.clock }, 'ping', TTL_MS, { value: '{}' })
    await group.clock.advance(TTL_MS / 2 + 6_000)
    group.deliver('p0', jsonMetrics.encode(earlier))
    await group.expectNoGossip()
  })

  it('say within 15 seconds that a new peer is in sync, however long the ping interval', async () => {
    const group = await Group.of(7, 600_000)
    await group.start('new', { isInSync: false })
    await group.clock.advance(1_000)
    group.member('new').isInSync = true
    await group.clock.advance(14_500)
    expect(decodePing(group.member('p2').monitor.latestOf('ping', 'new')?.value).isInSync).toBe(true)
  })

  it('leave out what a drained hub measures only for itself', async () => {
    const group = await Group.of(7)
    await group.member('p0').adminStates.set('drain', 'p0', NEVER_EXPIRES)
    await group.clock.advance(2 * TTL_MS)
    expect(NAMES.filter((name) => group.member('p1').monitor.isValid(name, 'p0'))).toEqual(['ping'])
  })

  it('are refused if they are about another peer', async () => {
    const { clock, members } = await Group.of(7)
    const metric = metricOf({ self: 'p2', clock }, 'freespace', TTL_MS, { value: '1' })
    expect(() => members.get('p0')?.service.hub.report('p1', [{ metric, ageMs: 0 }])).toThrow(
      'peer p1 reported a metric of peer p2',
    )
  })

  it('do not replace a later metric that came by gossip', async () => {
    const { clock, members } = await Group.of(7)
    const measure = (value: string) => metricOf({ self: 'p2', clock }, 'other', TTL_MS, { value })
    const earlier = measure('earlier')
    await clock.advance(5)
    members.get('p1')?.monitor.receive(measure('later'))
    members.get('p1')?.monitor.receiveRelayed({ metric: earlier, ageMs: 0 })
    expect(members.get('p1')?.monitor.latestOf('other', 'p2')?.value).toBe('later')
  })
})

describe.each([0, 9_000, 14_900])('no metric expires, %i ms into the ping interval,', (offsetMs) => {
  const groupAtOffset = async () => {
    const group = await Group.of(7)
    await group.clock.advance(offsetMs)
    return group
  }

  it('when the hub hangs and another peer is elected', async () => {
    const group = await groupAtOffset()
    group.silent.add('p0')
    await group.expectCompleteFor(2_000)
    group.leader = 'p1'
    await group.expectCompleteFor(TTL_MS)
    await group.expectNoGossip()
  })

  it('when the leader changes, which causes no gossip', async () => {
    const group = await groupAtOffset()
    group.leader = undefined
    await group.expectCompleteFor(1_000)
    group.leader = 'p1'
    await group.expectCompleteFor(TTL_MS)
    expect(group.gossip).toBe(0)
  })

  it('when the hub hangs and no peer is elected', async () => {
    const group = await groupAtOffset()
    group.silent.add('p0')
    await group.expectCompleteFor(2 * TTL_MS)
  })

  it('while one peer cannot reach the hub', async () => {
    const group = await groupAtOffset()
    group.cutFromLeader.add('p3')
    await group.expectCompleteFor(2 * TTL_MS)
    group.cutFromLeader.clear()
    await group.expectCompleteFor(2_000)
    await group.expectNoGossip()
  })

  it('while a member only gossips, even as the leader', async () => {
    const group = await groupAtOffset()
    await group.start('go', { onlyGossips: true })
    await group.expectCompleteFor(TTL_MS)
    group.leader = 'go'
    await group.expectCompleteFor(2 * TTL_MS)
    group.leader = 'p0'
    group.ids.pop()
    group.silent.add('go')
    await group.expectCompleteFor(2_000)
    await group.expectNoGossip()
  })
})
