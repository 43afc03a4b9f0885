import { setTimeout as sleep } from 'node:timers/promises'
import { type AddOptions, nanosOf } from '@cluster/interface'
import type { SeededRandom } from '@cluster/testkit'
import type { Content } from '../src/contents.ts'
import type { Peer } from '../src/peer.ts'
import { upload } from '../src/uploads.ts'
import { ALWAYS, GONE, Item } from './items.ts'
import type { Soak } from './model.ts'
import { lost, type Reply, send } from './requests.ts'

/** Above this number of pins, clients unpin instead of adding. */
const PINNED_MAX = 200
/** Long enough for the client and the peer to pass on an incomplete batch. */
const PAUSE_MAX_MS = 5_000
const ABORT_MAX_MS = 500
/** Keeps a client from spinning while the peers refuse its requests. */
const BACKOFF_MS = 200

/** An `interrupted` client disconnects after a pause in its data, and an `aborted` one at any moment. */
const PACES = ['fast', 'fast', 'fast', 'fast', 'slow', 'interrupted', 'aborted'] as const

/** A cluster client that sends random requests, one at a time. */
export class Client {
  readonly #soak: Soak
  readonly #random: SeededRandom
  readonly #actions: readonly (() => Promise<void>)[]

  constructor(soak: Soak, random: SeededRandom) {
    this.#soak = soak
    this.#random = random
    const { add, addAgain, pin, unpin, update } = this
    this.#actions = [add, add, add, add, addAgain, addAgain, pin, unpin, unpin, update]
  }

  async act(): Promise<void> {
    const isFull = this.#soak.items.filter((item) => item.mayBePinned && !item.isReserved).length > PINNED_MAX
    const action = this.#random.pick(this.#actions)
    await (isFull && action === this.add ? this.unpin() : action())
  }

  readonly add = async (): Promise<void> => {
    const content = this.#soak.contents.next(this.#random)
    const cids = content.cids ?? [undefined]
    const items = cids.map((cid) => new Item(content, cid))
    this.#soak.items.push(...items)
    const isDone = await this.#upload('new', content, items)
    if (!isDone && this.#random.chance(0.7)) await this.#upload('resumed', content, items)
  }

  readonly addAgain = async (): Promise<void> => {
    const item = this.#pick()
    if (item === undefined) return
    const { content } = item
    await this.#upload('repeated', content, this.#soak.itemsOf(content))
  }

  readonly pin = async (): Promise<void> => {
    const mayLack = this.#random.chance(0.1)
    const item = this.#pick(
      (one) => one.cid !== undefined && !one.content.options.shard && (one.isSomewhere || mayLack),
    )
    if (item === undefined) return
    const { until, query } = this.#options(item.content)
    await this.#change(item, `pin ${query}`, [until], send('POST', `${this.#peer.restUrl}/pins/${item.cid}?${query}`))
  }

