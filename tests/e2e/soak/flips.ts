import { setTimeout as sleep } from 'node:timers/promises'
import { errorText } from '@cluster/interface'
import type { SeededRandom } from '@cluster/testkit'
import { blockOf, labelsOf } from '../src/contents.ts'
import type { Peer } from '../src/peer.ts'
import { damageOf, flipBit, hasIntactCopy, storedBlocks } from '../src/stored-blocks.ts'
import { clientOf } from '../src/uploads.ts'
import type { Item } from './items.ts'
import type { Fault, Soak } from './model.ts'
import { isHere, isPinnedOn, pinsetOf } from './pinset.ts'
import type { Site } from './site.ts'
import { add } from './versions.ts'

const FILES = 4
const PAUSE_MAX_MS = 15_000
/** Failed repairs are retried after 10, 30 and 60 s. */
const REPAIR_MS = 180_000
const POLL_MS = 2_000

interface Flip {
  readonly item: Item
  readonly site: Site
  readonly block: string
  /** What is to reveal the damage. */
  readonly finder: 'read in round' | 'read' | 'verify'
}

/** One flipped bit on each node, which lasts through a round unless something finds it. */
export class Flips {
  readonly #soak: Soak
  readonly #random: SeededRandom
  readonly #flips: Flip[] = []
  readonly #served: Fault[] = []

  private constructor(soak: Soak, random: SeededRandom) {
    this.#soak = soak
    this.#random = random
  }

  /** Call this while the cluster is idle, so that the other replica is known to be intact. */
  static async inject(soak: Soak, random: SeededRandom): Promise<Flips> {
    const flips = new Flips(soak, random)
    for (const site of soak.sites) soak.count('flip', await flips.#flipOn(site))
    return flips
  }

  /** The content shares no block with any other, and no client touches it. */
  async #flipOn(site: Site): Promise<boolean> {
    const [soak, random] = [this.#soak, this.#random]
    const other = random.pick(soak.sites.filter((one) => one !== site))
    const name = soak.contents.name()
    const item = soak.hold(name, labelsOf(name, FILES))
    const { cid = '' } = item
    const userAllocations = [site.peer.id, other.peer.id]
    const options = { replicationFactorMin: 2, replicationFactorMax: 2, userAllocations }
    if (!(await add(site.peer, item, { options }))) return false
    if (!(await isPinnedOn(site, cid)) || !(await isPinnedOn(other, cid))) return false
    if (damageOf(await storedBlocks(other), cid) !== undefined) return false
    // A corrupt directory would stop all of Kubo's collections.
    const isRoot = site.kubo === undefined && random.chance(0.25)
    const block = isRoot ? cid : blockOf(random.pick(item.content.files()).data).cid
    await flipBit(site, block, random)
    const finder = random.pick(['read in round', 'read', 'verify'] as const)
    item.note(`flipped a bit of ${block} on ${site.name}, to be found by: ${finder}`)
    this.#flips.push({ item, site, block, finder })
    return true
  }

  /** Reads damaged content during a round, through any peer. */
  async act(signal: AbortSignal): Promise<void> {
    const random = this.#random
    await sleep(random.int(0, PAUSE_MAX_MS), undefined, { signal }).catch(() => undefined)
    for (const { item, site, finder } of this.#flips)
      if (finder === 'read in round') await this.#read(random.pick([site.peer, this.#soak.anyPeer(random)]), item)
  }

  /** Reveals the damage again, since a crash may have made a peer forget it, and waits for the repairs. */
  async check(): Promise<readonly Fault[]> {
    const end = performance.now() + REPAIR_MS
    const verified = new Set<Site>()
    for (;;) {
      const isLast = performance.now() > end
      const left = await this.#unrepaired()
      if (this.#served.length > 0 || left.length === 0) return this.#served
      if (isLast)
        return left.map(({ item, site, block }) => ({
          cid: item.cid ?? '',
          why: `has block ${block}, which is not repaired on ${site.name}`,
          item,
        }))
      for (const { item, site, finder } of left) {
        if (finder !== 'verify') await this.#read(site.peer, item)
        else if (!verified.has(site) && (await verify(site, item))) verified.add(site)
      }
      await sleep(POLL_MS)
    }
  }

  /** A replica that has moved to another peer needs no repair. */
  async #unrepaired(): Promise<readonly Flip[]> {
    const pinset = await pinsetOf(this.#soak.sites)
    const left: Flip[] = []
    for (const flip of this.#flips) {
      const { item, site, block } = flip
      const isAllocated = pinset.some((pin) => pin.cid === item.cid && isHere(pin, site))
      if (isAllocated && !(await hasIntactCopy(site, block))) left.push(flip)
    }
    return left
  }

  /** A download may fail, but even then every byte that has arrived must be right. */
  async #read(peer: Peer, item: Item): Promise<void> {
    const { cid = '', content } = item
    for (const { name, data } of content.files()) {
      const chunks: Uint8Array[] = []
      try {
        for await (const chunk of clientOf(peer).cat(`/ipfs/${cid}/${name}`)) chunks.push(chunk)
      } catch (err) {
        item.note(`read through ${peer.name}: ${errorText(err).slice(0, 300)}`)
      }
      const read = Buffer.concat(chunks)
      this.#soak.count('read of damaged content', read.length === data.length)
      if (!read.equals(data.subarray(0, read.length)))
        this.#served.push({ cid, why: `was served corrupt by ${peer.name}, in ${name}`, item })
    }
  }
}

/** Runs `verify --full` on one peer. Returns whether it has read everything. */
async function verify({ peer }: Site, item: Item): Promise<boolean> {
  try {
    const [result] = await Array.fromAsync(clientOf(peer).verify({ isWhole: true, local: true }))
    const fault = result?.faults.find(({ cid }) => cid === item.cid)
    item.note(`verify --full on ${peer.name}: ${result?.error || fault?.why || 'no fault'}`)
    return result?.error === '' && (fault !== undefined || (result.pending === 0 && result.notChecked === undefined))
  } catch (err) {
    item.note(`verify --full on ${peer.name}: ${errorText(err).slice(0, 300)}`)
    return false
  }
}
