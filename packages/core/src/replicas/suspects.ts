import {
  type AbortOptions,
  type CidText,
  isEverywhere,
  type PeerId,
  type Pin,
  PinType,
  type StateChange,
  type StateReader,
} from '@cluster/interface'

/** The members that need no attention. */
export interface SoundPeers {
  /** They confirm their replicas and are not departing. */
  readonly peers: ReadonlySet<PeerId>
  /** Every member confirms its replicas. */
  readonly doAllConfirm: boolean
}

/** Beyond this many CIDs, reading the pinset in order is cheaper than keeping them and looking them up. */
export const listedMaxOf = ({ count }: Pick<StateReader, 'count'>): number => Math.max(10_000, count / 10)

/** Whether a pin may need attention although no peer reports a deviation for it. */
export function isSuspect(pin: Pin, { peers, doAllConfirm }: SoundPeers): boolean {
  const { allocations, replicationFactorMin: min, replicationFactorMax: max } = pin
  if (pin.type === PinType.meta) return false
  if (isEverywhere(pin)) return !doAllConfirm || min > peers.size
  return allocations.length < min || (max > 0 && allocations.length > max) || !allocations.every((p) => peers.has(p))
}

/** An index of the suspect pins. It follows the changes of the pinset, and is rebuilt only when a peer turns unsound. */
export class Suspects {
  readonly #state: StateReader
  #index: { sound: SoundPeers; cids: Set<CidText> } | undefined
  #last: Promise<unknown> = Promise.resolve()

  constructor(state: StateReader) {
    this.#state = state
  }

  apply(changes: readonly StateChange[]): void {
    for (const change of changes) {
      const index = this.#index
      if (index === undefined) return
      if (change.type === 'replaced') this.#index = undefined
      else if (change.type === 'unpin') index.cids.delete(change.cid)
      // A pin that is sound now stays until `review`: a running survey has no report about its new peers.
      else if (isSuspect(change.pin, index.sound)) this.#add(index.cids, change.pin.cid)
    }
  }

  /** A superset of the suspect pins; undefined if there are too many to enumerate. */
  list(sound: SoundPeers, options: AbortOptions): Promise<readonly CidText[] | undefined> {
    const listing = this.#last.then(() => this.#list(sound, options))
    // The caller gets the error. The next one only waits for its turn.
    this.#last = listing.catch(() => undefined)
    return listing
  }

  /** Call it with each pin that was just read, so that pins of peers that have recovered leave the index. */
  review(cid: CidText, pin: Pin | undefined): void {
    const index = this.#index
    if (index !== undefined && (pin === undefined || !isSuspect(pin, index.sound))) index.cids.delete(cid)
  }

  async #list(sound: SoundPeers, options: AbortOptions): Promise<readonly CidText[] | undefined> {
    if (this.#index !== undefined && !isWorse(sound, this.#index.sound)) this.#index.sound = sound
    else await this.#rebuild(sound, options)
    return this.#index && [...this.#index.cids]
  }

  async #rebuild(sound: SoundPeers, options: AbortOptions): Promise<void> {
    const index = { sound, cids: new Set<CidText>() }
    this.#index = index
    try {
      for await (const pins of this.#state.list(options)) {
        for (const pin of pins) if (isSuspect(pin, sound)) this.#add(index.cids, pin.cid)
        if (this.#index !== index) return
      }
    } catch (err) {
      this.#index = undefined
      throw err
    }
  }

  #add(cids: Set<CidText>, cid: CidText): void {
    cids.add(cid)
    if (cids.size > listedMaxOf(this.#state)) this.#index = undefined
  }
}

const isWorse = (now: SoundPeers, before: SoundPeers): boolean =>
  (before.doAllConfirm && !now.doAllConfirm) || [...before.peers].some((peer) => !now.peers.has(peer))
