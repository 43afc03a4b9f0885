/** Finds the claims that follow the default replication. A claim does not record that, so its factors have to tell. */

import { type AbortOptions, type Factors, type Pin, PUBLIC_BACKUPS, rulesOf } from '@cluster/interface'
import { type Administrator, isPast, type OwnedClaims, type Step } from '@cluster/peer-kit'
import { PlainPins } from '../bulk/plain-pins.ts'
import type { BulkDeps } from '../deps.ts'
import { areSame, type FormerDefault, factorsOf } from './setting.ts'

export interface Change {
  readonly from: readonly FormerDefault[]
  readonly to: Factors
  /** Whether it also selects each claim with a lower minimum. */
  readonly raises: boolean
}

export interface Followers {
  readonly steps: readonly Step[]
  /** The number of claims that keep other factors. */
  readonly others: number
  /** The number of claims with a lower minimum than the new one, before and after the steps. */
  readonly below: { readonly before: number; readonly after: number }
}

const replicasOf = (factor: number): number => (factor < 0 ? Number.POSITIVE_INFINITY : factor)

/** Yields the edits of the claims that follow the default. */
export async function* followers(
  deps: BulkDeps,
  administrator: Administrator,
  { from, to, raises }: Change,
  options: AbortOptions,
): AsyncGenerator<Followers> {
  async function* allClaims(): AsyncGenerator<OwnedClaims> {
    for await (const claims of new PlainPins(deps).list({ filter: {} }, options))
      yield { claims, defaultOf: (factors) => factors }
    yield* administrator.allRequests(options)
  }
  const isContent = (pin: Pin) =>
    rulesOf(pin).matchesFilters && pin.cid !== PUBLIC_BACKUPS.cid && !isPast(pin.expireAt, deps.clock)
  for await (const { claims, defaultOf } of allClaims()) {
    const wanted = defaultOf(to)
    const formers = from.map((former) => ({ ...former, own: defaultOf(former.factors) }))
    const formerOf = (pin: Pin) =>
      formers.find(
        ({ own, until }) => areSame(factorsOf(pin), own) && (until === undefined || (pin.timestamp ?? 0n) <= until),
      )
    const isBelow = (pin: Pin) => replicasOf(pin.replicationFactorMin) < replicasOf(wanted.min)
    const differing = claims.filter((pin) => isContent(pin) && !areSame(factorsOf(pin), wanted))
    const selected = differing.filter((pin) => formerOf(pin) !== undefined || (raises && isBelow(pin)))
    const steps = selected.map((pin): Step => {
      // Raising a pin must not take a replica from it.
      const keepsMax = formerOf(pin) === undefined && pin.replicationFactorMax > replicasOf(wanted.max)
      const replicationFactorMax = keepsMax ? pin.replicationFactorMax : wanted.max
      return { change: 'change', pin, what: '', edit: { replicationFactorMin: wanted.min, replicationFactorMax } }
    })
    const before = differing.filter(isBelow).length
    yield {
      steps,
      others: differing.length - steps.length,
      below: { before, after: before - selected.filter(isBelow).length },
    }
  }
}
