import { Args, Flags } from '@cluster/cli'
import { type BackupTrailer, errorText, type RestoreOptions } from '@cluster/interface'
import { type RestClient, RestError } from '@cluster/rest-api/client'
import { checkBackup } from '@cluster/runtime/backup'
import { openRereadable, type Rereadable } from '@cluster/runtime/rereadable'
import { ClientError } from '../client-error.ts'
import { type Confirm, terminalConfirm } from '../confirm.ts'
import { countOf } from '../format/human.ts'
import { adviceLines, restoredText, restoreSummary, unheldWarning } from '../format/restored.ts'
import { allVisible, visible } from '../format/visible.ts'
import { printSteps, Tally } from '../steps.ts'
import { isUnknownRoute, needingRoute } from '../unknown-route.ts'
import { BaseCommand } from './base-command.ts'

/** How many removals the question lists. */
const LISTED = 10

export class Restore extends BaseCommand {
  static override summary = 'Make the pinset of the running cluster what a backup says'
  static override description = `
This command reads a backup of "ipfs-cluster-ctl backup" from a file, a pipe, or the
standard input ("-"), and verifies all of it first. Pins that are missing are added,
and those with other options are changed back.

Pins that the backup does not have stay, unless --remove is given. On a terminal, the
command then shows the plan and asks. "ipfs-cluster-ctl undo" brings removed and
changed pins back; their content is held for a grace period, unless --purge is given.

Try --dry-run first, which lists all of this and changes nothing. The command may
be repeated at any time, and goes on where it was interrupted.

In a new cluster, pins go to its own peers. Their IPFS fetches the content, so
some IPFS node must still have it. For a smaller cluster, --rmin and --rmax replace
the replication factors.`
  static override argsUsage = '<file|->'
  static override args = { file: Args.string() }
  static override flags = {
    'dry-run': Flags.boolean({ description: 'List what would be added, changed and removed, and change nothing' }),
    remove: Flags.boolean({ description: 'Unpin what is not in the backup' }),
    purge: Flags.boolean({ description: 'Free the content of removed pins at once, without the grace period' }),
    yes: Flags.boolean({ char: 'y', description: 'Remove pins without asking' }),
    'replication-min': Flags.integer({
      aliases: ['rmin'],
      description: 'Replaces the minimum replication factor of every pin of the backup',
    }),
    'replication-max': Flags.integer({
      aliases: ['rmax'],
      description: 'Replaces the maximum replication factor of every pin of the backup',
    }),
  }

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Restore)
    if (args.file === undefined) throw new ClientError('', 'need a file, or - for the standard input')
    const { client, out } = await this.session(flags)
    await using input = await openRereadable(args.file).catch(unreadable)
    // An older peer applies a backup while it reads it, so it must get only a verified one.
    const facts = await checkBackup(input.read(), input.name).catch(unreadable)
    await warnOfOtherCluster(client, facts)
    const isDryRun = flags['dry-run']
    const options: RestoreOptions = {
      isDryRun,
      removesOthers: flags.remove,
      purges: flags.purge,
      replicationMin: flags['replication-min'],
      replicationMax: flags['replication-max'],
    }
    const confirm = flags.remove && !isDryRun && !flags.yes ? terminalConfirm({ readsStdin: input.isStdin }) : undefined
    const restore = async () => {
      const maxRemovals = confirm && (await confirmRemovals({ client, input, facts, options }, confirm))
      const steps = client.restore(input.read(), { ...options, maxRemovals })
      await printSteps(steps, out, { isDryRun, summary: (counts) => restoreSummary(facts, counts, isDryRun) })
    }
    await needingRoute('restores no backups', restore())
  }
}

function unreadable(err: unknown): never {
  throw new ClientError('reading the backup', errorText(err))
}

async function warnOfOtherCluster(client: RestClient, facts: BackupTrailer): Promise<void> {
  const status = await client.ready().catch((err: unknown) => {
    if (isUnknownRoute(err)) return undefined
    throw err
  })
  // A peer that is not ready may not know its cluster yet.
  if (status === undefined || (status.cluster === undefined && !status.ready)) return
  if ((status.cluster ?? null) === facts.cluster) return
  const nameOf = (cluster: string | null | undefined) => visible(cluster ?? 'one that Go peers founded')
  process.stderr.write(
    `warning: the backup is from another cluster (${nameOf(facts.cluster)}); this is ${nameOf(status.cluster)}\n`,
  )
}

async function keepsHistory(client: RestClient): Promise<boolean> {
  try {
    await Array.fromAsync(client.operations({ limit: 1 }))
    return true
  } catch (err) {
    // A server whose cluster lacks the method has the route, and answers 400.
    if (isUnknownRoute(err) || (err instanceof RestError && err.status === 400)) return false
    throw err
  }
}

interface Request {
  readonly client: RestClient
  readonly input: Rereadable
  readonly facts: BackupTrailer
  readonly options: RestoreOptions
}

/**
 * Shows the plan, and asks if it has removals. Returns how many were confirmed, or undefined if the peer cannot enforce
 * that number. Throws ClientError if the user declines.
 */
async function confirmRemovals(
  { client, input, facts, options }: Request,
  confirm: Confirm,
): Promise<number | undefined> {
  const tally = new Tally()
  const lines: string[] = []
  let removals = 0
  for await (const step of client.restore(input.read(), { ...options, isDryRun: true })) {
    tally.add(step)
    if (step.change === 'remove' && ++removals <= LISTED) lines.push(restoredText(allVisible(step)))
  }
  const hasHistory = await keepsHistory(client)
  if (removals > 0) {
    if (removals > LISTED) lines.push(`and ${removals - LISTED} more: --dry-run lists all`)
    lines.push(restoreSummary(facts, tally.counts, true), ...adviceLines(tally.counts))
    if (!hasHistory) lines.push('The contacted peer keeps no history: this cannot be undone.')
    else if (tally.lacksUndo) lines.push('The leader keeps no history: this cannot be undone.')
    else if (options.purges) lines.push('With --purge, garbage collection may delete their content at once.')
    if (tally.unheld > 0) lines.push(unheldWarning(tally.unheld))
    process.stderr.write(`${lines.join('\n')}\n`)
    if (!(await confirm(`Remove ${countOf(removals, 'pin')}?`)))
      throw new ClientError('', 'cancelled: nothing was changed')
  }
  return hasHistory ? removals : undefined
}
