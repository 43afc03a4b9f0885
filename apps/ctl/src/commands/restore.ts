import { Args, Flags } from '@cluster/cli'
import { type BackupTrailer, errorText, type RestoreOptions } from '@cluster/interface'
import type { RestClient } from '@cluster/rest-api/client'
import { newerBackupWarnings } from '@cluster/runtime/backup-format'
import type { Rereadable } from '@cluster/runtime/rereadable'
import { ClientError } from '../client-error.ts'
import { type Confirm, terminalConfirm } from '../confirm.ts'
import { impliedWaitFlag } from '../flags.ts'
import { escapeForTerminal, escapeStrings } from '../format/escape.ts'
import { countOf } from '../format/human.ts'
import {
  adviceLines,
  mergeSummary,
  recordLines,
  restoredText,
  restoreSummary,
  unheldWarning,
} from '../format/restored.ts'
import { printSteps, Tally } from '../steps.ts'
import { isUnknownRoute, requireRoute } from '../unknown-route.ts'
import { BaseCommand } from './base-command.ts'

/** Maximum number of removals listed in the confirmation prompt. */
const MAX_LISTED = 10

/** The `what` of the pins in a backup that a restore does not add. */
const LEFT_OUT = /^(expired|a site|a takedown|a link|.*, removed here)$/

const PINS_ONLY =
  'A backup has pins, not content: the peers must still have it, or fetch it. "health" shows whether they do'

export class Restore extends BaseCommand {
  static override summary = 'Restore the running cluster from a pinset backup'
  static override description = `
This command reads the output of "ipfs-cluster-ctl backup" from a file, a pipe, or
standard input ("-"), and verifies it completely first. Missing pins are added. A pin
that exists keeps its name and metadata, and gets the later expiry and the higher
replication. Accounts, tokens and pin requests are restored too. Shares, sites and
takedowns stay as they are, except in a new cluster, which gets those of the backup.
No version is added to a site. What the peer knows to be revoked, suspended, removed
or stopped, from its state or its own pinset backups, stays so.

Pins that are not in the backup are kept, unless --remove is given. On a terminal, the
command then shows the plan and asks for confirmation. "ipfs-cluster-ctl undo" restores
removed and changed pins. Their content is protected from garbage collection for a
grace period, unless --purge is given.

With --merge, the cluster wins every conflict. The command adds what is missing,
except what the cluster's history shows as removed, and carries over revoked tokens,
suspensions and takedowns. Use it after a split brain.

Try --dry-run first, which lists the changes without applying them. The command is
idempotent: if it is interrupted, run it again to resume.

In a new cluster, pins are allocated to the new peers. They fetch the content through
IPFS, so some IPFS node must still have it. For a smaller cluster, --rmin and --rmax
override the replication factors.

Exit code 0 means that the pinset is restored. With --wait, it also means that the
content is replicated, except for pins that have expired or that --merge leaves out.`
  static override argsUsage = '<file|->'
  static override args = { file: Args.string() }
  static override flags = {
    'dry-run': Flags.boolean({ description: 'List the changes without applying them' }),
    merge: Flags.boolean({ description: 'Only add what is missing, and carry over revocations' }),
    remove: Flags.boolean({ description: 'Unpin the pins that are not in the backup' }),
    purge: Flags.boolean({
      description: 'Let "ipfs gc" delete the content of removed pins now, without a grace period',
    }),
    yes: Flags.boolean({ char: 'y', description: 'Remove pins without asking' }),
    wait: Flags.boolean({ description: 'Wait until the content is replicated, and list the pins that fail' }),
    'wait-timeout': impliedWaitFlag,
    'replication-min': Flags.integer({
      aliases: ['rmin'],
      description: 'Override the minimum replication factor of every added pin, unless it is -1',
    }),
    'replication-max': Flags.integer({
      aliases: ['rmax'],
      description: 'Override the maximum replication factor of every added pin, unless it is -1',
    }),
  }
  static override strict = true

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Restore)
    const { checkBackup } = await import('@cluster/runtime/backup')
    const { openRereadable } = await import('@cluster/runtime/rereadable')
    if (args.file === undefined) throw new ClientError('', 'need a file, or - for the standard input')
    if (flags.merge && (flags.remove || flags.purge))
      throw new ClientError('', '--merge removes nothing: omit --remove and --purge')
    const session = await this.session(flags)
    const { client, out } = session
    await using input = await openRereadable(args.file).catch(unreadable)
    // Check the whole backup before sending it. The questions below need its trailer.
    const trailer = await checkBackup(input.read(), input.name).catch(unreadable)
    if (!flags.merge) await warnIfOtherCluster(client, trailer)
    await warnOfNewerBackups(client, trailer)
    const isDryRun = flags['dry-run']
    const options: RestoreOptions = {
      isDryRun,
      merges: flags.merge,
      removesOthers: flags.remove,
      purges: flags.purge,
      replicationMin: flags['replication-min'],
      replicationMax: flags['replication-max'],
    }
    const confirm = flags.remove && !isDryRun && !flags.yes ? terminalConfirm({ readsStdin: input.isStdin }) : undefined
    const waits = !isDryRun && (flags.wait || flags['wait-timeout'] !== undefined)
    const skipped = new Set<string>()
    const restore = async () => {
      const maxRemovals = confirm && (await confirmRemovals({ client, input, trailer, options }, confirm))
      let hasAdded = false
      async function* steps() {
        for await (const step of client.restore(input.read(), { ...options, maxRemovals })) {
          hasAdded ||= step.change === 'add' && step.error === ''
          if (waits && step.change === 'keep' && (flags.merge ? step.what !== '' : LEFT_OUT.test(step.what)))
            skipped.add(step.cid)
          yield step
        }
      }
      await printSteps(steps(), out, {
        isDryRun,
        listsConflicts: flags.merge,
        summary: (counts) => (flags.merge ? mergeSummary : restoreSummary)(trailer, counts, isDryRun),
      })
      if (hasAdded && !isDryRun && !waits) process.stderr.write(`${PINS_ONLY}\n`)
    }
    // Go peers cannot restore.
    await requireRoute('does not support restore', restore())
    if (!waits) return
    const { waitForContent } = await import('../restored-content.ts')
    await waitForContent(client, input.read(), { skipped, timeoutMs: flags['wait-timeout'] ?? 0 })
  }
}