  /** Picks a random test content, and unpins all CIDs that were created when it was added. */
  readonly unpin = async (): Promise<void> => {
    const item = this.#pick((one) => one.cid !== undefined && one.mayBePinned)
    if (item === undefined) return
    const items = this.#soak.itemsOf(item.content).filter(({ cid, isReserved }) => cid !== undefined && !isReserved)
    await Promise.all(
      items.map((one) => this.#change(one, 'unpin', [GONE], send('DELETE', `${this.#peer.restUrl}/pins/${one.cid}`))),
    )
  }

  /**
   * Sends a pin update from one item to another. Both items are locked against other requests, because the result
   * depends on their state.
   */
  readonly update = async (): Promise<void> => {
    const isFree = (one: Item) => one.cid !== undefined && !one.content.options.shard && !one.pin.isOpen
    const old = this.#pick((one) => isFree(one) && one.mayBePinned)
    const next = this.#pick((one) => isFree(one) && one !== old && one.isSomewhere)
    if (old === undefined || next === undefined) return
    old.isReserved = next.isReserved = true
    const untils = old.pin.possible.flatMap((from) => next.pin.possible.map((to) => Math.max(from, to)))
    const query = new URLSearchParams({ 'pin-update': old.cid ?? '', name: next.content.name })
    const sent = send('POST', `${this.#peer.restUrl}/pins/${next.cid}?${query}`)
    await this.#change(next, `update from ${old.cid}`, untils, sent)
    old.isReserved = next.isReserved = false
  }

  async #upload(attempt: 'new' | 'resumed' | 'repeated', content: Content, items: readonly Item[]): Promise<boolean> {
    if (items.some(({ isReserved }) => isReserved)) return false
    const random = this.#random
    const peer = this.#peer
    const { until, query, options } = this.#options(content)
    const [pace, local, isIncremental] = [random.pick(PACES), random.chance(0.15), random.chance(0.5)]
    const pauseMs = random.int(0, PAUSE_MAX_MS)
    const wait = async () => {
      await sleep(pauseMs)
      if (pace === 'interrupted') throw new Error('interrupted')
    }
    const sent = upload(peer, content, {
      options: { ...options, local },
      isIncremental,
      pause: pace === 'slow' || pace === 'interrupted' ? { at: Math.sqrt(random.next()), until: wait } : undefined,
      signal: pace === 'aborted' ? AbortSignal.timeout(random.int(0, ABORT_MAX_MS)) : undefined,
      // A failed add may still have pinned some of its roots.
    }).then(({ cid }): Reply => ({ answer: 'done', status: 200, body: cid }), lost)
    const { shard, format } = content.options
    const traits = {
      [attempt]: true,
      [pace]: true,
      local,
      sharded: shard,
      CAR: format,
      incremental: isIncremental && !shard,
    }
    const kinds = Object.entries(traits).flatMap(([kind, applies]) => (applies ? kind : []))
    const what = `add (${kinds.join(', ')}) through ${peer.name} ${query}`
    // An upload never shortens the life of an existing pin.
    const untilsOf = ({ pin }: Item) => pin.possible.map((before) => Math.max(before, until))
    await Promise.all(items.map((item) => this.#change(item, what, untilsOf(item), sent, true)))
    const { answer, body } = await sent
    for (const kind of kinds) this.#soak.count(`add ${kind}`, answer === 'done')
    if (answer === 'done') for (const item of items) item.cid ??= body
    return answer === 'done'
  }

  async #change(
    item: Item,
    what: string,
    untils: readonly number[],
    sent: Promise<Reply>,
    isAdd = false,
  ): Promise<void> {
    const answer = sent.then((reply) => reply.answer)
    await item.change(what, untils, isAdd, answer)
    const reply = await sent
    if (!isAdd) this.#soak.count(what.replace(/ .*/, ''), reply.answer === 'done')
    if (reply.answer === 'done') return
    item.note(reply.body.slice(0, 300))
    await sleep(BACKOFF_MS)
  }

  /** Chooses the options of a pin, and returns them both as a query and for an upload. */
  #options({ name }: Content): { until: number; query: string; options: Partial<AddOptions> } {
    const random = this.#random
    // A second replica would hide the loss of the first.
    const max = random.pick([1, 1, 2, 3])
    const options = { replicationFactorMin: 1, replicationFactorMax: max }
    const query = `${new URLSearchParams({ name, 'replication-min': '1', 'replication-max': `${max}` })}`
    if (random.chance(0.85)) return { until: ALWAYS, query, options }
    const seconds = random.pick([2, 5, 600])
    const until = Date.now() + seconds * 1000
    return { until, query: `${query}&expire-in=${seconds}s`, options: { ...options, expireAt: nanosOf(until) } }
  }

  #pick(matches: (item: Item) => boolean = () => true): Item | undefined {
    const items = this.#soak.items.filter((item) => !item.isReserved && matches(item))
    return items.length === 0 ? undefined : this.#random.pick(items)
  }

  get #peer(): Peer {
    return this.#soak.anyPeer(this.#random)
  }
}
