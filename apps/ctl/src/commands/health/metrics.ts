import { Args } from '@cluster/cli'
import { ROUTES } from '@cluster/interface/api'
import { metricText } from '../../format/text.ts'
import { BaseCommand } from '../base-command.ts'

export class HealthMetrics extends BaseCommand {
  static override summary = 'List latest metrics logged by this peer'
  static override description = `
This command displays the latest valid metrics of the given type logged by this
peer for all current cluster peers.

If no argument is provided, the command retrieves all currently existing metric
types.`
  static override argsUsage = '[metric-name]'
  static override args = { name: Args.string() }
  static override strict = true

  async run(): Promise<void> {
    const { args, flags } = await this.parse(HealthMetrics)
    const { client, out } = await this.session(flags)
    if (args.name === undefined) {
      out.value(await client.metricNames(), ROUTES.metricNames.answer.codec, (names) => names.join('\n'))
      return
    }
    const now = this.now()
    const metrics = await client.metrics(args.name)
    out.value(metrics, ROUTES.metrics.answer.codec, (all) => all.map((one) => metricText(one, now)).join('\n'))
  }
}
