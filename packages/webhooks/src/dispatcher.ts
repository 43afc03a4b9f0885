import { type AbortOptions, millisOf, PinType, type RowWrite, type StateChange } from '@cluster/interface'
import type { Loop } from '@cluster/runtime'
import { Alerts, type Conditions, type Episode } from './alerts.ts'
import { Deliverer, type DelivererOptions } from './deliverer.ts'
import { digestOf, type WebhookEvent } from './events.ts'
import { type Answer, Peers, type PeersDeps, question } from './peers.ts'
import { requestEventOf, watchIdOf } from './pins.ts'
import type { Row } from './queue.ts'
import { Receiver } from './receiver.ts'
import type { Endpoint, WebhookSettings } from './section.ts'
import type { Store, Table } from './store.ts'

/** Each endpoint has a queue of each kind, so that a bulk of pins neither displaces nor delays an alert. */
export const CAPACITIES = { alerts: 1_000, pins: 50_000 } as const
type Kind = keyof typeof CAPACITIES
const KINDS = ['alerts', 'pins'] as const

const ALERT_INTERVAL_MS = { min: 500, max: 10_000 }
/** Until it is first ready, a peer leaves shared events alone for this long: others may have delivered them. */
const START_MS = 30_000
/** A pin's timestamp comes from the clock of another peer. */
const SKEW_MS = 60_000

export interface DispatcherDeps extends PeersDeps, Pick<DelivererOptions, 'observe' | 'random' | 'workers'> {
  readonly store: Store
  post(endpoint: Endpoint, event: WebhookEvent, options: AbortOptions): Promise<void>
  /** Whether this peer's pinset is current. */
  isReady(): boolean
  conditions(options: AbortOptions): Promise<Conditions>
}

/** The counts of one endpoint, which is named by its host and a digest of its URL. */
export interface WebhookCounts {
  readonly endpoint: string
  readonly queued: number
  readonly delivered: number
  readonly failed: number
  readonly dropped: number
  /** Whether it has responded with status 410. Its events are then only queued, until `configure` is called. */
  readonly isDisabled?: boolean
}

interface Target extends Record<Kind, Deliverer> {
  readonly current: { endpoint: Endpoint }
  readonly label: string
  readonly receiver: Receiver
  /** When this peer got the endpoint. A peer that joins replays earlier pins, and must not send events for them. */
  readonly since: number
}

/** Notes the events of a peer, and passes them to the deliverers of its endpoints. */
export class Dispatcher {
  readonly #deps: DispatcherDeps
  readonly #peers: Peers
  readonly #alerts: Alerts
  readonly #loop: Loop
  readonly #table: Table<number>
  /** The stored `since` of each endpoint, by the digest of its URL. */
  readonly #stored: Map<string, number>
  readonly #targets = new Map<string, Target>()
  #delayMs = 0
  #startingUntil: number

  static async open(deps: DispatcherDeps): Promise<Dispatcher> {
    return new Dispatcher(deps, await deps.store.table('endpoints'), await deps.store.table('firing'))
  }

