import type { PinRequest } from '@cluster/interface'
import {
  backupLineOf,
  CONDITIONS,
  conditionsIn,
  type HealthVerdict,
  healthVerdictOf,
  isIssue,
  stoppedBackupOf,
  withReplicaCount,
} from '@cluster/interface/health'
import { RestError } from '@cluster/rest-api/client'
import { EXIT, SilentExit } from '../../client-error.ts'
import { escapeStrings } from '../../format/escape.ts'
import { humanBytes } from '../../format/human.ts'
import { allRequests } from '../../request-pages.ts'
import { requireRoute } from '../../unknown-route.ts'
import { BaseCommand, type Session } from '../base-command.ts'

const CODES = { healthy: EXIT.ok, unknown: EXIT.warning, warning: EXIT.warning, critical: EXIT.critical } as const

export class Health extends BaseCommand {
  static override summary = 'Say whether the cluster is healthy'
  static override description = `
This command prints what is wrong with the cluster, and a fix for each issue.

The exit code is 0 if the cluster is healthy, 4 if there are only warnings, and
5 if an issue is critical: the cluster accepts no writes, a pin has no replica,
repairs are on hold, pinsets have diverged, or a peer cannot write to its disk.
Exit codes 1 and 2 mean that the check itself failed.

With an account's token, it only checks that the account's backups are running.`
  static override strict = true

  async run(): Promise<void> {
    const { flags } = await this.parse(Health)
    const session = await this.session(flags)
    const { client } = session
    // Go peers have no overview.
    const overview = await requireRoute('gives no verdict', client.overview()).catch(async (err: unknown) => {
      const isRefused = err instanceof RestError && err.status === 403
      if (!isRefused || (await session.caller())?.isAdministrator !== false) throw err
    })
    const now = this.now()
    if (overview === undefined) return finish(session, await ofAccount(session, now))
    const replicas = await client.replicaHealth().catch((err: unknown) => {
      // The count can fail because of an issue, such as a lost quorum. Without one, nothing has been observed.
      if (healthVerdictOf(overview, now).issues.length === 0) throw err
    })
    const verdict = healthVerdictOf(replicas ? withReplicaCount(overview, replicas, now) : overview, now)
    const notes = conditionsIn(overview, now).filter((condition) => !isIssue(condition))
    for (const { summary, fix } of escapeStrings(notes)) process.stderr.write(`note: ${summary}. ${fix}\n`)
    finish(session, verdict, overview.usableBytes)
  }
}

function finish({ out }: Session, verdict: HealthVerdict, usableBytes?: bigint): void {
  if (out.isJson) out.json(verdictJson(verdict, usableBytes))
  else out.line(verdictText(escapeStrings(verdict), usableBytes))
  const code = CODES[verdict.status]
  if (code !== EXIT.ok) throw new SilentExit(code)
}

async function ofAccount({ client }: Session, now: number): Promise<HealthVerdict> {
  const versions: PinRequest[] = []
  for await (const request of allRequests(client, {})) if (request.keep !== undefined) versions.push(request)
  const name = 'ClusterSaveOverdue'
  const issues = [...Map.groupBy(versions, (version) => version.name).values()]
    .flatMap((ofName) => stoppedBackupOf(ofName, now) ?? [])
    .map((stopped) => ({ name, severity: 'warning' as const, fix: CONDITIONS[name].fix, ...backupLineOf(stopped) }))
  if (issues.length > 0)
    return { status: 'warning', summary: 'Backups of this account have stopped', detail: '', issues }
  const detail = 'Only those with "save --every" are checked, and only an administrator can check the cluster.'
  return { status: 'healthy', summary: 'No backup of this account has stopped', detail, issues }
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
