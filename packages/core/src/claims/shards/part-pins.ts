import type { AbortOptions, ChangeOptions, CidText, Pin } from '@cluster/interface'
import { PinType } from '@cluster/interface'
import { asNewestOfName, isLasting, laterExpiry, readModifyWrite, readPin, takesFrom } from '@cluster/peer-kit'
import { needsOf, withNeeds } from '@cluster/pinset'
import type { WriteDeps } from '../deps.ts'
import { planPin } from '../pin.ts'
import { assertReplaceable, unpinParts } from '../unpin.ts'
import { assertCanShard, beginAdd, changePart, type PartChange } from './part-changes.ts'

/**
 * Manages the pins that one sharded add creates for its shards and its cluster DAG. While the add runs, its name is
 * stored in the metadata of each of these pins. That stops other operations from removing them.
 */
export class PartPins {
  readonly #deps: WriteDeps
  readonly #add: ReturnType<typeof beginAdd>
  readonly #pins = new Map<CidText, Pin>()

  constructor(deps: WriteDeps) {
    assertCanShard(deps, 'add')
    this.#deps = deps
    this.#add = beginAdd(deps)
  }

  get cids(): readonly CidText[] {
    return [...this.#pins.keys()]
  }

  /** Returns the pin with its allocations. */
  async pin(request: Pin, options: AbortOptions): Promise<Pin> {
    const { name } = this.#add
    const join = async (stored: Pin | undefined, to: AbortOptions): Promise<PartChange> => {
      const { pin } = await planPin(this.#deps, request, to)
      this.#pins.set(pin.cid, pin)
      const { isRooted, adds } = needsOf(stored)
      const needs = { isRooted, adds: [...adds.filter((add) => add !== name), name] }
      const expireAt = laterExpiry((stored ?? pin).expireAt, pin.expireAt)
      return { type: 'pin', pin: withNeeds({ ...this.#withReplicationOf(stored, pin), expireAt }, stored, needs) }
    }
    await changePart(this.#deps, request.cid, join, options)
    return this.#pins.get(request.cid) ?? request
  }

  /**
   * Pins the root and ends the add. If the same content was added before, its old shards are unpinned. Returns false
   * instead if the root would take something from a pin that was written meanwhile, which the shards must get first.
   */
  async finish(root: Pin, { keepsTimestamp = false, ...options }: ChangeOptions): Promise<boolean> {
    const deps = this.#deps
    const stored = await deps.state.get(root.cid)
    if (stored?.type === PinType.meta) await assertReplaceable(deps, stored, new Set(this.cids), options)
    const { former, isPinned } = await this.#pinRoot(root, keepsTimestamp, options)
    if (!isPinned) return false
    await this.release(root, options)
    this.end()
    if (former?.type !== PinType.meta) return true
    try {
      await unpinParts(deps, former, options)
    } catch (err) {
      deps.logger.error('failed to unpin the old shards of re-added content; they stay pinned', {
        cid: former.cid,
        err,
      })
    }
    return true
  }

  /** `former` is the pin of the same CID that the root has overwritten, if it has a different cluster DAG. */
  async #pinRoot(root: Pin, keepsTimestamp: boolean, options: AbortOptions) {
    const deps = this.#deps
    let former: Pin | undefined
    let isPinned = false
    const write = async (to: AbortOptions): Promise<Pin | undefined> => {
      await deps.policy.catchUp(to)
      const { effective: stored, own } = await readPin(deps.state, root.cid)
      isPinned = !(isLasting(own, deps.clock) && own.type === PinType.meta && takesFrom(own, root))
      if (!isPinned) return undefined
      // Treat the stored pin as the result of an earlier add only if its cluster DAG differs. If the DAG is the same,
      // the current add may have written that pin itself, in an attempt whose response was lost.
      if (stored?.reference !== root.reference) former = stored
      const { pin } = await planPin(deps, root, { ...to, keepsTimestamp })
      return keepsTimestamp ? pin : asNewestOfName(deps, pin, { ...to, isUpload: true })
    }
    await readModifyWrite(deps, 'logPin', write, options)
    return { former, isPinned }
  }

  /**
   * Call this when the add has ended. If `root` is in the pinset, the add's shards and cluster DAG nodes are marked as
   * needed by a root. Any that a Go peer has unpinned meanwhile are pinned again. If `root` is not in the pinset, the
   * shards and nodes are unpinned, unless another root or another add needs them.
   */
  async release(root: Pin | undefined, options: AbortOptions): Promise<void> {
    const { state } = this.#deps
    for (const [cid, pin] of this.#pins) {
      const leave = async (stored: Pin | undefined): Promise<PartChange> => {
        const isRooted = root !== undefined && (await state.get(root.cid))?.reference === root.reference
        return isRooted ? this.#given(pin, stored) : this.#left(stored)
      }
      await changePart(this.#deps, cid, leave, options)
      this.#pins.delete(cid)
    }
  }

  /**
   * Marks the add as ended, so that other peers know that the add no longer needs its shards. This works even if
   * `release` has failed.
   */
  end(): void {
    this.#add.end()
  }

  /**
   * Returns `pin` with its replication factors raised to at least those of `stored`, the existing pin of the same CID.
   */
  #withReplicationOf(stored: Pin | undefined, pin: Pin): Pin {
    if (stored === undefined || pin.replicationFactorMax < 0) return pin
    const { replicationFactorMin, replicationFactorMax } = stored
    if (replicationFactorMax < 0) return { ...pin, replicationFactorMin, replicationFactorMax, allocations: [] }
    const max = Math.max(pin.replicationFactorMax, replicationFactorMax)
    const members = new Set(this.#deps.peerSet.storagePeers())
    const before = stored.allocations.filter((peer) => members.has(peer))
    return {
      ...pin,
      replicationFactorMin: Math.max(pin.replicationFactorMin, replicationFactorMin),
      replicationFactorMax: max,
      allocations: [...new Set([...pin.allocations, ...before])].slice(0, max),
    }
  }

  #given(pin: Pin, stored: Pin | undefined): PartChange {
    const adds = needsOf(stored).adds.filter((add) => add !== this.#add.name)
    return { type: 'pin', pin: withNeeds(stored ?? pin, stored, { isRooted: true, adds }) }
  }

  #left(stored: Pin | undefined): PartChange {
    const { name } = this.#add
    const { isRooted, adds } = needsOf(stored)
    if (stored === undefined || !adds.includes(name)) return undefined
    const others = adds.filter((add) => add !== name)
    const type = isRooted || others.length > 0 ? 'pin' : 'unpin'
    return { type, pin: withNeeds(stored, stored, { isRooted, adds: others }) }
  }
}
