import { ROUTES } from '@cluster/interface/api'
import { peerText } from '../format/text.ts'
import { BaseCommand } from './base-command.ts'

export class Id extends BaseCommand {
  static override summary = 'Retrieve peer information'
  static override description = `
This command displays information about the peer that the tool is contacting
(usually running in localhost).`
  static override strict = true

  async run(): Promise<void> {
    const { flags } = await this.parse(Id)
    const { client, out } = await this.session(flags)
    out.value(await client.id(), ROUTES.id.answer.codec, peerText)
  }
}
