import { type Clock, holdsOnlyObjects, isRecord, type Pin, rulesOf, type StateReader } from '@cluster/interface'
import { isPast, rootOwnersOf } from '@cluster/peer-kit'
import type { BlockOwner } from '@cluster/peer-kit/rpc'
import type { CID } from 'multiformats/cid'
import { isRecursive } from '../pins.ts'

export interface ServedPinsDeps {
  /** Not behind the read gate, which would need a quorum after a restart. */
  readonly state: Pick<StateReader, 'get'>
  readonly steadyClock: Pick<Clock, 'now'>
}

/** Decides which pins a gateway serves. It caches nothing, so a removal takes effect when it is applied. */
export class ServedPins {
  readonly #deps: ServedPinsDeps

  constructor(deps: ServedPinsDeps) {
    this.#deps = deps
  }

  /** Returns the owner's pin, if that is served and still includes the block. */
  async pinOf(
    { pin: cid, isRoot }: Pick<BlockOwner, 'pin' | 'isRoot'>,
    includesRecords = false,
  ): Promise<Pin | undefined> {
    const { state, steadyClock } = this.#deps
    const pin = await state.get(cid)
    // An object is private, although a presigned URL, which expires, shows its CID.
    if (pin === undefined || isPast(pin.expireAt, steadyClock) || holdsOnlyObjects(pin)) return undefined
    if (!rulesOf(pin).isServed && !(includesRecords && isRecord(pin))) return undefined
    return isRoot || isRecursive(pin) ? pin : undefined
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
