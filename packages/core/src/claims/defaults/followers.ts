/** Finds the claims that follow the default replication. A claim does not record that, so its factors have to tell. */

import { type AbortOptions, type Factors, type Pin, PUBLIC_BACKUPS, rulesOf } from '@cluster/interface'
import { type Administrator, isPast, type OwnedClaims, type Step } from '@cluster/peer-kit'
import { PlainPins } from '../bulk/plain-pins.ts'
import type { BulkDeps } from '../deps.ts'
import { areSame, factorsOf } from './setting.ts'

export interface Change {
  /** Undefined if no other default is known. */
  readonly from: Factors | undefined
  readonly to: Factors
  /** When `from` ceased to be the default, if it has. A later claim with those factors has asked for them. */
  readonly until?: Pin['timestamp']
}

/** Yields the edits of the claims that follow the default, and the number of those that keep other factors. */
export async function* followers(
  deps: BulkDeps,
  administrator: Administrator,
  { from, to, until }: Change,
  options: AbortOptions,
): AsyncGenerator<{ readonly steps: readonly Step[]; readonly others: number }> {
  async function* allClaims(): AsyncGenerator<OwnedClaims> {
    for await (const claims of new PlainPins(deps).list({ filter: {} }, options))
      yield { claims, defaultOf: (factors) => factors }
    yield* administrator.allRequests(options)
  }
  const isContent = (pin: Pin) =>
    rulesOf(pin).matchesFilters && pin.cid !== PUBLIC_BACKUPS.cid && !isPast(pin.expireAt, deps.clock)
  for await (const { claims, defaultOf } of allClaims()) {
    const [former, wanted] = [from && defaultOf(from), defaultOf(to)]
    const follows = (pin: Pin) =>
      former !== undefined && areSame(factorsOf(pin), former) && (until === undefined || (pin.timestamp ?? 0n) <= until)
    const differing = claims.filter((pin) => isContent(pin) && !areSame(factorsOf(pin), wanted))
    const edit = { replicationFactorMin: wanted.min, replicationFactorMax: wanted.max }
    const steps = differing.filter(follows).map((pin): Step => ({ change: 'change', pin, what: '', edit }))
    yield { steps, others: differing.length - steps.length }
  }
}
