import { readFileSync } from 'node:fs'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { pageText } from '../src/pages.ts'
import { NEEDS_PROMETHEUS, promtool, RULES_FILE } from '../src/prometheus.ts'

/**
 * Series in promtool's notation, with one sample every five minutes. `name@a` is `ipfscluster_name` on the instance `a`,
 * and may be followed by labels. A number is a constant.
 */
type Series = Readonly<Record<string, string | number>>
/** A situation, and exactly the alerts that fire at its end. */
type Case = readonly [what: string, series: Series, firing: readonly string[], endsAt?: string]

const DAY = 86_400
/** A series that ends after ten minutes. */
const ENDS = '1x2 stale'
const peer = (id: string): Series => ({ [`up@${id}`]: 1, [`peer_info@${id} peer_id="${id}"`]: 1 })
const dead = (id: string): Series => ({ [`up@${id}`]: '1x2 0x600', [`peer_info@${id} peer_id="${id}"`]: ENDS })
const misses = (id: string, other: string): Series => ({ [`member_unreachable@${id} peer_id="${other}"`]: 1 })
const THREE = { ...peer('a'), ...peer('b'), ...peer('c') }
const MAINTENANCE = { 'member_maintenance@a peer_id="c"': 1 }
const FRAGILE = { 'raft_failure_tolerance@a': 0, 'raft_has_leader@a': 1, 'raft_peers@a': 3 }
const disk = (free: string | number): Series => ({ 'ipfs_free_bytes@a': free, 'ipfs_capacity_bytes@a': 1000 })
const backup = (last: string | number): Series => ({
  'backup_last_success_timestamp_seconds@a': last,
  'backup_interval_seconds@a': 1800,
})
const quota = (bytes: number, pins: number): Series => ({
  'account_used_bytes@a account="x"': bytes,
  'account_quota_bytes@a account="x"': 100,
  'account_pins@a account="x"': pins,
  'account_quota_pins@a account="x"': 100,
})

