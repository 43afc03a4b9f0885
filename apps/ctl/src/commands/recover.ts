import { Args, Flags } from '@cluster/cli'
import { ROUTES } from '@cluster/rest-api/contract'
import { statusText } from '../format/text.ts'
import { resolveCids } from '../pin-names.ts'
import { BaseCommand } from './base-command.ts'

export class Recover extends BaseCommand {
  static override summary = 'Recover tracked items in error state'
  static override description = `
This command asks Cluster peers to retry pinning or unpinning CIDs in error state,
usually because the IPFS pin or unpin operation has failed.

The command will wait for any operations to succeed and will return the status
of the item upon completion. Note that, when running on the full sets of tracked
CIDs (without argument), it may take a considerable long time.

With --local, only the contacted peer recovers its items.`
  static override argsUsage = '[CID|Name]...'
  static override args = { cid: Args.string() }
  static override flags = { local: Flags.boolean({ description: 'recover only on the contacted peer' }) }

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(Recover)
    const session = await this.session(flags)
    const { client, out } = session
    const cids = argv.length === 0 ? [] : await resolveCids(session, argv)
    const { codec } = ROUTES.recoverAll.answer
    const local = { local: flags.local }
    if (cids.length === 0) await out.stream(client.recoverAll(local), codec, statusText)
    else await this.forEach(cids, async (cid) => out.value(await client.recover(cid, local), codec, statusText))
  }
}
