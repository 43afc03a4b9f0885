import type { ReplicationPlan } from '@cluster/interface'
import { expect, it } from 'vitest'
import { planText } from '../src/format/replication.ts'

const planOf = (existing: ReplicationPlan['existing']): ReplicationPlan => ({
  current: { factors: { min: 1, max: 1 }, isSet: true, peers: [] },
  factors: { min: 2, max: 3 },
  existing,
})

it('calls a size that nobody has measured unknown', () => {
  const text = planText(planOf({ pins: 6, others: 0 }), true)
  expect(text).toContain('Their replicas: size unknown')
  expect(text).toContain('Free now: unknown')
})
