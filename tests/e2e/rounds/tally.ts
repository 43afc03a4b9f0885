/** Aggregated results of several rounds. */
export interface Tally {
  /** How many pins were acknowledged. */
  readonly acknowledged: number
  /** How many acknowledged pins are missing on a member at the end. */
  readonly lost: number
  /** How many clusters have members with different pinsets at the end. */
  readonly unequal: number
  /** The maximum number of leaders in one term. */
  readonly leadersPerTerm: number
  readonly elections: number
  /** The longest time until a started peer was READY. */
  readonly slowestMs: number
  /** How often the supervisor has restarted a peer. */
  readonly restarts: number
}

export const NOTHING: Tally = {
  acknowledged: 0,
  lost: 0,
  unequal: 0,
  leadersPerTerm: 0,
  elections: 0,
  slowestMs: 0,
  restarts: 0,
}

export const addTally = (one: Tally, other: Tally): Tally => ({
  acknowledged: one.acknowledged + other.acknowledged,
  lost: one.lost + other.lost,
  unequal: one.unequal + other.unequal,
  leadersPerTerm: Math.max(one.leadersPerTerm, other.leadersPerTerm),
  elections: one.elections + other.elections,
  slowestMs: Math.max(one.slowestMs, other.slowestMs),
  restarts: one.restarts + other.restarts,
})

export const isSound = ({ acknowledged, lost, unequal, leadersPerTerm }: Tally): boolean =>
  acknowledged > 0 && lost === 0 && unequal === 0 && leadersPerTerm === 1

export function tallyText(tally: Tally): string {
  const { acknowledged, lost, unequal, leadersPerTerm, elections, slowestMs, restarts } = tally
  return [
    `${acknowledged} pins acknowledged`,
    `${lost} lost`,
    `${unequal === 0 ? 'all peers equal' : `${unequal} clusters with unequal peers`}`,
    `${leadersPerTerm} leader${leadersPerTerm === 1 ? '' : 's'} per term`,
    `${elections} elections`,
    `slowest start ${(slowestMs / 1000).toFixed(1)} s`,
    `${restarts} supervisor restarts`,
  ].join(', ')
}
