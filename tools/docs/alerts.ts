/** Generates the Prometheus rules and the runbook from the table of conditions. */

import { CONDITION_NAMES, CONDITIONS, type ConditionName, type ConditionRule } from '@cluster/interface/health'

interface Alert extends Pick<ConditionRule, 'meaning' | 'fix' | 'delayMinutes'> {
  readonly name: string
  readonly severity: ConditionRule['severity']
  readonly expr: string
  /** The label that says what the alert is about. */
  readonly about: string
}

const CLUSTER = 'cluster, namespace, service, job'
const TARGET = `${CLUSTER}, instance`
const UNLESS_MAINTENANCE = `unless on (${TARGET}) instance:ipfscluster:maintenance`
const gauge = (name: ConditionName): string => `ipfscluster_condition{name="${name}"}`

/** The conditions of which Prometheus sees more than one peer does. */
const OVERRIDES: Partial<Record<ConditionName, Partial<Alert>>> = {
  ClusterPeerDown: { expr: `instance:ipfscluster:up == 0 ${UNLESS_MAINTENANCE}`, about: 'instance' },
  // A peer that is still joining exports no conditions.
  ClusterPeerNotReady: { expr: `ipfscluster_peer_ready == 0 ${UNLESS_MAINTENANCE}` },
  // An isolated peer knows no leader, so all peers must agree.
  ClusterWithoutLeader: { expr: `min by (${CLUSTER}) (${gauge('ClusterWithoutLeader')}) == 1` },
  // A Go peer exports only pin_error.
  ClusterPinsFail: { expr: `(${gauge('ClusterPinsFail')} or on (${TARGET}) ipfscluster_pins_pin_error) > 0` },
}

/** The alerts that no peer can raise, and one that is no fault. */
const PROMETHEUS_ONLY: readonly Alert[] = [
  {
    name: 'ClusterDown',
    severity: 'critical',
    delayMinutes: 2,
    about: 'job',
    // The range keeps the alert firing when service discovery drops the targets, and `up` with them.
    expr: 'last_over_time(job:ipfscluster_up:sum[7d]) unless job:ipfscluster_up:sum > 0',
    meaning: 'Prometheus can scrape no peer.',
    fix: 'Start the peers that are down. If they are running, correct `prometheus_endpoint` or the firewall. If you have retired the cluster, silence the alert for seven days.',
  },
  {
    name: 'ClusterPeerUnreachable',
    severity: 'warning',
    about: 'peer_id',
    // An isolated peer reports all others, so half of the peers must agree.
    expr: `count by (${CLUSTER}, peer_id) (ipfscluster_member_unreachable)
  >= on (${CLUSTER}) group_left () count by (${CLUSTER}) (ipfscluster_peer_info) / 2
unless on (${CLUSTER}, peer_id) (instance:ipfscluster:info and on (${TARGET}) up == 0)`,
    meaning:
      'At least half of the peers do not hear from a member, although Prometheus has no failed scrape of it. With crdt, the alert ends after an hour.',
    fix: 'Run `ipfs-cluster-service doctor` on that peer. Start it, or open port 9096 between the machines.',
  },
  {
    name: 'ClusterConditionsMissing',
    severity: 'warning',
    about: 'instance',
    expr: `ipfscluster_pins_under_replicated unless on (${TARGET}) ipfscluster_condition`,
    meaning: 'A peer exports no conditions, so most of these rules do not cover it.',
    fix: 'Upgrade the peer, or use the rules of its release.',
  },
  {
    name: 'ClusterDiskFull',
    severity: 'warning',
    delayMinutes: 60,
    about: 'instance',
    // On a node that is mostly empty, one import would be mistaken for a trend.
    expr: 'predict_linear(ipfscluster_ipfs_free_bytes[3d], 14 * 86400) < 0 and ipfscluster_ipfs_free_bytes / ipfscluster_ipfs_capacity_bytes < 0.5',
    meaning: 'An IPFS node will be full within two weeks at its recent rate of growth.',
    fix: 'Run `ipfs-cluster-ctl ipfs gc`, enlarge the disk, or add a peer: see docs/operations/failures.md#rebalancing.',
  },
  {
    name: 'ClusterAccountNearQuota',
    severity: 'info',
    delayMinutes: 15,
    about: 'account',
    expr: `max by (${CLUSTER}, account) (ipfscluster_account_used_bytes / ipfscluster_account_quota_bytes) > 0.9
or max by (${CLUSTER}, account) (ipfscluster_account_pins / ipfscluster_account_quota_pins) > 0.9`,
    meaning: 'An account uses over 90% of its quota of bytes or pins.',
    fix: 'Raise the quota, or have the account remove pins: see docs/operations/accounts.md#quotas.',
  },
]