  private constructor(deps: DispatcherDeps, endpoints: Table<number>, firing: Table<Episode>) {
    this.#deps = deps
    this.#startingUntil = deps.clock.monotonic() + START_MS
    this.#table = endpoints
    this.#stored = new Map(endpoints.loaded)
    this.#peers = new Peers(deps)
    this.#alerts = new Alerts({
      ...deps,
      table: firing,
      delayMs: () => this.#delayMs,
      startsOf: (key, options) => this.#peers.startsOf(key, options),
      isKnown: (id) => this.#targets.values().some(({ alerts }) => alerts.queue.stateOf(id) !== 'unknown'),
      send: (event, more) => {
        for (const { alerts } of this.#targets.values()) alerts.send(event, more)
      },
    })
    const run = async (signal: AbortSignal) => {
      if (deps.isReady()) this.#startingUntil = 0
      for (const { receiver } of this.#targets.values()) receiver.remind()
      await this.#alerts.update(await deps.conditions({ signal }), { signal })
    }
    const intervalMs = () => Math.min(ALERT_INTERVAL_MS.max, Math.max(ALERT_INTERVAL_MS.min, this.#delayMs / 6))
    this.#loop = deps.workers.add({ name: 'checking for alerts', logger: deps.logger, intervalMs, run })
  }

  /** Calls must not overlap. An endpoint keeps its queues for as long as its URL stays the same. */
  async configure({ webhooks, webhook_alert_delay: delayMs }: WebhookSettings): Promise<void> {
    const { store, logger } = this.#deps
    this.#delayMs = delayMs
    const wanted = new Map(webhooks.map((endpoint) => [digestOf(endpoint.url), endpoint]))
    for (const key of this.#stored.keys()) {
      if (wanted.has(key)) continue
      const target = this.#targets.get(key)
      this.#targets.delete(key)
      if (target !== undefined) await Promise.all(KINDS.map((kind) => target[kind].stop()))
      await store.drop(key)
      this.#stored.delete(key)
      this.#table.write(key, undefined)
      logger.info('a webhook endpoint was removed, with its queued events', { endpoint: target?.label })
    }
    for (const [key, endpoint] of wanted) {
      const known = this.#targets.get(key)
      if (known === undefined) this.#targets.set(key, await this.#open(key, endpoint))
      else {
        known.current.endpoint = endpoint
        known.receiver.enable()
      }
    }
    this.#alerts.repeat()
    this.#loop.trigger()
  }

  async #open(key: string, endpoint: Endpoint): Promise<Target> {
    const deps = this.#deps
    const { store, clock } = deps
    const since = this.#stored.getOrInsert(key, clock.now())
    this.#table.write(key, since)
    const current = { endpoint }
    // Everything after the host may be a secret.
    const label = `${new URL(endpoint.url).host}#${key.slice(0, 6)}`
    const tables = { alerts: await store.table<Row>(`${key} alerts`), pins: await store.table<Row>(`${key} pins`) }
    const receiver = new Receiver(label, deps)
    const delivererOf = (kind: Kind) =>
      new Deliverer({
        ...deps,
        table: tables[kind],
        capacity: CAPACITIES[kind],
        endpoint: label,
        receiver,
        wants: (type) => current.endpoint.events?.includes(type) ?? true,
        post: (event, options) => deps.post(current.endpoint, event, options),
        statesOf: async (ids, options) =>
          clock.monotonic() < this.#startingUntil
            ? new Map(ids.map((id) => [id, 'waiting']))
            : this.#peers.statesOf(`${key} ${kind}`, ids, options),
        observe: async (watches, options) => (deps.isReady() ? deps.observe(watches, options) : []),
      })
    return { current, label, receiver, since, alerts: delivererOf('alerts'), pins: delivererOf('pins') }
  }

  /** Stops sending. Changes are still noted, until the store is closed. */
  async stop(): Promise<void> {
    const deliverers = [...this.#targets.values()].flatMap(({ alerts, pins }) => [alerts, pins])
    await Promise.all([this.#loop, ...deliverers].map((task) => task.stop()))
  }

  onChanges(changes: readonly StateChange[]): void {
    for (const change of changes) {
      if (change.type !== 'pin') continue
      const { pin } = change
      if (pin.type !== PinType.data && pin.type !== PinType.meta) continue
      const id = watchIdOf(pin)
      for (const { pins, since } of this.#targets.values())
        if (pin.timestamp === undefined || millisOf(pin.timestamp) >= since - SKEW_MS) pins.watch(id, pin.cid)
    }
  }

  onRows(writes: readonly RowWrite[] = []): void {
    const { clock, isReady } = this.#deps
    for (const write of writes) {
      const found = requestEventOf(write, clock.now())
      if (found === undefined) continue
      for (const { pins, since } of this.#targets.values())
        if (found.createdAt >= since - SKEW_MS || isReady()) pins.send(found.event, { isShared: true })
    }
  }

  /** Answers the question of another peer. */
  answer(text: string): string {
    const asked = question.parse(JSON.parse(text))
    if ('alert' in asked) return JSON.stringify({ startsAt: this.#alerts.startOf(asked.alert) } satisfies Answer)
    const [key = '', kind] = asked.queue.split(' ')
    const queue = this.#targets.get(key)?.[kind === 'alerts' ? kind : 'pins'].queue
    // Without a current pinset this peer cannot check replicas, so others must not wait for it.
    const isStuck = kind !== 'alerts' && !this.#deps.isReady()
    const states = queue && asked.ids.map((id) => queue.stateOf(id))
    return JSON.stringify({
      claims: states?.map((state) => (isStuck && state === 'waiting' ? 'unknown' : state)),
    } satisfies Answer)
  }

  counts(): readonly WebhookCounts[] {
    return [...this.#targets.values()].map(({ label, receiver, alerts, pins }) => ({
      endpoint: label,
      queued: alerts.queue.size + pins.queue.size,
      delivered: alerts.attempts.delivered + pins.attempts.delivered,
      failed: alerts.attempts.failed + pins.attempts.failed,
      dropped: alerts.queue.dropped + pins.queue.dropped,
      isDisabled: receiver.isDisabled,
    }))
  }
}
