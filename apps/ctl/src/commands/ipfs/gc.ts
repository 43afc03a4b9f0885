import { Flags } from '@cluster/cli'
import { ROUTES } from '@cluster/rest-api/contract'
import { gcText } from '../../format/text.ts'
import { BaseCommand } from '../base-command.ts'

export class IpfsGc extends BaseCommand {
  static override summary = 'run garbage collection on IPFS repos of cluster peers'
  static override description = `
This command will instruct current Cluster peers to run "repo gc" on their
respective IPFS daemons, one after the other.

With --local, it runs only on the contacted peer.`
  static override flags = { local: Flags.boolean({ description: 'run operation only on the contacted peer' }) }
  static override strict = true

  async run(): Promise<void> {
    const { flags } = await this.parse(IpfsGc)
    const { client, out } = await this.session(flags)
    out.value(await client.repoGc({ local: flags.local }), ROUTES.repoGc.answer.codec, gcText)
  }
}