function unreadable(err: unknown): never {
  throw new ClientError('reading the backup', errorText(err))
}

async function warnOfNewerBackups(client: RestClient, trailer: BackupTrailer): Promise<void> {
  const backups = await Array.fromAsync(client.pinsetBackups()).catch((err: unknown) => {
    // Go peers and those of 2.0.0 lack the route.
    if (isUnknownRoute(err)) return []
    throw err
  })
  for (const warning of newerBackupWarnings(backups, trailer, Date.now()))
    process.stderr.write(`${escapeForTerminal(warning)}\n`)
}

async function warnIfOtherCluster(client: RestClient, trailer: BackupTrailer): Promise<void> {
  const status = await client.ready().catch((err: unknown) => {
    // Go peers lack the route.
    if (isUnknownRoute(err)) return undefined
    throw err
  })
  // Do not compare the backup's cluster ID with the peer's if the peer does not report one, as can happen before it is
  // ready.
  if (status === undefined || (status.cluster === undefined && !status.ready)) return
  if ((status.cluster ?? null) === trailer.cluster) return
  const nameOf = (cluster: string | null | undefined) => escapeForTerminal(cluster ?? 'unknown ID')
  process.stderr.write(
    `warning: the backup is from another cluster (${nameOf(trailer.cluster)}); this is ${nameOf(status.cluster)}\n`,
  )
}

/** Whether the peer keeps a history. Go peers do not. */
async function keepsHistory(client: RestClient): Promise<boolean> {
  try {
    await Array.fromAsync(client.operations({ limit: 1 }))
    return true
  } catch (err) {
    if (isUnknownRoute(err)) return false
    throw err
  }
}

interface Request {
  readonly client: RestClient
  readonly input: Rereadable
  readonly trailer: BackupTrailer
  readonly options: RestoreOptions
}

/**
 * Shows what the restore would change. If it would unpin anything, asks the user for confirmation, and throws
 * ClientError if the user declines. Returns the confirmed number of removals, which the contacted peer enforces as an
 * upper limit. Returns undefined if that peer cannot enforce a limit.
 */
async function confirmRemovals(
  { client, input, trailer, options }: Request,
  confirm: Confirm,
): Promise<number | undefined> {
  const tally = new Tally()
  const lines: string[] = []
  let removals = 0
  for await (const step of client.restore(input.read(), { ...options, isDryRun: true })) {
    tally.add(step)
    if (step.change === 'remove' && ++removals <= MAX_LISTED) lines.push(restoredText(escapeStrings(step)))
  }
  const hasHistory = await keepsHistory(client)
  if (removals > 0) {
    if (removals > MAX_LISTED) lines.push(`and ${removals - MAX_LISTED} more: --dry-run lists all`)
    lines.push(restoreSummary(trailer, tally.counts, true), ...recordLines(tally, true), ...adviceLines(tally.counts))
    if (!hasHistory) lines.push('The contacted peer keeps no history: this cannot be undone.')
    else if (tally.lacksUndo) lines.push('The leader keeps no history: this cannot be undone.')
    else if (options.purges)
      lines.push('With --purge, garbage collection may delete the content of the removed pins immediately.')
    if (tally.unheld > 0) lines.push(unheldWarning(tally.unheld))
    process.stderr.write(`${lines.join('\n')}\n`)
    if (!(await confirm(`Remove ${countOf(removals, 'pin')}?`)))
      throw new ClientError('', 'cancelled: nothing was changed')
  }
  return hasHistory ? removals : undefined
}
