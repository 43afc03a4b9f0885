import type { SeededRandom } from '@cluster/testkit'
import { type Content, LARGE } from './contents.ts'
import { ALWAYS, GONE, Item } from './items.ts'
import type { Soak } from './model.ts'
import { type Cut, type Reply, send, upload } from './requests.ts'

/** Above this number of pins, clients unpin instead of adding. */
const PINNED_MAX = 600
const CUT_AFTER_MS = 300

interface Added {
  readonly name: string
  readonly cid: string
}

/** A cluster client that sends random requests, one at a time. */
export class Client {
  readonly #soak: Soak
  readonly #random: SeededRandom
  readonly #actions: readonly (() => Promise<void>)[]

  constructor(soak: Soak, random: SeededRandom) {
    this.#soak = soak
    this.#random = random
    const { add, addAgain, pin, unpin, update } = this
    this.#actions = [add, add, add, addAgain, pin, pin, unpin, update]
  }

  async act(): Promise<void> {
    const isFull = this.#soak.items.filter((item) => item.mayBePinned).length > PINNED_MAX
    const action = this.#random.pick(this.#actions)
    await (isFull && action === this.add ? this.unpin() : action())
  }

  readonly add = async (): Promise<void> => {
    const content = this.#soak.contents.next(this.#random)
    const cids = content.cids ?? [undefined]
    const items = cids.map((cid) => new Item(content, cid))
    this.#soak.items.push(...items)
    await this.#upload(content, items)
  }

  readonly addAgain = async (): Promise<void> => {
    const item = this.#pick()
    if (item === undefined) return
    const { content } = item
    await this.#upload(content, this.#soak.itemsOf(content))
  }

  readonly pin = async (): Promise<void> => {
    const mayLack = this.#random.chance(0.1)
    const item = this.#pick((one) => one.cid !== undefined && !one.content.isSharded && (one.isSomewhere || mayLack))
    if (item === undefined) return
    const { until, query } = this.#options(item.content)
    await this.#change(item, `pin ${query}`, [until], send('POST', `${this.#url}/pins/${item.cid}?${query}`))
  }

  /** Picks a random test content, and unpins all CIDs that were created when it was added. */
  readonly unpin = async (): Promise<void> => {
    const item = this.#pick((one) => one.cid !== undefined && one.mayBePinned)
    if (item === undefined) return
    const items = this.#soak.itemsOf(item.content).filter(({ cid, isReserved }) => cid !== undefined && !isReserved)
    await Promise.all(
      items.map((one) => this.#change(one, 'unpin', [GONE], send('DELETE', `${this.#url}/pins/${one.cid}`))),
    )
  }

  /**
   * Sends a pin update from one item to another. Both items are locked against other requests, because the result
   * depends on their state.
   */
  readonly update = async (): Promise<void> => {
    const isFree = (one: Item) => one.cid !== undefined && !one.content.isSharded && !one.pin.isOpen
    const old = this.#pick((one) => isFree(one) && one.mayBePinned)
    const next = this.#pick((one) => isFree(one) && one !== old && one.isSomewhere)
    if (old === undefined || next === undefined) return
    old.isReserved = next.isReserved = true
    const untils = old.pin.possible.flatMap((from) => next.pin.possible.map((to) => Math.max(from, to)))
    const query = new URLSearchParams({ 'pin-update': old.cid ?? '', name: next.content.name })
    const sent = send('POST', `${this.#url}/pins/${next.cid}?${query}`)
    await this.#change(next, `update from ${old.cid}`, untils, sent)
    old.isReserved = next.isReserved = false
  }

  async #upload(content: Content, items: readonly Item[]): Promise<void> {
    const { random, until, query } = { random: this.#random, ...this.#options(content) }
    const cut: Cut | undefined = random.chance(0.2)
      ? { part: random.chance(0.5) ? 1 : random.next(), afterMs: random.int(0, CUT_AFTER_MS) }
      : undefined
    const url = `${this.#url}/add?stream-channels=false&${content.query}&${query}`
    const sent = upload(url, content.files(), cut)
    const what = `${cut === undefined ? 'add' : `add, cut at ${JSON.stringify(cut)},`} ${content.query}&${query}`
    await Promise.all(items.map((item) => this.#change(item, what, [until], sent, true)))
    const { answer, body } = await sent
    const [item] = items
    if (answer !== 'done' || item === undefined || content.cids !== undefined) return
    const added: readonly Added[] = JSON.parse(body)
    item.cid = (added.find(({ name }) => name === LARGE) ?? added.at(-1))?.cid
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
    if (reply.answer !== 'done') item.note(reply.body.slice(0, 300))
  }

  #options({ name }: Content): { until: number; query: string } {
    const random = this.#random
    const query = new URLSearchParams({ name, 'replication-min': '1', 'replication-max': `${random.int(1, 3)}` })
    if (random.chance(0.85)) return { until: ALWAYS, query: `${query}` }
    const seconds = random.pick([2, 5, 600])
    return { until: Date.now() + seconds * 1000, query: `${query}&expire-in=${seconds}s` }
  }

  #pick(matches: (item: Item) => boolean = () => true): Item | undefined {
    const items = this.#soak.items.filter((item) => !item.isReserved && matches(item))
    return items.length === 0 ? undefined : this.#random.pick(items)
  }

  /** The address of a random running peer. */
  get #url(): string {
    const running = this.#soak.sites.filter(({ peer }) => peer.running)
    return this.#random.pick(running.length === 0 ? this.#soak.sites : running).peer.restUrl
  }
}
