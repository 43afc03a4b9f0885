import { type AbortOptions, type CidText, IpfsPinStatus, type PinOwner } from '@cluster/interface'
import { Stopwatch, unlessAborted } from '@cluster/runtime'
import { canonicalCid } from '@cluster/runtime/forms'
import * as z from 'zod'
import { isNotPinned, NAME, ownerNamed, replacedDirectName } from './names.ts'
import { pinLsCid } from './pin-ls.ts'
import type { Release, ReleaseDeps } from './release.ts'

/** If Kubo has at most this many pins, listing all of them is faster than looking up each CID. */
const SHORT_LIST = 1_000
/**
 * The names of users' pins (those without the cluster's name) are kept in memory only if Kubo has at most this many
 * such pins. If it has more, no names are kept. Little is lost, because most pins in such a large set are unnamed.
 */
const OTHERS_MAX = 100_000

const named = z.object({ Cid: z.string(), Name: z.string().nullish() })

type Kind = 'recursive' | 'direct'
type Names = ReadonlyMap<CidText, string>

export interface PinNamesDeps extends ReleaseDeps {
  release: Release
}

/**
 * Uses Kubo's pin names to tell whether the cluster or a user created a pin. Old Kubo versions have no pin names. With
 * those, the peer relies on its own record of the pins that it created.
 */
export class PinNames {
  readonly #deps: PinNamesDeps
  readonly #lists = new Map<Kind, { names: Promise<Names>; until: number }>()
  readonly #toRestore = new Map<CidText, string>()

  constructor(deps: PinNamesDeps) {
    this.#deps = deps
  }

