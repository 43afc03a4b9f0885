import { ROUTES } from '@cluster/interface/api'
import { BaseCommand } from './base-command.ts'

export class Version extends BaseCommand {
  static override summary = 'Retrieve cluster version'
  static override description = `
This command retrieves the IPFS Cluster version of the contacted peer (which may
differ from the version of this tool).`
  static override strict = true

  async run(): Promise<void> {
    const { flags } = await this.parse(Version)
    const { client, out } = await this.session(flags)
    out.value(await client.version(), ROUTES.version.answer.codec, (version) => version)
  }
}
