import type { Condition } from '@cluster/interface'
import { CONDITIONS, type ConditionName } from './conditions.ts'
import type { HealthFacts } from './facts.ts'

export interface Evaluation {
  /** In the order of the table. */
  readonly present: readonly (Condition & { readonly name: ConditionName })[]
  /** The conditions that the facts neither show nor rule out. */
  readonly unknown: readonly ConditionName[]
}

export const CONDITION_NAMES = Object.keys(CONDITIONS) as readonly ConditionName[]

/** Tests the given conditions, or all. `now` is in Unix milliseconds. */
export function evaluate(facts: HealthFacts, now: number, names = CONDITION_NAMES): Evaluation {
  const results = names.map((name) => ({ name, found: CONDITIONS[name].test(facts, now) }))
  return {
    present: results.flatMap(({ name, found = [] }) => {
      const { severity, fix } = CONDITIONS[name]
      return found.map((occurrence) => ({ name, severity, fix, ...occurrence }))
    }),
    unknown: results.filter(({ found }) => found === undefined).map(({ name }) => name),
  }
}