const OF_CONDITIONS = CONDITION_NAMES.map((name): Alert => {
  const rule = CONDITIONS[name]
  const usual =
    rule.scope === 'peer'
      ? { expr: `${gauge(name)} == 1`, about: 'instance' }
      : { expr: `max by (${CLUSTER}) (${gauge(name)}) == 1`, about: 'job' }
  return { name, ...rule, ...usual, ...OVERRIDES[name] }
})

const ruleOf = ({ name, expr, severity, delayMinutes, about, meaning, fix }: Alert): string => `      - alert: ${name}
        expr: |-
${expr.replace(/^/gm, ' '.repeat(10))}
        for: ${delayMinutes ?? (severity === 'critical' ? 1 : 5)}m
        labels: { severity: ${severity} }
        annotations:
          summary: ${JSON.stringify(`{{ $labels.${about} }}: ${meaning}`)}
          description: ${JSON.stringify(fix)}
          runbook_url: docs/operations/runbook.md#${name.toLowerCase()}
`

export const alertRules = (): string => `# Generated by \`pnpm run docs\`. Usage: docs/operations/monitoring.md#alerts
# Targets belong to one cluster if they agree in the labels cluster, namespace, service and job. Any of them may be missing.
groups:
  - name: ipfs-cluster
    rules:
      # The targets that are peers. A target that is down exports nothing, so the rule carries its last result forward.
      # Go peers lack ipfscluster_peer_info.
      - record: instance:ipfscluster:info
        expr: |-
          ipfscluster_peer_info
          or on (${TARGET}) ipfscluster_pins * 0 + 1
          or (last_over_time(instance:ipfscluster:info[1d]) and on (${TARGET}) up == 0)
      # A peer that has never been scraped can only be recognized by its job.
      - record: instance:ipfscluster:up
        expr: up{job="ipfs-cluster"} or (up and on (${TARGET}) instance:ipfscluster:info)
      - record: instance:ipfscluster:maintenance
        expr: instance:ipfscluster:info and on (${CLUSTER}, peer_id) ipfscluster_member_maintenance
      - record: job:ipfscluster_up:sum
        expr: sum by (${CLUSTER}) (instance:ipfscluster:up)

${[...OF_CONDITIONS, ...PROMETHEUS_ONLY].map(ruleOf).join('')}`

function sectionOf(alert: Alert): string {
  const { name, meaning, severity, delayMinutes, fix } = alert
  const notes = [
    severity,
    delayMinutes && `after ${delayMinutes}m`,
    PROMETHEUS_ONLY.includes(alert) && 'Prometheus only',
  ]
  const linked = fix.replace(/docs\/(\w+\/([\w-]+\.md)(#[\w-]+)?)/g, '[$2](../$1)')
  return `\n## ${name}\n\n${meaning} *Severity: ${notes.filter(Boolean).join(', ')}.*\n\n${linked}\n`
}

export const runbookPage = (): string => `# Runbook

<!-- Generated by \`pnpm run docs\` from packages/interface/src/health/conditions.ts. -->

\`ipfs-cluster-ctl health\`, \`doctor\` and the dashboard report these conditions at once, with their details. [Webhooks](webhooks.md) and
[Prometheus](monitoring.md#alerts) wait for the stated time. If a condition states no time, webhooks wait for \`webhook_alert_delay\`, and Prometheus for five minutes, or one if the
condition is critical. For other problems, see [troubleshooting](troubleshooting.md).
${[...OF_CONDITIONS, ...PROMETHEUS_ONLY].map(sectionOf).join('')}`
