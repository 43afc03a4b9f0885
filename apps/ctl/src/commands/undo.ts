import { Args, Flags } from '@cluster/cli'
import { ClientError } from '../client-error.ts'
import { type StepCounts, undoSummary } from '../format/restored.ts'
import { printSteps } from '../steps.ts'
import { NO_HISTORY, needingRoute } from '../unknown-route.ts'
import { BaseCommand } from './base-command.ts'

export class Undo extends BaseCommand {
  static override summary = 'Bring back the pins that an operation unpinned or overwrote'
  static override description = `
This command restores the pins of one operation of "ipfs-cluster-ctl history", with
all their options and shards. It removes nothing: pins that the operation added stay.

The content of a bulk removal is still there during its grace period. After that, and
after a single "pin rm", garbage collection may have deleted it, and IPFS must fetch
it from elsewhere. "status" shows whether the content is pinned again.`
  static override argsUsage = '<operation>'
  static override args = { operation: Args.string() }
  static override flags = {
    'dry-run': Flags.boolean({ description: 'List what would be brought back, and change nothing' }),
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
    await needingRoute(NO_HISTORY, printSteps(steps, out, { isDryRun, summary }))
  }
}
