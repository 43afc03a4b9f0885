import { Args } from '@cluster/cli'
import { ROUTES } from '@cluster/interface/api'
import { consistentFlag } from '../../flags.ts'
import { explanationText } from '../../format/explanation.ts'
import { resolveCids } from '../../pin-names.ts'
import { BaseCommand } from '../base-command.ts'

export class PinExplain extends BaseCommand {
  static override summary = 'Explain why an item is, or is not, pinned'
  static override description = `
For every peer, this command shows whether and why the item is allocated to it, its
status, whether it is in that peer's pinset, how it is pinned in IPFS, and the
progress of pinning (queue position, attempts, blocks, last error, next attempt).
If something is wrong, it also shows the most likely cause and a fix.
If a peer still stores an item that was removed or has moved, it shows why, until
when, and how to free the space.`
  static override argsUsage = '<CID|Name>...'
  static override args = { cid: Args.string() }
  static override flags = { ...consistentFlag }

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(PinExplain)
    const session = await this.session(flags)
    const { client, out } = session
    const cids = await resolveCids(session, argv)
    const { codec } = ROUTES.explain.answer
    const now = this.now()
    await this.forEach(cids, async (cid) =>
      out.value(await client.explain(cid, { consistent: flags.consistent }), codec, (explanation) =>
        explanationText(explanation, now),
      ),
    )
  }
}
