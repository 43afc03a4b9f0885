import type { ConditionName } from '@cluster/health'
import { nanosOf } from '@cluster/interface'
import { fakeReadyStatus } from '@cluster/testkit'
import { expect, test } from 'vitest'
import { conditionsOf } from '../src/conditions.ts'

const STARTED_AT = 1_000_000
const USUAL = { oldestMs: STARTED_AT, unknown: [] as ConditionName[] }

test.each<[ConditionName, Partial<typeof USUAL>, boolean]>([
  ['ClusterPinsFail', { oldestMs: STARTED_AT - 1_000 }, true],
  ['ClusterPinsFail', {}, false],
  ['ClusterPinsScarce', { unknown: ['ClusterPinsScarce'] }, true],
])('after a restart, %s with %j is kept: %s', async (name, changes, isKept) => {
  const { oldestMs, unknown } = { ...USUAL, ...changes }
  const cluster = {
    conditions: async () => ({ present: [], unknown }),
    peerStatus: () => fakeReadyStatus,
    work: async () => ({ queued: 0, pinning: 0, unpinning: 0, failed: 0, oldest: nanosOf(oldestMs) }),
  }
  const { isUnknown } = await conditionsOf({ cluster, startedAt: STARTED_AT }, {})
  expect(isUnknown({ name, peer: 'b', severity: 'warning', summary: '', runbook: '', isShared: true })).toBe(isKept)
})
