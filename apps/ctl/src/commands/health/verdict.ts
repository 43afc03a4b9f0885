import { conditionsIn, type HealthVerdict, healthVerdictOf, isIssue, withReplicaCount } from '@cluster/interface/health'
import { EXIT, SilentExit } from '../../client-error.ts'
import { escapeStrings } from '../../format/escape.ts'
import { humanBytes } from '../../format/human.ts'
import { requireRoute } from '../../unknown-route.ts'
import { BaseCommand } from '../base-command.ts'

const CODES = { healthy: EXIT.ok, unknown: EXIT.warning, warning: EXIT.warning, critical: EXIT.critical } as const

export class Health extends BaseCommand {
  static override summary = 'Say whether the cluster is healthy'
  static override description = `
This command prints what is wrong with the cluster, and a fix for each issue.

The exit code is 0 if the cluster is healthy, 4 if there are only warnings, and
5 if an issue is critical: the cluster accepts no writes, a pin has no replica,
repairs are on hold, pinsets have diverged, or a peer cannot write to its disk.
Exit codes 1 and 2 mean that the check itself failed.`
  static override strict = true

  async run(): Promise<void> {
    const { flags } = await this.parse(Health)
    const { client, out } = await this.session(flags)
    // Go peers and release 0.0.0 have no overview.
    const overview = await requireRoute('gives no verdict', client.overview())
    const now = this.now()
    const replicas = await client.replicaHealth().catch((err: unknown) => {
      // The count can fail because of an issue, such as a lost quorum. Without one, nothing has been observed.
      if (healthVerdictOf(overview, now).issues.length === 0) throw err
    })
    const verdict = healthVerdictOf(replicas ? withReplicaCount(overview, replicas, now) : overview, now)
    const { usableBytes } = overview
    if (out.isJson) out.json(verdictJson(verdict, usableBytes))
    else out.line(verdictText(escapeStrings(verdict), usableBytes))
    const notes = conditionsIn(overview, now).filter((condition) => !isIssue(condition))
    for (const { summary, fix } of escapeStrings(notes)) process.stderr.write(`note: ${summary}. ${fix}\n`)
    const code = CODES[verdict.status]
    if (code !== EXIT.ok) throw new SilentExit(code)
  }
}

const verdictText = ({ summary, detail, issues }: HealthVerdict, usableBytes: bigint | undefined): string =>
  [
    detail === '' ? `${summary}:` : `${summary}. ${detail}`,
    ...issues.map(({ severity, summary, fix }) => `  ${severity.toUpperCase()}: ${summary}\n    ${fix}`),
    ...(usableBytes === undefined ? [] : [`${humanBytes(usableBytes)} more fit at the default replication.`]),
  ].join('\n')

const verdictJson = ({ status, summary, issues }: HealthVerdict, usableBytes: bigint | undefined): string =>
  JSON.stringify({
    status,
    summary,
    issues: issues.map(({ name, severity, summary, fix }) => ({ name, status: severity, summary, fix })),
    usable_bytes: usableBytes === undefined ? undefined : Number(usableBytes),
  })
