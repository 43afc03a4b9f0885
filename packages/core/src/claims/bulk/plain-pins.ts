/** The store of plain pins: the administrators' own part of the pinset. It is the only one with crdt or a Go leader. */

import { isDeepStrictEqual } from 'node:util'
import {
  type AbortOptions,
  isEverywhere,
  type PeerId,
  PINSET_BACKUP,
  type Pin,
  type PinSelection,
  PinType,
  pinMarks,
  rulesOf,
} from '@cluster/interface'
import {
  type Caller,
  type ClaimStore,
  isOnlyRequested,
  isRequested,
  ownPin,
  ownPins,
  type Preparing,
  readModifyWrite,
  type Step,
  type StepOptions,
  type Update,
} from '@cluster/peer-kit'
import { differingKeys, isPart } from '@cluster/pinset'
import type { BulkDeps } from '../deps.ts'
import { type PlanOptions, planPin, planReallocation, refuse, withFactors } from '../pin.ts'
import { assertNoRecord } from '../record-pins.ts'
import { assertRemovable, unpinRoot } from '../unpin.ts'
import { chunksOf, weightOf } from './plan.ts'
import { planRestoredPin, restorePin } from './restore-pin.ts'
import type { ShardCheck } from './shard-check.ts'

/** The limit of a request that creates a pin. Repeated edits must not get around it. */
const WEIGHT_MAX = 64 * 1024

export const storesOf = (deps: BulkDeps, { account, requests }: Caller): readonly ClaimStore[] =>
  account === undefined ? [new PlainPins(deps), requests] : [requests]

export const cidsOf = ({ cids = [], pins = [] }: PinSelection) => [...new Set([...cids, ...pins.map(({ cid }) => cid)])]

/** Leaves out what only describes the whole operation, such as its user. */
const writesOf = ({ signal, operation, size }: StepOptions) => ({ ...(signal && { signal }), operation, size })

export class PlainPins implements ClaimStore {
  /** The members that keep no undo history. An operation looks them up before its first removal. */
  withoutHistory: readonly PeerId[] = []
  readonly #deps: BulkDeps
  readonly #shards: ShardCheck | undefined

  constructor(deps: BulkDeps, shards?: ShardCheck) {
    this.#deps = deps
    this.#shards = shards
  }

