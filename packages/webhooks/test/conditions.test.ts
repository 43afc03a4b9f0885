import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { nanosOf, type PeerStatus } from '@cluster/interface'
import { alertOf } from '@cluster/runtime'
import { fakeReadyStatus, VirtualClock } from '@cluster/testkit'
import { expect, test } from 'vitest'
import { parse } from 'yaml'
import { conditionsOf, RULES } from '../src/conditions.ts'

const clock = new VirtualClock()
const DAY = 86_400_000
const read = (file: string) => readFileSync(join(import.meta.dirname, '../../../docs/operations', file), 'utf8')

const HEALTHY = {
  status: {} as Partial<PeerStatus>,
  down: [] as string[],
  silent: [] as string[],
  maintenance: [] as string[],
  members: 3,
  error: undefined as string | undefined,
  freeBytes: 10,
  isStateDiskLow: false,
  failed: 0,
  alerts: [] as string[],
  oldestMs: clock.now(),
  backup: { intervalMs: DAY, lastSuccessMs: clock.now() - DAY, error: undefined as string | undefined },
  expiresMs: clock.now() + 14 * DAY,
}
const quorum = { voters: [], down: [], failureTolerance: 0 }
const sync = { state: 'syncing', heads: 1, height: 1, missingNodes: 1 } as const

test.each<[Partial<typeof HEALTHY>, string]>([
  [{}, ''],
  [{ down: ['b'], status: { quorum } }, 'PeerDown NoFailureTolerated'],
  [{ down: ['b'], maintenance: ['b'], status: { quorum } }, ''],
  [{ members: 2, status: { quorum } }, ''],
  [{ status: { leader: undefined, ready: false, quorum } }, 'PeerNotReady WithoutLeader'],
  [{ status: { leader: undefined, sync } }, 'PeerNotSynced'],
  [{ status: { differsFrom: [] } }, 'PinsetDiverged'],
  [{ status: { replicas: { unavailable: 1, underReplicated: 1 } } }, 'PinsUnavailable PinsScarce'],
  [{ error: 'refused' }, 'IpfsDown'],
  [{ error: 'refused', maintenance: ['a'] }, ''],
  [{ alerts: ['corrupt_blocks', 'scrub_behind', 'ping'] }, 'BlocksCorrupt ScrubBehind'],
  [{ alerts: ['partial_partition', 'repairs_held'] }, 'PartialPartition RepairsHeld'],
  [{ alerts: ['moves_paused', 'ipfs_read_only'] }, 'MovesPaused IpfsReadOnly'],
  [{ freeBytes: 9 }, 'DiskSpaceLow'],
  [{ isStateDiskLow: true }, 'StateDiskFull'],
  [{ failed: 1, oldestMs: clock.now() - DAY }, 'PinsFail PinsWait'],
  [{ backup: { intervalMs: DAY, lastSuccessMs: clock.now() - 2 * DAY, error: 'full' } }, 'BackupFailing BackupTooOld'],
  [{ expiresMs: clock.now() + 13 * DAY }, 'CertificateExpiring'],
])('%j raises "%s"', async (changes, expected) => {
  const { present } = await conditionsWith(changes)
  expect(present.map(({ name }) => name.replace('Cluster', '')).join(' ')).toBe(expected)
  for (const { name, runbook } of present) expect(ruleOf(name)?.annotations.runbook_url).toBe(runbook)
})

test.each<[string, Partial<typeof HEALTHY>, boolean]>([
  ['ClusterPeerDown', { silent: ['b'] }, true],
  ['ClusterPeerDown', { silent: ['b'], maintenance: ['b'] }, false],
  ['ClusterPeerDown', { silent: ['c'] }, false],
  ['ClusterPinsFail', { oldestMs: clock.now() - 1_000 }, true],
  ['ClusterPinsFail', {}, false],
])('after a restart, %s with %j is kept: %s', async (name, changes, isKept) => {
  const { isUnknown } = await conditionsWith(changes)
  expect(isUnknown({ name, peer: 'b', severity: 'warning', summary: '', runbook: '', isShared: true })).toBe(isKept)
})

function conditionsWith(changes: Partial<typeof HEALTHY>) {
  const { status, down, silent, maintenance, members, error, freeBytes, failed, oldestMs, backup, expiresMs } = {
    ...HEALTHY,
    ...changes,
  }
  return conditionsOf({
    ...{ self: 'a', peername: 'a', clock, startedAt: clock.now(), memberCount: () => members },
    isSilent: (peer) => silent.includes(peer),
    cluster: {
      peerStatus: () => ({ ...fakeReadyStatus, ...status }),
      unreachablePeers: () => down,
      alerts: () => (changes.alerts ?? []).map((name) => alertOf({ name, peer: 'a', value: '' }, clock)),
      adminStates: () => maintenance.map((peer) => ({ peer, isDrained: false, maintenanceUntil: clock.now() + 1 })),
      work: async () => ({ queued: 0, pinning: 0, unpinning: 0, failed, oldest: nanosOf(oldestMs) }),
    },
    facts: {
      ipfs: async () => ({ error, storage: { freeBytes, totalBytes: 100 } }),
      stateDisk: async () => ({ free: 0, reserve: 0, isLow: changes.isStateDiskLow ?? false }),
      backup: async () => backup,
      certificates: () => [{ api: 'restapi', file: 'cert.pem', expiresMs }],
    },
  })
}

const rules: { alert?: string; labels: { severity: string }; annotations: { runbook_url: string } }[] = parse(
  read('monitoring/alerts.yaml'),
).groups[0].rules
const ruleOf = (name: string) => rules.find(({ alert }) => alert === name)

test('the severities are those of the Prometheus rules, and the reference says which rules are sent', () => {
  for (const [name, { severity }] of Object.entries(RULES)) expect(ruleOf(name)?.labels.severity, name).toBe(severity)
  for (const { alert } of rules)
    if (alert !== undefined) expect(read('../reference/webhooks.md')).toContain(`\`${alert}\``)
})
