import { setTimeout as sleep } from 'node:timers/promises'
import { errorText } from '@cluster/interface'
import type { SeededRandom } from '@cluster/testkit'
import { labelsOf } from '../src/contents.ts'
import type { Peer } from '../src/peer.ts'
import { clientOf, type Sending, upload } from '../src/uploads.ts'
import { ALWAYS, GONE, type Item } from './items.ts'
import type { Soak } from './model.ts'
import type { Answer } from './possible-states.ts'

const FILES = 8
/** A file has only so many states, so a new version often needs the blocks of one that was just released. */
const STATES = 4
const KEEP_MAX = 3
const PAUSE_MAX_MS = 2_000

/** A client that uploads overlapping versions of one folder, like a nightly backup. */
export class Backup {
  readonly #soak: Soak
  readonly #random: SeededRandom
  readonly #files: readonly string[]
  readonly #states = Array.from({ length: FILES }, () => 0)
  #series: { readonly name: string; readonly keep: number; readonly versions: Item[] } | undefined

  constructor(soak: Soak, random: SeededRandom) {
    this.#soak = soak
    this.#random = random
    this.#files = labelsOf(soak.contents.name(), FILES)
  }

  async act(): Promise<void> {
    const [soak, random] = [this.#soak, this.#random]
    await sleep(random.int(0, PAUSE_MAX_MS))
    this.#series ??= { name: soak.contents.name(), keep: random.int(1, KEEP_MAX), versions: [] }
    const { name, keep, versions } = this.#series
    this.#states[random.int(0, FILES - 1)] = random.int(1, STATES)
    const labels = this.#files.map((file, n) => `${file} ${this.#states[n]}`)
    const item = soak.hold(name, [...labels, soak.contents.name()], { isVersion: true })
    const options = { keep, replicationFactorMin: 1, replicationFactorMax: random.pick([1, 1, 2]) }
    const sending = { options, isIncremental: random.chance(0.7) }
    const isDone = await add(soak.anyPeer(random), item, sending, versions.at(-keep))
    soak.count('add version', isDone)
    versions.push(item)
    // A failed upload may still become a version at any time, so nothing would be certain about later ones.
    if (!isDone) this.#series = undefined
  }
}

/** Records a request whose failure may be a late success. Returns whether it was acknowledged. */
export async function attempt(item: Item, what: string, until: number, sent: Promise<unknown>, isAdd = false) {
  const lost = (err: unknown): Answer => {
    item.note(errorText(err).slice(0, 300))
    return 'lost'
  }
  const answer = sent.then((): Answer => 'done', lost)
  await item.change(what, [until], isAdd, answer)
  return (await answer) === 'done'
}

/** Uploads a held item. `displaced` is the version that this one releases. */
export async function add(peer: Peer, item: Item, sending: Sending, displaced?: Item): Promise<boolean> {
  const sent = upload(peer, item.content, sending)
  if (displaced !== undefined) displaced.mayBeReleased = true
  const [isDone] = await Promise.all([
    attempt(item, `add through ${peer.name} ${JSON.stringify(sending)}`, ALWAYS, sent, true),
    displaced && attempt(displaced, `release by ${item.cid}`, GONE, sent),
  ])
  if (isDone && (await sent).cid !== item.cid) throw new Error(`${item.cid} was added as ${(await sent).cid}`)
  return isDone
}

/** Removes a pin or a version in a bulk change, as `pin rm -` and `pin rm NAME` do. Throws if that fails. */
export async function removeInBulk(peer: Peer, { cid = '', isVersion }: Item): Promise<void> {
  const client = clientOf(peer)
  const ids = isVersion ? (await client.requests({ cids: [cid] })).requests.map(({ id }) => id) : [undefined]
  if (ids.length === 0) throw new Error(`${peer.name} lists no version with this CID`)
  const changes = ids.map((request) => ({ type: 'unpin', cid, request }) as const)
  for await (const { change, error, what } of client.bulk(changes, { command: 'unpin' }))
    if (error !== '' || change !== 'remove') throw new Error(error || what)
}

export const discard = (peer: Peer, item: Item): Promise<boolean> =>
  attempt(item, `bulk removal through ${peer.name}`, GONE, removeInBulk(peer, item))

/** Call this after a check. Removes the held versions, and leaves the other held items to the clients. */
export async function endHolds(soak: Soak, random: SeededRandom): Promise<void> {
  for (const item of soak.items) {
    if (!item.isVersion) item.isReserved = false
    else if (item.mayBePinned) await discard(soak.anyPeer(random), item)
  }
}
