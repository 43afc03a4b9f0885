import { ROUTES } from '@cluster/interface/api'
import { bandwidthText } from '../../format/text.ts'
import { BaseCommand } from '../base-command.ts'

export class HealthBandwidth extends BaseCommand {
  static override summary = 'Display bandwidth by protocol'
  static override description = `
This command displays the libp2p bandwidth of the contacted peer, by protocol.`
  static override strict = true

  async run(): Promise<void> {
    const { flags } = await this.parse(HealthBandwidth)
    const { client, out } = await this.session(flags)
    out.value(await client.bandwidth(), ROUTES.bandwidth.answer.codec, bandwidthText)
  }
}
