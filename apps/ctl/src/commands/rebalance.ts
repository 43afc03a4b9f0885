import { Flags } from '@cluster/cli'
import type { Rebalance as Progress } from '@cluster/interface'
import { ROUTES } from '@cluster/rest-api/contract'
import { countOf } from '../format/human.ts'
import { stuckText } from '../format/replicas.ts'
import { rebalanceText } from '../format/text.ts'
import { WATCH_HELP, watch } from '../watch.ts'
import { BaseCommand } from './base-command.ts'

export class Rebalance extends BaseCommand {
  static override summary = 'move pins to peers that have few, such as new ones'
  static override description = `
Each peer gets as many pins as fits its share of all space. A peer drops its replica only
when others hold the pin. Pins for all peers do not count. Look at the plan with --dry-run
first.

${WATCH_HELP}`
  static override flags = {
    'dry-run': Flags.boolean({ description: 'only print how many pins each peer has, and would have' }),
    rate: Flags.integer({ default: 32, description: 'pins that get another peer in a second, at most' }),
    stop: Flags.boolean({ description: 'end a running rebalance; moves that have begun are completed' }),
  }

  async run(): Promise<void> {
    const { flags } = await this.parse(Rebalance)
    const { client, out } = await this.session(flags)
    if (flags.stop && !flags['dry-run']) return client.rebalanceStop()
    const isDryRun = flags['dry-run']
    const last = await watch<Progress>(client.rebalance({ isDryRun, perSecond: flags.rate }), {
      line: ({ moved, left }) => `${countOf(moved, 'pin')} moved, ${left} to go`,
      notices: ({ stuck }) => [stuckText(stuck)],
      isFinal: ({ left }) => isDryRun || left === 0,
    })
    out.value(last, ROUTES.rebalance.answer.codec, rebalanceText)
  }
}
