import { readFileSync } from 'node:fs'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CONDITION_NAMES, CONDITIONS } from '@cluster/health'
import { expect, it, onTestFinished } from 'vitest'
import { NEEDS_PROMETHEUS, promtool, RULES_FILE } from '../src/prometheus.ts'

/**
 * Series in promtool's notation, with one sample every five minutes. `name@a` is `ipfscluster_name` on the instance `a`,
 * and may be followed by labels. A number is a constant.
 */
type Series = Readonly<Record<string, string | number>>
/** A situation, and exactly the alerts that fire at its end. */
type Case = readonly [what: string, series: Series, firing: readonly string[], endsAt?: string]

/** A series that ends after ten minutes. */
const ENDS = '1x2 stale'
const peer = (id: string): Series => ({ [`up@${id}`]: 1, [`peer_info@${id} peer_id="${id}"`]: 1 })
const dead = (id: string): Series => ({ [`up@${id}`]: '1x2 0x600', [`peer_info@${id} peer_id="${id}"`]: ENDS })
const misses = (id: string, other: string): Series => ({ [`member_unreachable@${id} peer_id="${other}"`]: 1 })
const THREE = { ...peer('a'), ...peer('b'), ...peer('c') }
const MAINTENANCE = { 'member_maintenance@a peer_id="c"': 1 }
const condition = (name: string, id: string, values: string | number): Series => ({
  [`condition@${id} name="Cluster${name}"`]: values,
})
/** Prometheus detects these two from its scrapes. */
const FROM_GAUGE = CONDITION_NAMES.filter((name) => name !== 'ClusterPeerDown' && name !== 'ClusterPeerNotReady')
const disk = (free: string | number): Series => ({ 'ipfs_free_bytes@a': free, 'ipfs_capacity_bytes@a': 1000 })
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
  ...FROM_GAUGE.flatMap((full): readonly Case[] => {
    const name = full.replace('Cluster', '')
    const onTwo = { ...condition(name, 'a', 1), ...condition(name, 'b', 1) }
    return [
      [`two peers see ${name}`, onTwo, CONDITIONS[full].scope === 'peer' ? [name, name] : [name]],
      [`${name} has ended`, condition(name, 'a', '1x20 0x5'), []],
    ]
  }),
  ['only one peer has no leader', { ...condition('WithoutLeader', 'a', 1), ...condition('WithoutLeader', 'b', 0) }, []],
  ['the only peer of a pin reboots', condition('PinsUnavailable', 'a', '0x22 1 1'), []],
  [
    'a pin fails at each retry',
    { ...condition('PinsFail', 'a', 1), 'pins_pin_error@a': '1 0 '.repeat(13).trim() },
    ['PinsFail'],
  ],
  ['a pin fails on a Go peer', { 'pins_pin_error@a': 1 }, ['PinsFail']],
  ['the disk fills', disk('450-1x30'), ['DiskFull']],
  ['an empty disk gets an import', disk('1000-1x30'), []],
  ['the informer reports the repository size', { ...disk(400), 'informer_disk@a': -600 }, []],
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
