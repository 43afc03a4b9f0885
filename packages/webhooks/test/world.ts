import { nanosOf, pinOf } from '@cluster/interface'
import { Workers } from '@cluster/runtime'
import { MemoryLogger, VirtualClock } from '@cluster/testkit'
import type { Condition } from '../src/alerts.ts'
import { Dispatcher } from '../src/dispatcher.ts'
import { type EventType, eventOf } from '../src/events.ts'
import { DeliveryError, kindOfStatus } from '../src/failure.ts'
import type { Endpoint } from '../src/section.ts'
import type { Store } from '../src/store.ts'

export const ONE: Endpoint = { url: 'http://one.test/token', secret: '' }
export const TWO: Endpoint = { url: 'http://two.test/', secret: '' }
export const DOWN: Condition = { name: 'Down', severity: 'warning', summary: '', runbook: '', isShared: true }

function memoryStore(): Store {
  const tables = new Map<string, Map<string, unknown>>()
  return {
    async table<T>(name: string) {
      const rows = tables.get(name) ?? new Map()
      tables.set(name, rows)
      return {
        loaded: [...rows] as [string, T][],
        write: (key, value) => void (value === undefined ? rows.delete(key) : rows.set(key, value)),
      }
    },
    async drop(word) {
      for (const name of tables.keys()) if (name.startsWith(`${word} `)) tables.delete(name)
    },
    close: async () => {},
  }
}

/** Peers whose pins, alerts and receivers a test controls. They become the sender in the order of their names. */
export class World {
  readonly clock = new VirtualClock()
  readonly logger = new MemoryLogger()
  readonly peers = new Map<string, Dispatcher>()
  readonly attempts: { from: string; url: string; id: string; type: string; ms: number; isOk: boolean }[] = []
  readonly dead = new Set<string>()
  /** How the receiver of `ONE` answers events of a type, if it does not accept them. */
  readonly failures = new Map<EventType, number | 'timeout'>()
  retryAfterMs = 0
  readonly outcomes = new Map<string, EventType | 'gone'>()
  readonly conditions = new Map<string, Condition[]>()
  readonly #stores = new Map<string, Store>()

  static async of(names: string, webhooks = [ONE]): Promise<World> {
    const world = new World()
    for (const name of names) await world.start(name, webhooks)
    return world
  }

  async start(self: string, webhooks = [ONE]): Promise<void> {
    const { clock, logger, peers } = this
    const store = this.#stores.get(self) ?? memoryStore()
    this.#stores.set(self, store)
    const dispatcher = await Dispatcher.open({
      self,
      store,
      clock,
      logger,
      workers: new Workers({ clock, logger }),
      random: { next: () => 0 },
      isReady: () => true,
      senders: () => [...peers.keys()].sort(),
      call: async (peer, text) => peers.get(peer)?.answer(text) ?? '',
      conditions: async () => ({ present: this.conditions.get(self) ?? [], isUnknown: () => false }),
      observe: async (watches) =>
        watches.map(({ id, cid }) => {
          const type = this.outcomes.get(cid)
          if (type === undefined || type === 'gone') return type
          return { ...eventOf(type, cid, 0, {}), ...(type === 'pin.replicated' && { id }) }
        }),
      post: async ({ url }, { id, type }) => {
        const failure = url === ONE.url ? this.failures.get(type) : undefined
        const isOk = !this.dead.has(url) && failure === undefined
        this.attempts.push({ from: self, url, id, type, ms: clock.now(), isOk })
        if (isOk) return
        if (failure === undefined) throw new Error('refused')
        if (failure !== 'timeout')
          throw new DeliveryError(`status ${failure}`, kindOfStatus(failure), this.retryAfterMs)
        await new Promise<void>((resolve) => clock.schedule(15_000, resolve))
        throw new DeliveryError('timed out', 'failed')
      },
    })
    peers.set(self, dispatcher)
    await dispatcher.configure({ webhooks, webhook_alert_delay: 6_000 })
  }

  async kill(name: string): Promise<void> {
    await this.peers.get(name)?.stop()
    this.peers.delete(name)
  }

  pin(cid: string, outcome?: EventType, { on = [...this.peers.keys()], ageMs = 0 } = {}): void {
    if (outcome !== undefined) this.outcomes.set(cid, outcome)
    const pin = { ...pinOf(cid), timestamp: nanosOf(this.clock.now() - ageMs) }
    for (const name of on) this.peers.get(name)?.onChanges([{ type: 'pin', index: 1, pin }])
  }

  /** Sets the conditions that some peers see, and lets time pass. */
  async see(names: string, conditions: Condition[], ms: number): Promise<void> {
    for (const name of names) this.conditions.set(name, conditions)
    await this.clock.advance(ms)
  }

  get delivered(): string[] {
    return this.attempts.filter(({ isOk }) => isOk).map(({ from, type }) => `${from} ${type}`)
  }

  get queued(): number[] {
    return [...this.peers.values()].flatMap((peer) => peer.counts().map(({ queued }) => queued))
  }
}
