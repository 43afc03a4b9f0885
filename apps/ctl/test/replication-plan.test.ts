import type { ReplicationPlan } from '@cluster/interface'
import { expect, it } from 'vitest'
import { planText } from '../src/format/replication.ts'

const planOf = (existing: ReplicationPlan['existing'], belowMinimum = 0): ReplicationPlan => ({
  current: { factors: { min: 1, max: 1 }, isSet: true, peers: [] },
  factors: { min: 2, max: 3 },
  existing,
  belowMinimum,
})

it.each([true, false])(
  'names the command for the pins that stay below the minimum (existing: %s)',
  (includesExisting) => {
    const text = (below: number) => planText(planOf({ from: [], pins: 0, others: 9 }, below), { includesExisting })
    expect(text(9).split('\n').at(-1)).toBe(
      'Warning: 9 pins will stay below the new minimum, and may not have 2 copies. To raise all such pins: ipfs-cluster-ctl replication set 2-3 --raise',
    )
    expect(text(0)).not.toContain('Warning')
  },
)

it('calls a size that nobody has measured unknown', () => {
  const text = planText(planOf({ from: [], pins: 6, others: 0 }), { includesExisting: true })
  expect(text).toContain('Their replicas: size unknown')
  expect(text).toContain('Free now: unknown')
})
