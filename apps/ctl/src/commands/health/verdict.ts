import type { Verdict } from '@cluster/dashboard/health'
import { EXIT, SilentExit } from '../../client-error.ts'
import { escapeStrings } from '../../format/escape.ts'
import { humanBytes } from '../../format/human.ts'
import { requireRoute } from '../../unknown-route.ts'
import { BaseCommand } from '../base-command.ts'

const LEVELS = {
  ok: { status: 'healthy', code: EXIT.ok },
  unknown: { status: 'unknown', code: EXIT.warning },
  warn: { status: 'warning', code: EXIT.warning },
  bad: { status: 'critical', code: EXIT.critical },
} as const

export class Health extends BaseCommand {
  static override summary = 'Say whether the cluster is healthy'
  static override description = `
This command prints the dashboard's verdict, and a fix for each issue.

The exit code is 0 if the cluster is healthy, 4 if there are only warnings, and
5 if an issue is critical: the cluster accepts no writes, a pin has no replica,
repairs are on hold, or pinsets have diverged. Exit codes 1 and 2 mean that the
check itself failed.`
  static override strict = true

  async run(): Promise<void> {
    const { flags } = await this.parse(Health)
    const { client, out } = await this.session(flags)
    const { verdictOf } = await import('@cluster/dashboard/health')
    const overview = await requireRoute('gives no verdict', client.overview())
    // The overview has the peer's last periodic count, which is too old for a command that follows an `add`.
    const replicas = await client.replicaHealth().catch((err: unknown) => {
      // The count can fail because of an issue, such as a lost quorum. Without one, nothing has been observed.
      if (verdictOf(overview, this.now()).findings.length === 0) throw err
    })
    const verdict = verdictOf({ ...overview, ...(replicas && { replicas }) }, this.now())
    const { usableBytes } = overview
    if (out.isJson) out.json(verdictJson(verdict, usableBytes))
    else out.line(verdictText(escapeStrings(verdict), usableBytes))
    const { code } = LEVELS[verdict.level]
    if (code !== EXIT.ok) throw new SilentExit(code)
  }
}

const verdictText = ({ title, detail, findings }: Verdict, usableBytes: bigint | undefined): string =>
  [
    detail === '' ? `${title}:` : `${title}. ${detail}`,
    ...findings.map(({ level, title, fix }) => `  ${LEVELS[level].status.toUpperCase()}: ${title}\n    ${fix}`),
    ...(usableBytes === undefined ? [] : [`${humanBytes(usableBytes)} more fit at the default replication.`]),
  ].join('\n')

const verdictJson = ({ level, title, findings }: Verdict, usableBytes: bigint | undefined): string =>
  JSON.stringify({
    status: LEVELS[level].status,
    summary: title,
    issues: findings.map(({ level, title, fix }) => ({ status: LEVELS[level].status, summary: title, fix })),
    usable_bytes: usableBytes === undefined ? undefined : Number(usableBytes),
  })
