import { Flags } from '@cluster/cli'
import type { Rebalance as Progress } from '@cluster/interface'
import { ROUTES } from '@cluster/rest-api/contract'
import { countOf } from '../format/human.ts'
import { stuckText } from '../format/replicas.ts'
import { rebalanceText } from '../format/text.ts'
import { WATCH_HELP, watch } from '../watch.ts'
import { BaseCommand } from './base-command.ts'

export class Rebalance extends BaseCommand {
  static override summary = 'move pins to underloaded peers, such as new ones'
  static override description = `
Each peer gets a share of the pins in proportion to its storage capacity. When a pin moves,
the old replica is dropped only once the new one exists. Pins with replication factor -1
are not counted. Use --dry-run first to review the plan.

${WATCH_HELP}`
  static override flags = {
    'dry-run': Flags.boolean({ description: 'only print the current and planned pin count of each peer' }),
    rate: Flags.integer({ default: 32, description: 'maximum pins moved per second' }),
    stop: Flags.boolean({ description: 'stop a running rebalance; moves in progress are completed' }),
  }
  static override strict = true

  async run(): Promise<void> {
    const { flags } = await this.parse(Rebalance)
    const { client, out } = await this.session(flags)
    if (flags.stop && !flags['dry-run']) return client.rebalanceStop()
    const isDryRun = flags['dry-run']
    const last = await watch<Progress>(client.rebalance({ isDryRun, perSecond: flags.rate }), {
      line: ({ moved, left }) => `${countOf(moved, 'pin')} moved, ${left} remaining`,
      notices: ({ stuck }) => [stuckText(stuck)],
      isFinal: ({ left }) => isDryRun || left === 0,
    })
    out.value(last, ROUTES.rebalance.answer.codec, rebalanceText)
  }
}
