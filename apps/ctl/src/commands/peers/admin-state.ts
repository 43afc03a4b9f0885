import { ROUTES } from '@cluster/interface/api'
import { adminStateText } from '../../format/text.ts'
import { BaseCommand } from '../base-command.ts'

export class PeersAdminState extends BaseCommand {
  static override summary = 'list the peers that are drained, leaving or in maintenance'
  static override strict = true

  async run(): Promise<void> {
    const { flags } = await this.parse(PeersAdminState)
    const { client, out } = await this.session(flags)
    await out.stream(client.adminStates(), ROUTES.adminStates.answer.codec, adminStateText)
  }
}
