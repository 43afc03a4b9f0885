import { ROUTES } from '@cluster/rest-api/contract'
import { upkeepText } from '../../format/text.ts'
import { BaseCommand } from '../base-command.ts'

export class PeersUpkeep extends BaseCommand {
  static override summary = 'list the peers that are drained, leaving or in maintenance'

  async run(): Promise<void> {
    const { flags } = await this.parse(PeersUpkeep)
    const { client, out } = await this.session(flags)
    await out.stream(client.upkeep(), ROUTES.upkeep.answer.codec, upkeepText)
  }
}