  get({ cid }: Pin): Promise<Pin | undefined> {
    return ownPin(this.#deps.state, cid)
  }

  async *list(selection: PinSelection, options: AbortOptions): AsyncGenerator<readonly Pin[]> {
    const { state } = this.#deps
    const { names = [], filter } = selection
    const searches = filter === undefined ? names.map((name) => ({ criteria: { name } })) : [{}]
    const own = (pins: readonly Pin[]) => ownPins(pins).filter((pin) => !isPart(pin))
    for (const search of searches) for await (const pins of state.list({ ...search, ...options })) yield own(pins)
    for (const cids of filter === undefined ? chunksOf(cidsOf(selection)) : [])
      yield own((await Promise.all(cids.map((cid) => state.get(cid)))).filter((pin) => pin !== undefined))
  }

  /**
   * The history has only the changes of this peer's pinset, so a provider that knows all writes is asked first. It does
   * not know the operations of Go peers.
   */
  async *history(operation: string | undefined, options: AbortOptions): AsyncGenerator<readonly (Pin | undefined)[]> {
    const known = operation === undefined ? undefined : this.#deps.consensus.formerPins?.(operation, options)
    let isKnown = false
    for await (const pins of known ?? []) {
      isKnown = true
      yield pins.flatMap((pin) => (pin === undefined ? [pin] : ownPins([pin])))
    }
    if (isKnown) return
    for await (const entries of this.#deps.undo.formerPins({
      ...options,
      ...(operation !== undefined && { operation }),
    }))
      yield ownPins(entries.map(({ pin }) => pin))
  }

  checked(edited: Pin, stored: Pin): Pin {
    assertNoRecord(stored)
    const pin = withFactors(this.#deps, edited)
    if (weightOf(pin) > Math.max(WEIGHT_MAX, weightOf(stored)))
      throw refuse(
        `the name, metadata and origins would have ${weightOf(pin)} characters: the maximum is ${WEIGHT_MAX}`,
      )
    return pin
  }

  async put({ pin: wanted }: Step, options: StepOptions): Preparing {
    if (wanted.type !== PinType.data)
      throw refuse(`${wanted.cid} is part of sharded content, which can only be pinned by adding it`)
    const stored = await this.get(wanted)
    if (stored !== undefined) options.report({ change: 'change' })
    const { pin, gained, size } = await planPin(this.#deps, wanted, writesOf(options))
    if (stored !== undefined)
      options.report({ what: differingKeys(stored, pin).join(', ') || (gained.length > 0 ? 'allocations' : '') })
    if (!options.isDryRun) this.#deps.placement.reserve(gained, size)
    return { batched: { type: 'pin', pin } }
  }

  async restore({ pin: former, change, ifMissing }: Step, options: StepOptions): Preparing {
    const deps = this.#deps
    const writes = writesOf(options)
    if (ifMissing && (await this.get(former)) !== undefined) return void options.report({ change: 'keep' })
    if (change === 'add' && pinMarks(former).savedFrom === PINSET_BACKUP)
      await deps.backupGuard.assertMaySave({ ...writes, namesPeers: true })
    const { pin, gained, isUnderReplicated } = await planRestoredPin(deps, former, writes)
    if (isUnderReplicated) options.report({ isUnderReplicated })
    if (pin.type === PinType.data) {
      if (!options.isDryRun) deps.placement.reserve(gained)
      return { batched: { type: 'pin', pin } }
    }
    const run = async () => {
      await restorePin(deps, former, writes)
      if (!isPart(pin)) await this.#shards?.complete(former, writes)
    }
    return { run }
  }

  /** If the pin is written in between, the edit applies to the new pin. If it is unpinned, it stays so. */
  async update({ stored, edited, again }: Update, options: StepOptions): Preparing {
    const writes = writesOf(options)
    const { pin, gained, size } = await this.#placed(stored, edited, writes)
    if (!options.isDryRun) this.#deps.placement.reserve(gained, size)
    const decide = async (attempt: AbortOptions) => {
      const latest = await this.get(stored)
      if (latest === undefined) return void options.report({ change: 'keep', what: 'not pinned' })
      if (isDeepStrictEqual(latest, stored)) return pin
      return (await this.#placed(latest, await again(latest, attempt), attempt)).pin
    }
    return { run: () => readModifyWrite(this.#deps, 'logPin', decide, writes) }
  }

  async #placed(stored: Pin, pin: Pin, options: PlanOptions) {
    const deps = this.#deps
    const unmoved = { pin, gained: [], size: undefined }
    if (!differingKeys(stored, pin).includes('replication') || pin.replicationFactorMax < 0) return unmoved
    if (pin.type === PinType.meta) {
      // Only the shards have allocations. This refuses factors for which there are too few peers.
      await planReallocation(deps, { ...stored, allocations: deps.peerSet.storagePeers() }, pin, options)
      return unmoved
    }
    const { allocations, gained, size } = await planReallocation(deps, stored, pin, options)
    return { pin: { ...pin, allocations }, gained, size }
  }

  async remove({ pin: { cid }, isFromClient }: Step, { report, operation }: StepOptions): Preparing {
    const pin = await this.#deps.state.get(cid)
    if (pin === undefined) return void (isFromClient && report({ change: 'keep', what: 'not pinned' }))
    if (isOnlyRequested(pin)) return void report({ change: 'keep', what: 'requested by accounts' })
    const { name } = pin
    const { managed } = rulesOf(pin)
    if (managed) return void report({ name, change: 'keep', what: managed.what })
    report({ name, what: isRequested(pin) ? 'requested by accounts' : this.#removalNote(pin) })
    assertRemovable(pin)
    if (pin.type !== PinType.meta) return { batched: { type: 'unpin', pin } }
    // Ignore the abort signal: stopping halfway would leave a root without some of its shards.
    return { run: () => unpinRoot(this.#deps, pin, { operation }) }
  }

  /**
   * Returns the warning to show for an unpin if some peers keep no undo history. If the leader keeps no history, the
   * unpin cannot be undone. If no peer that the pin is allocated to keeps a history, the content is freed without a
   * grace period.
   */
  #removalNote(pin: Pin): string {
    const { withoutHistory } = this
    if (withoutHistory.length === 0) return ''
    if (withoutHistory.includes(this.#deps.consensus.status().leader ?? '')) return 'no undo'
    if (isEverywhere(pin)) return ''
    return pin.allocations.every((peer) => withoutHistory.includes(peer)) ? 'no grace period' : ''
  }
}
