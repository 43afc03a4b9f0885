import { setTimeout as sleep } from 'node:timers/promises'
import { errorText, type HistoryEntry, type RestoredPin } from '@cluster/interface'
import { eventually, type SeededRandom } from '@cluster/testkit'
import { labelsOf } from '../src/contents.ts'
import type { Peer } from '../src/peer.ts'
import { clientOf, onlyOn } from '../src/uploads.ts'
import { ALWAYS, GONE, type Item } from './items.ts'
import type { Soak } from './model.ts'
import { isPinnedOn } from './pinset.ts'
import { send } from './requests.ts'
import { GRACE_MS, type Site } from './site.ts'
import { add, attempt, discard } from './versions.ts'

export const WAYS = ['pin rm CID', 'bulk removal', 'pin rm NAME', 'release'] as const
type Way = (typeof WAYS)[number]

/** What an undo says about the content. `unknown` includes a failed request. */
type Verdict = 'whole' | 'gone' | 'unknown'

const FILES_MAX = 12
const HISTORY = { timeoutMs: 15_000, intervalMs: 250 }
const PAUSE_MAX_MS = 1_000

/** Content with one replica, which has been removed and can be restored. No other client touches it. */
export class Removal {
  readonly item: Item
  readonly holder: Site
  /** The earliest wall-clock time at which an automatic collection may delete the content. */
  readonly deadline: number
  /** A peer whose history has the operation. */
  readonly #peer: Peer
  readonly #operation: string

  private constructor(item: Item, holder: Site, deadline: number, peer: Peer, operation: string) {
    this.item = item
    this.holder = holder
    this.deadline = deadline
    this.#peer = peer
    this.#operation = operation
  }

  /** Adds a folder and removes it. Returns undefined if a step fails, or the folder was stored elsewhere. */
  static async create(soak: Soak, random: SeededRandom, holder: Site, way: Way): Promise<Removal | undefined> {
    const name = soak.contents.name()
    const labels = labelsOf(name, random.int(2, FILES_MAX))
    const isVersion = way === 'pin rm NAME' || way === 'release'
    const sending = { options: { ...onlyOn(holder.peer), ...(isVersion && { keep: 1 }) } }
    const item = soak.hold(name, labels, { isVersion })
    const { cid = '' } = item
    // Until the pin has taken over, the lease of the upload would hide a lack of protection.
    if (!(await add(holder.peer, item, sending)) || !(await isPinnedOn(holder, cid))) return undefined
    const peer = soak.anyPeer(random)
    const remove = () => {
      if (way === 'pin rm CID') return attempt(item, `unpin through ${peer.name}`, GONE, clientOf(peer).unpin(cid))
      if (way !== 'release') return discard(peer, item)
      return add(holder.peer, soak.hold(name, [...labels.slice(1), name], { isVersion }), sending, item)
    }
    const deadline = Date.now() + GRACE_MS
    const entry = (await remove()) ? await removalOf(peer, item) : undefined
    if (entry === undefined) return undefined
    // An undo stops the releases of a name until its next version, and there is none.
    item.mayBeReleased = false
    return new Removal(item, holder, deadline, peer, entry.operation)
  }

  /** Asks what an undo would find. */
  probe(): Promise<Verdict> {
    return this.#send({ isDryRun: true }).catch((err: unknown) => {
      this.item.note(`dry run of undo: ${errorText(err).slice(0, 300)}`)
      return 'unknown'
    })
  }

  /** If the content is reported whole, the model requires from now on that it stays so. */
  async undo(): Promise<Verdict> {
    const { item, holder } = this
    const sent = this.#send({ isDryRun: false })
    if (!(await attempt(item, `undo through ${this.#peer.name}`, ALWAYS, sent))) return 'unknown'
    const verdict = await sent
    item.note(`the content is ${verdict}`)
    if (verdict !== 'whole') return verdict
    // If the holder is down, the pin may go to another peer. A forced collection may then delete the only copy.
    const pin = await clientOf(this.#peer)
      .allocation(item.cid ?? '', { consistent: true })
      .catch((err: unknown) => item.note(errorText(err)))
    item.isSolid = `${pin?.allocations}` === holder.peer.id
    return verdict
  }

  async #send({ isDryRun }: { readonly isDryRun: boolean }): Promise<Verdict> {
    const undo = clientOf(this.#peer).undo(this.#operation, { isDryRun, checksContent: true })
    const steps: readonly RestoredPin[] = await Array.fromAsync(undo)
    const step = steps.find(({ cid }) => cid === this.item.cid)
    if (step?.change !== 'add' || step.error !== '') throw new Error(`not restored: ${JSON.stringify(steps)}`)
    if (step.content === undefined) return 'whole'
    return step.content === 'gone' ? 'gone' : 'unknown'
  }
}

/** Waits for the history entry, since a version is released only once the next one is pinned. */
function removalOf(peer: Peer, item: Item): Promise<HistoryEntry | undefined> {
  const find = async () => {
    const entries = await Array.fromAsync(clientOf(peer).history({ cid: item.cid }))
    const entry = entries.find(({ change }) => change === 'unpin')
    if (entry === undefined) throw new Error('the history lacks the removal')
    return entry
  }
  return eventually(find, HISTORY).catch((err: unknown): undefined => void item.note(errorText(err)))
}

/** A user who removes content, and undoes that while its holder collects garbage. */
export class Undoer {
  readonly #soak: Soak
  readonly #random: SeededRandom
  readonly #holders: readonly Site[]
  readonly #signal: AbortSignal

  constructor(soak: Soak, random: SeededRandom, holders: readonly Site[], signal: AbortSignal) {
    this.#soak = soak
    this.#random = random
    this.#holders = holders
    this.#signal = signal
  }

  async act(): Promise<void> {
    const [soak, random] = [this.#soak, this.#random]
    await sleep(random.int(0, PAUSE_MAX_MS))
    const holder = random.pick(this.#holders)
    const way = random.pick([...WAYS, 'pin rm CID', 'pin rm CID'] as const)
    const removal = await Removal.create(soak, random, holder, way)
    soak.count('removal to undo', removal !== undefined)
    if (removal === undefined) return
    // No collection deletes the content of a bulk change before its deadline.
    const isHeld = way === 'bulk removal' || way === 'pin rm NAME'
    await sleep((isHeld ? Math.max(0, removal.deadline - Date.now()) : 0) + random.int(0, PAUSE_MAX_MS))
    const url = `${holder.peer.restUrl}/ipfs/gc?local=true&force=${random.chance(0.3)}`
    let isCollecting = true
    removal.item.note(`POST ${url}`)
    const collected = send('POST', url, this.#signal).then(() => {
      isCollecting = false
    })
    // A collection takes from milliseconds to seconds.
    await sleep(PAUSE_MAX_MS ** random.next())
    const when = isCollecting ? 'during' : 'after'
    const verdict = await removal.undo()
    soak.count(`undo ${when} gc on ${holder.kubo ? 'Kubo' : 'embedded'} finds content`, verdict === 'whole')
    // A pin without content would occupy its peer for the rest of the round.
    if (verdict === 'gone') await discard(soak.anyPeer(random), removal.item)
    await collected
  }
}
