import {
  type Clock,
  type ConsensusSession,
  holdsOnlyObjects,
  isRecord,
  type Pin,
  rulesOf,
  type StateReader,
} from '@cluster/interface'
import { isPast, isRequested, requestedExpiryOf, rootOwnersOf } from '@cluster/peer-kit'
import type { BlockOwner } from '@cluster/peer-kit/rpc'
import { lru } from '@cluster/runtime/lru'
import type { CID } from 'multiformats/cid'
import { isRecursive } from '../pins.ts'

const EXPIRIES_CACHED = 8_192

export interface ServedPinsDeps {
  /** Not behind the read gate, which would need a quorum after a restart. */
  readonly state: Pick<StateReader, 'get'>
  readonly consensus: Pick<ConsensusSession, 'accountLog'>
  readonly accessClock: Pick<Clock, 'now'>
}

/** Decides which pins a gateway serves. It caches no pin, so a removal takes effect when it is applied. */
export class ServedPins {
  readonly #deps: ServedPinsDeps
  /** Holds promises, so that `forget` also discards a lookup that started before the change. */
  readonly #expiries = lru<Promise<Pin['expireAt']>>(EXPIRIES_CACHED)

  constructor(deps: ServedPinsDeps) {
    this.#deps = deps
    deps.consensus.accountLog?.onRows(() => this.forget())
  }

  /** Returns the owner's pin, if that is served and still includes the block. Its expiry is that of its last claim. */
  async pinOf(
    { pin: cid, isRoot }: Pick<BlockOwner, 'pin' | 'isRoot'>,
    includesRecords = false,
  ): Promise<Pin | undefined> {
    const pin = await this.#deps.state.get(cid)
    // An object is private, although a presigned URL, which expires, shows its CID.
    if (pin === undefined || holdsOnlyObjects(pin)) return undefined
    if (!rulesOf(pin).isServed && !(includesRecords && isRecord(pin))) return undefined
    return isRoot || isRecursive(pin) ? this.unlessExpired(pin) : undefined
  }

  /** Returns the pin with the expiry of its last claim, unless that has passed. The pin itself is removed later. */
  async unlessExpired(stored: Pin): Promise<Pin | undefined> {
    const pin = isRequested(stored) ? { ...stored, expireAt: await this.#expiryOfRequested(stored) } : stored
    return isPast(pin.expireAt, this.#deps.accessClock) ? undefined : pin
  }

  /** Call this when the pinset has changed. */
  forget(): void {
    if (this.#expiries.size > 0) this.#expiries.clear()
  }

  #expiryOfRequested(pin: Pin): Promise<Pin['expireAt']> | undefined {
    const rows = this.#deps.consensus.accountLog?.rows
    const known = this.#expiries.get(pin.cid)
    if (rows === undefined || known !== undefined) return known
    const finding = requestedExpiryOf(rows, pin, {})
    this.#expiries.set(pin.cid, finding)
    finding.catch(() => this.#expiries.delete(pin.cid))
    return finding
  }

  /** Finds a served pin of the block itself, preferably a recursive one. */
  async rootOwner(cid: CID, includesRecords = false): Promise<BlockOwner | undefined> {
    let direct: BlockOwner | undefined
    for (const owner of rootOwnersOf(cid)) {
      const pin = await this.pinOf(owner, includesRecords)
      if (pin !== undefined && isRecursive(pin)) return owner
      if (pin !== undefined) direct ??= owner
    }
    return direct
  }
}
