import { type AbortOptions, type CidText, IpfsPinStatus, type PinOwner } from '@cluster/interface'
import { canonicalCid } from '@cluster/interface/forms'
import { unlessAborted } from '@cluster/runtime'
import * as z from 'zod'
import { directBelow, isNotPinned, NAME, ownerNamed } from './names.ts'
import { pinLsCid } from './pin-ls.ts'
import type { Release, ReleaseDeps } from './release.ts'

/** Up to this length it is faster to read the list of all pins than to ask for each CID. */
const SHORT_LIST = 1_000
/**
 * The most names of other pins that are kept in memory. If there are more, they are ignored: mostly they have no name
 * then.
 */
const OTHERS_MAX = 100_000

const named = z.object({ Cid: z.string(), Name: z.string().nullish() })

type Kind = 'recursive' | 'direct'
type Names = ReadonlyMap<CidText, string>

export interface PinNamesDeps extends ReleaseDeps {
  release: Release
}

/**
 * Finds out by the names of pins in Kubo whether the cluster or a user has made them. Old releases of Kubo have no
 * names. Then the ledger of the cluster decides.
 */
export class PinNames {
  readonly #deps: PinNamesDeps
  readonly #lists = new Map<Kind, { names: Promise<Names>; until: number }>()
  readonly #toRestore = new Map<CidText, string>()

  constructor(deps: PinNamesDeps) {
    this.#deps = deps
  }

  async ownerOf(cid: CidText, options: AbortOptions): Promise<PinOwner | undefined> {
    const told = (await this.#deps.release.abilities(options)).names
    if (told === 'never') return 'cluster'
    for (const kind of ['recursive', 'direct'] as const) {
      const name =
        told === 'of each' ? await this.#nameOf(kind, cid, options) : (await this.#others(kind, options)).get(cid)
      if (name === undefined) continue
      const direct = directBelow(name)
      if (direct === undefined) this.#toRestore.delete(cid)
      else this.#toRestore.set(cid, direct)
      return ownerNamed(name)
    }
    // If the pin is gone but the user's direct pin must still be restored, the cluster is still at work on this CID.
    return told === 'of each' && !this.#toRestore.has(cid) ? undefined : 'cluster'
  }

  /** Lists the pins that have the cluster's name. Unlike `ownerOf`, it never assumes that a pin is the cluster's. */
  async *named(options: AbortOptions): AsyncIterable<{ cid: CidText; status: IpfsPinStatus }> {
    const { rpc, timeoutMs, release } = this.#deps
    if ((await release.abilities(options)).names === 'never') return
    for (const kind of ['recursive', 'direct'] as const) {
      const path = `pin/ls?stream=true&names=true&type=${kind}`
      using deadline = rpc.deadline(path, timeoutMs, options.signal)
      for await (const answers of rpc.objects(named, { path, deadline, kind: 'short' })) {
        for (const { Cid, Name } of answers)
          if (ownerNamed(Name ?? '') === 'cluster') yield { cid: canonicalCid(Cid), status: IpfsPinStatus[kind] }
        deadline.restart()
      }
    }
  }

  /** The name of the user's direct pin to restore after unpinning. Call `ownerOf` first. */
  toRestore(cid: CidText): string | undefined {
    return this.#toRestore.get(cid)
  }

  restored(cid: CidText): void {
    this.#toRestore.delete(cid)
  }

  /** Finds direct pins of users among the CIDs, and gives their names. A recursive pin would remove them. */
  async usersDirect(cids: readonly CidText[], options: AbortOptions): Promise<Names> {
    if (cids.length === 0) return new Map()
    const told = (await this.#deps.release.abilities(options)).names
    if (told === 'never') return new Map()
    const names =
      (told === 'in lists' ? await this.#others('direct', options) : undefined) ??
      // Mostly there are few direct pins, so that the whole list can be read.
      (cids.length > 1 ? await this.#list('direct', { ...options, max: SHORT_LIST }) : undefined) ??
      new Map(await Promise.all(cids.map(async (cid) => [cid, await this.#nameOf('direct', cid, options)] as const)))
    return new Map(
      cids.flatMap((cid) => {
        const name = names.get(cid)
        return name === undefined || ownerNamed(name) === 'cluster' ? [] : [[cid, name]]
      }),
    )
  }

  /** Whether a recursive pin has exactly the name of the cluster. `pin/update` gives this name to the new pin. */
  async isPlain(cid: CidText, options: AbortOptions): Promise<boolean> {
    const told = (await this.#deps.release.abilities(options)).names
    if (told === 'of each') return (await this.#nameOf('recursive', cid, options)) === NAME
    const { rpc, timeoutMs } = this.#deps
    if ((await pinLsCid(rpc, cid, -1, timeoutMs, options.signal)) !== IpfsPinStatus.recursive) return false
    return told === 'never' || !(await this.#others('recursive', options)).has(cid)
  }

  async #nameOf(kind: Kind, cid: CidText, { signal }: AbortOptions): Promise<string | undefined> {
    const { rpc, timeoutMs } = this.#deps
    const path = `pin/ls?stream=true&names=true&arg=${cid}&type=${kind}`
    using deadline = rpc.deadline(path, timeoutMs, signal)
    for await (const answers of rpc.objects(named, { path, deadline, kind: 'short', isAnswer: isNotPinned }))
      for (const { Name } of answers) return Name ?? ''
    return undefined
  }

  /**
   * The names of all pins, without those that have exactly the name of the cluster. A list is used again for as long as
   * it took to read. When thousands of pins are removed, reading it for each of them would take days.
   */
  async #others(kind: Kind, { signal }: AbortOptions): Promise<Names> {
    const { clock } = this.#deps
    const began = clock.monotonic()
    let list = this.#lists.get(kind)
    if (list === undefined || list.until <= began) {
      const reading = { names: this.#readOthers(kind), until: Number.POSITIVE_INFINITY }
      const end = (until: number) => {
        reading.until = until
      }
      reading.names.then(
        () => end(2 * clock.monotonic() - began),
        () => end(began),
      )
      this.#lists.set(kind, reading)
      list = reading
    }
    return unlessAborted(list.names, signal)
  }

  async #readOthers(kind: Kind): Promise<Names> {
    return (await this.#list(kind, { maxOthers: OTHERS_MAX })) ?? new Map()
  }

  /** Reads these names. Undefined if there are more than `max` pins, or more than `maxOthers` such names. */
  async #list(
    kind: Kind,
    { max = Number.POSITIVE_INFINITY, maxOthers = max, signal }: { max?: number; maxOthers?: number } & AbortOptions,
  ): Promise<Names | undefined> {
    const { rpc, timeoutMs } = this.#deps
    const path = `pin/ls?stream=true&names=true&type=${kind}`
    using deadline = rpc.deadline(path, timeoutMs, signal)
    const names = new Map<CidText, string>()
    let count = 0
    for await (const answers of rpc.objects(named, { path, deadline, kind: 'short' })) {
      for (const { Cid, Name } of answers) if (Name !== NAME) names.set(Cid, Name ?? '')
      count += answers.length
      if (count > max || names.size > maxOthers) return undefined
      deadline.restart()
    }
    return names
  }
}
