import { ROUTES } from '@cluster/interface/api'
import { alertText } from '../../format/text.ts'
import { BaseCommand } from '../base-command.ts'

export class HealthAlerts extends BaseCommand {
  static override summary = 'List the latest expired metric alerts'
  static override description = `
This command provides a list of "alerts" that the cluster has seen.

An alert is triggered when one of the metrics seen for a peer expires, and no
new metrics have been received.`
  static override strict = true

  async run(): Promise<void> {
    const { flags } = await this.parse(HealthAlerts)
    const { client, out } = await this.session(flags)
    const now = this.now()
    const alerts = await client.alerts()
    out.value(alerts, ROUTES.alerts.answer.codec, (all) => all.map((one) => alertText(one, now)).join('\n'))
  }
}