const CASES: readonly Case[] = [
  ['all peers are up', THREE, []],
  ['a target that is no peer is down', { 'up@x': 0 }, []],
  ['a peer has been dead for two days', { ...peer('a'), ...dead('c'), ...misses('a', 'c') }, ['PeerDown'], '2d'],
  ['a Go peer dies', { ...peer('a'), 'up@c': '1x2 0x30', 'pins@c': ENDS }, ['PeerDown']],
  ['a peer is in maintenance for two days', { ...peer('a'), ...dead('c'), ...MAINTENANCE }, [], '2d'],
  ['another peer dies during maintenance', { ...peer('a'), ...dead('b'), ...MAINTENANCE }, ['PeerDown']],
  ['all peers die', { ...dead('a'), ...dead('b') }, ['Down', 'PeerDown', 'PeerDown']],
  ['all targets vanish', { 'up@a': ENDS, 'peer_info@a peer_id="a"': ENDS }, ['Down'], '2d'],
  ['no peer was ever scraped', { 'up@a job="ipfs-cluster"': 0 }, ['Down', 'PeerDown']],
  [
    'a peer is isolated',
    { ...THREE, ...misses('a', 'c'), ...misses('b', 'c'), ...misses('c', 'a'), ...misses('c', 'b') },
    ['PeerUnreachable'],
  ],
  ['a member that is no target is down', { ...peer('a'), ...misses('a', 'c') }, ['PeerUnreachable']],
  ['a peer never becomes ready', { 'peer_ready@a': 0 }, ['PeerNotReady']],
  ['a peer restarts', { 'peer_ready@a': '1x21 0x2' }, []],
  ['no peer has a leader', { 'raft_has_leader@a': 0, 'raft_has_leader@b': 0 }, ['WithoutLeader']],
  ['an earlier release has no leader', { 'raft_role@a role="leader"': 0 }, ['WithoutLeader']],
  ['the leader is no target', { 'raft_has_leader@a': 1, 'raft_role@a role="leader"': 0 }, []],
  ['a voter is down', FRAGILE, ['NoFailureTolerated']],
  ['a failure is tolerated', { ...FRAGILE, 'raft_failure_tolerance@a': 1 }, []],
  ['there is one peer', { ...FRAGILE, 'raft_peers@a': 1 }, []],
  ['a voter is in maintenance', { ...FRAGILE, ...MAINTENANCE }, []],
  [
    'a voter is in maintenance and another is down',
    { ...FRAGILE, ...MAINTENANCE, ...misses('a', 'b') },
    ['NoFailureTolerated'],
  ],
  ['a peer is far behind', { 'raft_commit_index@a': 20_000, 'raft_applied_index@a': 1 }, ['PeerBehind']],
  ['a peer is a little behind', { 'raft_commit_index@a': 20_000, 'raft_applied_index@a': 19_000 }, []],
  ['a peer is out of service', { 'pinset_diverged@a': 1, 'pinset_differing_peers@a': 0 }, ['PinsetDiverged']],
  ['pinsets differ', { 'pinset_diverged@a': 0, 'pinset_differing_peers@a': 1 }, ['PinsetDiverged']],
  ['pinsets agree', { 'pinset_diverged@a': 0, 'pinset_differing_peers@a': 0 }, []],
  ['a crdt peer is never synced', { 'crdt_synced@a': 0 }, ['PeerNotSynced']],
  ['a crdt peer is busy', { 'crdt_synced@a': '0 0 0 1 '.repeat(7).trim() }, []],
  [
    'IPFS goes down',
    { 'ipfs_up@a': '1x2 0x30', ...disk('400x2 stale'), 'informer_disk@a': '400x2 0x30' },
    ['IpfsDown'],
  ],
  ['IPFS is down for maintenance', { ...THREE, 'ipfs_up@c': 0, ...MAINTENANCE }, []],
  ['pins are unavailable', { 'pins_unavailable@a': 2, 'pins_unavailable@b': 2 }, ['PinsUnavailable']],
  ['pins are under-replicated', { 'pins_under_replicated@a': 2, 'pins_under_replicated@b': 2 }, ['PinsScarce']],
  ['a pin is new', { 'pins_unavailable@a': '0x22 1 1', 'pins_under_replicated@a': '0x22 1 1' }, []],
  ['a pin fails at each retry', { 'pins_failing@a': 1, 'pins_pin_error@a': '1 0 '.repeat(13).trim() }, ['PinsFail']],
  ['a pin fails on a Go peer', { 'pins_pin_error@a': 1 }, ['PinsFail']],
  ['a retry succeeds', { 'pins_failing@a': '1x20 0x5' }, []],
  ['a pin is stuck', { 'pins_oldest_wait_seconds@a': `${DAY}+300x30` }, ['PinsWait']],
  ['an old pin is reallocated', { 'pins_oldest_wait_seconds@a': `0x20 ${DAY}+300x5` }, []],
  ['the disk fills', disk('450-1x30'), ['DiskFull']],
  ['an empty disk gets an import', disk('1000-1x30'), []],
  ['the informer reports the repository size', { ...disk(400), 'informer_disk@a': -600 }, []],
  ['the disk is nearly full', disk(50), ['DiskSpaceLow']],
  ['the state disk is full', { 'state_free_bytes@a': 1, 'state_reserve_bytes@a': 2 }, ['StateDiskFull']],
  ['a block is corrupt', { 'blocks_corrupt_total@a': '0x10 1x20' }, ['BlocksCorrupt']],
  ['a block was corrupt two days ago', { 'blocks_corrupt_total@a': '0x10 1x600' }, [], '2d'],
  ['the scrub is too slow', { 'scrub_behind@a': 1 }, ['ScrubBehind']],
  ['the scrub is on time', { 'scrub_behind@a': 0 }, []],
  ['a link is broken', { 'partial_partition@a': 1, 'partial_partition@b': 1 }, ['PartialPartition']],
  ['repairs are held', { 'repairs_held@a': 1, 'moves_paused@a': 0 }, ['RepairsHeld']],
  ['moves are paused', { 'repairs_held@a': 0, 'moves_paused@a': 1 }, ['MovesPaused']],
  ['a disk is read-only', { 'ipfs_read_only@a': 1, 'ipfs_read_only@b': 0 }, ['IpfsReadOnly']],
  ['backups fail', { 'backup_failing@a': 1 }, ['BackupFailing']],
  ['a backup succeeds at its retry', { 'backup_failing@a': '0x20 1 1 0x3' }, []],
  ['backups have stopped', backup(600), ['BackupTooOld']],
  ['no backup has ever succeeded', backup(0), ['BackupTooOld']],
  ['backups are on time', backup('0x5 1800x5 3600x5 5400x6'), []],
  ['a certificate expires in a week', { 'certificate_expiry_timestamp_seconds@a': 7 * DAY }, ['CertificateExpiring']],
  ['a certificate expires in a month', { 'certificate_expiry_timestamp_seconds@a': 30 * DAY }, []],
  ['an account is near its byte quota', quota(95, 1), ['AccountNearQuota']],
  ['an account is near its pin quota', quota(1, 95), ['AccountNearQuota']],
  ['an account is within its quotas', quota(50, 50), []],
]

