import type { Condition, PeerHealthFacts } from '@cluster/interface'
import { type HealthFacts, nameIn } from './facts.ts'

/** One case of a condition. Its `fix` replaces the general one. */
export type Occurrence = Pick<Condition, 'summary'> & Partial<Pick<Condition, 'peer' | 'instance' | 'fix'>>

/** A row of the table of conditions. */
export interface ConditionRule {
  readonly severity: Condition['severity']
  /** Who notifies: the peer that has the condition, or any peer of the cluster. */
  readonly scope: 'peer' | 'cluster'
  /** How long the condition is normal. Webhooks and Prometheus wait for this long; `health` reports it at once. */
  readonly delayMinutes?: number
  readonly meaning: string
  readonly fix: string
  /** The released name under which `health alerts` lists the condition. */
  readonly alert?: string
  /** Returns undefined if the facts do not tell. `now` is in Unix milliseconds. */
  test(facts: HealthFacts, now: number): readonly Occurrence[] | undefined
}

/** A text is the summary of the only occurrence. */
type PeerResult = readonly Occurrence[] | string | false | undefined

/** Tests each peer that has responded. The condition is unknown if `test` returns undefined for all of them. */
export const onEachPeer = (
  test: (peer: PeerHealthFacts & { readonly name: string }, now: number) => PeerResult,
): Pick<ConditionRule, 'scope' | 'test'> => ({
  scope: 'peer',
  test({ peers }, now) {
    const results = peers.map((facts) => {
      const { peer, peername, error } = facts
      const result = error === '' ? test({ ...facts, name: peername || peer }, now) : undefined
      if (result === undefined) return undefined
      return (typeof result === 'string' ? [{ summary: result }] : result || []).map((each) => ({ ...each, peer }))
    })
    return results.some(Boolean) ? results.flatMap((each) => each ?? []) : undefined
  },
})

/**
 * A condition that a component detects by itself, and raises as an alert whose value has the cause and the fix. Several
 * peers may raise the same one. `summary` is a function if the condition concerns one peer.
 */
export const onAlert = (
  alert: string,
  summary: string | ((name: string) => string),
): Pick<ConditionRule, 'alert' | 'test'> => ({
  alert,
  test(facts) {
    const raised = facts.peers.flatMap(({ alerts = [] }) => alerts).filter(({ name }) => name === alert)
    if (typeof summary === 'string') return raised.slice(0, 1).map(({ value }) => ({ summary, fix: value }))
    const byPeer = new Map(raised.map(({ peer, value }) => [peer, value]))
    return [...byPeer].map(([peer, fix]) => ({ summary: summary(nameIn(facts, peer)), peer, fix }))
  },
})
