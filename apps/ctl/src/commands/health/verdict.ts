import {
  backupLineOf,
  CONDITIONS,
  conditionsIn,
  failureToleranceOf,
  type HealthVerdict,
  healthVerdictOf,
  isIssue,
  stoppedBackupOf,
  withReplicaCount,
} from '@cluster/health'
import type { ClusterOverview, PinRequest } from '@cluster/interface'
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
It also says how many peers may fail before content is unavailable, how many
before writes stop, what one more would take, and how much new content fits.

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
    const current = replicas ? withReplicaCount(overview, replicas, now) : overview
    const notes = conditionsIn(overview, now).filter((condition) => !isIssue(condition))
    for (const { summary, fix } of escapeStrings(notes)) process.stderr.write(`note: ${summary}. ${fix}\n`)
    finish(session, healthVerdictOf(current, now), current)
  }
}

function finish({ out }: Session, verdict: HealthVerdict, overview?: ClusterOverview): void {
  if (out.isJson) out.json(verdictJson(verdict, overview))
  else out.line([...verdictLines(escapeStrings(verdict)), ...(overview ? marginLines(overview) : [])].join('\n'))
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

const verdictLines = ({ summary, detail, issues }: HealthVerdict): readonly string[] => [
  detail === '' ? `${summary}:` : `${summary}. ${detail}`,
  ...issues.map(({ severity, summary, fix }) => `  ${severity.toUpperCase()}: ${summary}\n    ${fix}`),
]

/** What the cluster survives, and what still fits. */
function marginLines(overview: ClusterOverview): readonly string[] {
  const { usableBytes, largestPinBytes } = overview
  const lines = escapeStrings(failureToleranceOf(overview)?.lines ?? []).map(
    ({ summary, detail }) => `${summary}: ${detail}.`,
  )
  if (usableBytes === undefined) return lines
  const inOnePin = largestPinBytes ? `, and up to ${humanBytes(largestPinBytes)} in one pin` : ''
  return [...lines, `${humanBytes(usableBytes)} more fit at the default replication${inOnePin}.`]
}

function verdictJson({ status, summary, issues }: HealthVerdict, overview: ClusterOverview | undefined): string {
  const tolerance = overview && failureToleranceOf(overview)
  const numberOf = (bytes: bigint | undefined) => (bytes === undefined ? undefined : Number(bytes))
  return JSON.stringify({
    status,
    summary,
    issues: issues.map(({ name, severity, summary, fix }) => ({ name, status: severity, summary, fix })),
    survives: tolerance && { content: tolerance.content, writes: tolerance.writes },
    usable_bytes: numberOf(overview?.usableBytes),
    largest_pin_bytes: numberOf(overview?.largestPinBytes),
  })
}
