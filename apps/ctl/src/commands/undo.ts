import { Args, Flags } from '@cluster/cli'
import { ClientError } from '../client-error.ts'
import { type StepCounts, undoSummary } from '../format/restored.ts'
import { printSteps } from '../steps.ts'
import { NO_HISTORY, requireRoute } from '../unknown-route.ts'
import { BaseCommand } from './base-command.ts'

export class Undo extends BaseCommand {
  static override summary = 'Restore the pins that an operation unpinned or overwrote'
  static override description = `
This command restores the pins of one operation from "ipfs-cluster-ctl history", with
all their options and shards. It removes nothing: pins that the operation added are kept.

Content that was unpinned in bulk is protected from garbage collection for a grace period.
After that period, or after a single "pin rm", the content may have been deleted, and IPFS
must then fetch it from other nodes. "status" shows whether the content is pinned again.

The exit code is 0 only if every pin of the operation is back: none has failed, has expired
or is missing from the history.`
  static override argsUsage = '<operation>'
  static override args = { operation: Args.string() }
  static override flags = {
    'dry-run': Flags.boolean({ description: 'List the pins that would be restored, without changing them' }),
  }

  async run(): Promise<void> {
    const { args, argv, flags } = await this.parse(Undo)
    const { operation } = args
    if (!operation || argv.length > 1)
      throw new ClientError('', 'need one operation: "ipfs-cluster-ctl history" lists them')
    const { client, out } = await this.session(flags)
    const isDryRun = flags['dry-run']
    const steps = client.undo(operation, { isDryRun })
    const summary = (counts: StepCounts) => undoSummary(counts, isDryRun)
    await requireRoute(NO_HISTORY, printSteps(steps, out, { isDryRun, summary, needsAll: true }))
  }
}
