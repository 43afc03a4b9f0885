import { Flags } from '@cluster/cli'
import type { Rebalance as Progress } from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import { ClientError } from '../client-error.ts'
import { countOf } from '../format/human.ts'
import { jobLine, jobNotices, rebalanceText } from '../format/moves.ts'
import { WATCH_HELP, watch } from '../watch.ts'
import { BaseCommand } from './base-command.ts'

export class Rebalance extends BaseCommand {
  static override summary = 'move pins to underloaded peers, such as new ones'
  static override description = `
Each peer gets a share of the bytes in proportion to its storage capacity, and full peers
give up pins first. When a pin moves, the old replica is dropped only once the new one
exists. Pins with replication factor -1 are not counted. Use --dry-run first to review the
plan, and "moves" to pause or limit the copying.

${WATCH_HELP}`
  static override flags = {
    'dry-run': Flags.boolean({ description: 'only print the current and planned pins and bytes of each peer' }),
    rate: Flags.integer({
      description: 'maximum pins moved per second (default: 32, or the rate of a running rebalance)',
    }),
    stop: Flags.boolean({
      description: 'stop a running rebalance; moves in progress are completed',
      exclusive: ['dry-run', 'rate'],
    }),
  }
  static override strict = true

  async run(): Promise<void> {
    const { flags } = await this.parse(Rebalance)
    const { client, out } = await this.session(flags)
    if (flags.stop) return client.rebalanceStop()
    const isDryRun = flags['dry-run']
    const rate = flags.rate === undefined ? {} : { perSecond: flags.rate }
    const last = await watch<Progress>(client.rebalance({ isDryRun, ...rate }), {
      line: jobLine,
      notices: (update) => (isDryRun ? [] : jobNotices(update)),
      isFinal: ({ left }) => isDryRun || left === 0,
    })
    out.value(last, ROUTES.rebalance.answer.codec, rebalanceText)
    if (last.reverted)
      throw new ClientError(
        'rebalancing',
        `${countOf(last.reverted, 'pin')} could not be moved, because the new peer failed to store the content. Check its log and "health alerts", and then run the command again`,
      )
  }
}
