import { setTimeout as sleep } from 'node:timers/promises'
import type { SeededRandom } from '@cluster/testkit'
import { GONE, Item, isOnly } from './items.ts'
import type { Soak } from './model.ts'
import type { Answer } from './possible-states.ts'
import { type Reply, read, send } from './requests.ts'
import type { Site, UserPin } from './site.ts'

/** How long a user waits for a pin to complete. A limit is needed because the content may be unavailable. */
const PIN_LIMIT_MS = 5_000
/** Time allowed for the cluster to cancel a pin. */
const SETTLE_MS = 10_000

/** A user's pin would hide that the cluster fails to protect the same blocks, so there must be few. */
const PAUSE_MAX_MS = 1_000

/** A user who talks to Kubo directly, bypassing the cluster. */
export class KuboUser {
  readonly #soak: Soak
  readonly #random: SeededRandom
  readonly #actions = [
    () => this.#add(),
    () => this.#pin(),
    () => this.#pin(),
    () => this.#unpin(),
    () => this.#unpin(),
    () => this.#unpin(),
    () => this.#unpin(),
    () => this.#cancelled(),
  ]

  constructor(soak: Soak, random: SeededRandom) {
    this.#soak = soak
    this.#random = random
  }

  async act(): Promise<void> {
    await sleep(this.#random.int(0, PAUSE_MAX_MS))
    await this.#random.pick(this.#actions)()
  }

  async #add(item = this.#newItem(), site = this.#site()): Promise<void> {
    const url = `${urlOf(site)}/add?pin=true&cid-version=1&raw-leaves=true`
    const form = new FormData()
    for (const { name, data } of item.content.files()) form.append('file', new Blob([Buffer.from(data)]), name)
    await this.#change(item, site, 'ipfs add', 'recursive', () => send('POST', url, undefined, form))
  }

  async #pin(): Promise<void> {
    const site = this.#site()
    const item = this.#pick((one) => one.cid !== undefined)
    if (item === undefined) return
    const isRecursive = this.#random.chance(0.8)
    const name = this.#random.chance(0.5) ? '&name=mine' : ''
    const path = `pin/add?arg=${item.cid}&recursive=${isRecursive}${name}`
    const mode = isRecursive ? 'recursive' : 'direct'
    const pin = () => send('POST', `${urlOf(site)}/${path}`, AbortSignal.timeout(PIN_LIMIT_MS))
    await this.#change(item, site, `ipfs ${path}`, mode, pin)
  }

  /**
   * Runs `ipfs pin rm` on a CID that is not in the cluster's pinset. CIDs in the pinset are avoided, because the user
   * and the cluster would share a single pin in Kubo.
   */
  async #unpin(): Promise<void> {
    const site = this.#site()
    const matches = (item: Item) =>
      isOnly(item.pin.possible, GONE) && !item.pin.isOpen && !item.userPin(site).possible.includes('none')
    const item = this.#pick(matches)
    if (item === undefined) return
    item.isReserved = true
    const url = `${urlOf(site)}/pin/rm?arg=${item.cid}`
    await this.#change(item, site, 'ipfs pin rm', 'none', () => send('POST', url))
    item.isReserved = false
  }

  /** The cluster starts pinning unavailable content, the pin is cancelled, and then the user adds the content. */
  async #cancelled(): Promise<void> {
    const item = this.#newItem()
    const url = `${this.#random.pick(this.#soak.sites).peer.restUrl}/pins/${item.cid}`
    const answerTo = async (sent: Promise<Reply>): Promise<Answer> => (await sent).answer
    await item.change('pin of unavailable content', [Number.POSITIVE_INFINITY], false, answerTo(send('POST', url)))
    await item.change('unpin', [GONE], false, answerTo(send('DELETE', url)))
    const site = this.#site()
    const end = performance.now() + SETTLE_MS
    while ((await settledStateOf(site, item)) === undefined && performance.now() < end) await sleep(100)
    await this.#add(item, site)
  }

  /**
   * Changes a pin in Kubo. Kubo keeps one pin per CID and the last request wins, so the user's change may be undone if
   * the cluster is changing the same pin.
   */
  async #change(item: Item, site: Site, what: string, becomes: UserPin, act: () => Promise<Reply>): Promise<void> {
    const before = await settledStateOf(site, item)
    site.userCids.add(item.cid ?? '')
    const sent = act()
    const answer = sent.then(({ status, answer }): Answer => (status >= 400 ? 'refused' : answer))
    await item.changeUserPin(site, `${what} on ${site.name}`, becomes, answer)
    const after = await settledStateOf(site, item)
    const isCertain = (await answer) === 'done' && before !== undefined && before === after
    if (isCertain) return
    item.note(`the cluster's pin was ${before}, then ${after}; ${(await sent).body.slice(0, 300)}`)
    // The CID may also end up unpinned, because Kubo removes the old pin before it creates the new one.
    item.userPin(site).begin('none').end('lost')
  }

  #newItem(): Item {
    const content = this.#soak.contents.text()
    const item = new Item(content, content.cids?.[0])
    this.#soak.items.push(item)
    return item
  }

  #pick(matches: (item: Item) => boolean): Item | undefined {
    const items = this.#soak.items.filter((item) => !item.isReserved && matches(item))
    return items.length === 0 ? undefined : this.#random.pick(items)
  }

  #site(): Site {
    return this.#random.pick(this.#soak.kubos)
  }
}

const SETTLED = ['pinned', 'remote', 'sharded', 'unpinned']

/**
 * Returns the state of a CID on this site's peer. Returns undefined if the peer is unreachable or is still working on
 * the CID. The pin status alone is not enough to tell, because it does not show when the peer is unpinning a surplus
 * replica.
 */
async function settledStateOf({ peer }: Site, { cid }: Item): Promise<string | undefined> {
  const text = await read(peer, `/pins/${cid}/explain`).catch(() => '{"peers":[]}')
  const { peers }: { peers: readonly Explained[] } = JSON.parse(text)
  const own = peers.find((one) => one.peer === peer.id)
  const isSettled = SETTLED.some((one) => one === own?.status) && own?.tracker?.operation === null
  return isSettled ? `${own.status} ${own.tracker?.ledger}` : undefined
}

interface Explained {
  readonly peer: string
  readonly status: string
  readonly tracker: { readonly ledger: string; readonly operation: unknown } | null
}

const urlOf = ({ kubo }: Site): string => {
  if (kubo === undefined) throw new Error('this site has no Kubo')
  return kubo.url
}