  async ownerOf(cid: CidText, options: AbortOptions): Promise<PinOwner | undefined> {
    const support = (await this.#deps.release.capabilities(options)).names
    if (support === 'never') return 'cluster'
    for (const kind of ['recursive', 'direct'] as const) {
      const name =
        support === 'per pin' ? await this.#nameOf(kind, cid, options) : (await this.#others(kind, options)).get(cid)
      if (name === undefined) continue
      const direct = replacedDirectName(name)
      if (direct === undefined) this.#toRestore.delete(cid)
      else this.#toRestore.set(cid, direct)
      return ownerNamed(name)
    }
    // If the pin is gone but the user's direct pin has not been restored yet, the cluster still owns this CID.
    return support === 'per pin' && !this.#toRestore.has(cid) ? undefined : 'cluster'
  }

  /**
   * Lists the pins that carry the cluster's name. Unlike `ownerOf`, it does not attribute pins to the cluster when Kubo
   * has no pin names.
   */
  async *named(options: AbortOptions): AsyncIterable<{ cid: CidText; status: IpfsPinStatus }> {
    const { rpc, timeoutMs, release } = this.#deps
    if ((await release.capabilities(options)).names === 'never') return
    for (const kind of ['recursive', 'direct'] as const) {
      const path = `pin/ls?stream=true&names=true&type=${kind}`
      using deadline = rpc.deadline(path, timeoutMs, options.signal)
      for await (const batch of rpc.objects(named, { path, deadline, kind: 'short' })) {
        for (const { Cid, Name } of batch)
          if (ownerNamed(Name ?? '') === 'cluster') yield { cid: canonicalCid(Cid), status: IpfsPinStatus[kind] }
        deadline.restart()
      }
    }
  }

  /**
   * If the cluster's pin replaced a user's direct pin, returns the name of that direct pin, so that it can be restored
   * after unpinning. Call `ownerOf` for the CID first.
   */
  toRestore(cid: CidText): string | undefined {
    return this.#toRestore.get(cid)
  }

  restored(cid: CidText): void {
    this.#toRestore.delete(cid)
  }

  /** Returns the names of users' direct pins among the CIDs. A recursive pin would replace those pins. */
  async usersDirect(cids: readonly CidText[], options: AbortOptions): Promise<Names> {
    if (cids.length === 0) return new Map()
    const support = (await this.#deps.release.capabilities(options)).names
    if (support === 'never') return new Map()
    const names =
      (support === 'in lists' ? await this.#others('direct', options) : undefined) ??
      // There are usually few direct pins, so try listing them all.
      (cids.length > 1 ? await this.#list('direct', { ...options, max: SHORT_LIST }) : undefined) ??
      new Map(await Promise.all(cids.map(async (cid) => [cid, await this.#nameOf('direct', cid, options)] as const)))
    return new Map(
      cids.flatMap((cid) => {
        const name = names.get(cid)
        return name === undefined || ownerNamed(name) === 'cluster' ? [] : [[cid, name]]
      }),
    )
  }

  /** Whether a recursive pin has exactly the cluster's name. `pin/update` copies the name to the new pin. */
  async isPlain(cid: CidText, options: AbortOptions): Promise<boolean> {
    const support = (await this.#deps.release.capabilities(options)).names
    if (support === 'per pin') return (await this.#nameOf('recursive', cid, options)) === NAME
    const { rpc, timeoutMs } = this.#deps
    if ((await pinLsCid(rpc, cid, -1, timeoutMs, options.signal)) !== IpfsPinStatus.recursive) return false
    return support === 'never' || !(await this.#others('recursive', options)).has(cid)
  }

  async #nameOf(kind: Kind, cid: CidText, { signal }: AbortOptions): Promise<string | undefined> {
    const { rpc, timeoutMs } = this.#deps
    const path = `pin/ls?stream=true&names=true&arg=${cid}&type=${kind}`
    using deadline = rpc.deadline(path, timeoutMs, signal)
    for await (const batch of rpc.objects(named, { path, deadline, kind: 'short', isExpectedError: isNotPinned }))
      for (const { Name } of batch) return Name ?? ''
    return undefined
  }

  /**
   * Returns the names of all pins except those with exactly the cluster's name. The result is cached, because
   * re-reading the list for each of thousands of unpins would take days. If reading the list took N seconds, the result
   * stays cached for N seconds.
   */
  async #others(kind: Kind, { signal }: AbortOptions): Promise<Names> {
    const { clock } = this.#deps
    let list = this.#lists.get(kind)
    if (list === undefined || list.until <= clock.monotonic()) {
      const work = new Stopwatch(clock)
      const reading = { names: this.#readOthers(kind), until: Number.POSITIVE_INFINITY }
      const end = (until: number) => {
        reading.until = until
        work[Symbol.dispose]()
      }
      reading.names.then(
        () => end(clock.monotonic() + work.read()),
        () => end(Number.NEGATIVE_INFINITY),
      )
      this.#lists.set(kind, reading)
      list = reading
    }
    return unlessAborted(list.names, signal)
  }

  async #readOthers(kind: Kind): Promise<Names> {
    return (await this.#list(kind, { maxOthers: OTHERS_MAX })) ?? new Map()
  }

  /**
   * Lists the pins that are not named `ipfs-cluster`, with their names, bypassing the cache. Returns undefined if there
   * are more than `maxOthers` such pins, or more than `max` pins in total.
   */
  async #list(
    kind: Kind,
    { max = Number.POSITIVE_INFINITY, maxOthers = max, signal }: { max?: number; maxOthers?: number } & AbortOptions,
  ): Promise<Names | undefined> {
    const { rpc, timeoutMs } = this.#deps
    const path = `pin/ls?stream=true&names=true&type=${kind}`
    using deadline = rpc.deadline(path, timeoutMs, signal)
    const names = new Map<CidText, string>()
    let count = 0
    for await (const batch of rpc.objects(named, { path, deadline, kind: 'short' })) {
      for (const { Cid, Name } of batch) if (Name !== NAME) names.set(Cid, Name ?? '')
      count += batch.length
      if (count > max || names.size > maxOthers) return undefined
      deadline.restart()
    }
    return names
  }
}