const inputOf = ([cluster, series]: Case) =>
  Object.entries(series).map(([key, values]) => {
    const [name, instance, more = ''] = key.split(/[@ ]/)
    const labels = `cluster="${cluster}",instance="${instance}",${more.startsWith('job=') ? '' : 'job="pins",'}${more}`
    return {
      series: `${name === 'up' ? '' : 'ipfscluster_'}${name}{${labels}}`,
      values: typeof values === 'number' ? `${values}+0x600` : values.replace(/(^| )(\d+)x/g, '$1$2+0x'),
    }
  })

/** The cases are clusters in one Prometheus, with the same instances and peer IDs. None may affect another's alerts. */
const testOf = ([endsAt, cases]: readonly [string, readonly Case[]]) => ({
  interval: '5m',
  input_series: cases.flatMap(inputOf),
  promql_expr_test: cases.map(([cluster, , firing]) => ({
    expr: `count by (alertname) (ALERTS{alertstate="firing", cluster="${cluster}"})`,
    eval_time: endsAt,
    exp_samples: [...new Set(firing)].map((alert) => ({
      labels: `{alertname="Cluster${alert}"}`,
      value: firing.filter((other) => other === alert).length,
    })),
  })),
})

const RULES = readFileSync(RULES_FILE, 'utf8').split('- alert: ').slice(1)
const nameOf = (rule: string) => rule.slice(0, rule.indexOf('\n'))

it('each alert fires when it should, and only then', NEEDS_PROMETHEUS, async () => {
  const covered = new Set(CASES.flatMap(([, , firing]) => firing.map((alert) => `Cluster${alert}`)))
  expect(covered).toEqual(new Set(RULES.map(nameOf)))
  const folder = await mkdtemp(join(tmpdir(), 'alert-rules-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const tests = [...Map.groupBy(CASES, ([, , , endsAt = '2h']) => endsAt)].map(testOf)
  const file = join(folder, 'tests.yaml')
  await writeFile(file, JSON.stringify({ rule_files: [RULES_FILE], evaluation_interval: '5m', tests }))
  const { status, output } = promtool(['test', 'rules', file])
  expect(status, output).toBe(0)
})

it('each alert links to its section of the runbook, which states its severity and delay', async () => {
  const sections = (await pageText('runbook')).split('\n## ').slice(1)
  expect(sections.map(nameOf)).toEqual(RULES.map(nameOf))
  for (const [i, rule] of RULES.entries()) {
    expect(rule).toContain(`runbook_url: docs/operations/runbook.md#${nameOf(rule).toLowerCase()}\n`)
    const [, delay, severity] = /for: (\w+)\s+labels: { severity: (\w+)/.exec(rule) ?? []
    expect(sections[i]).toContain(`${severity}, after ${delay}.`)
  }
})
