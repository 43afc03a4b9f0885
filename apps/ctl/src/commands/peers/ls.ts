import { ROUTES } from '@cluster/interface/api'
import { tableFlag } from '../../flags.ts'
import { peerColumns, peerNames, peerOverviews } from '../../format/columns.ts'
import { isTable, printList } from '../../format/table.ts'
import { peerText, quorumText, roleText, unsyncedText } from '../../format/text.ts'
import { BaseCommand } from '../base-command.ts'

export class PeersLs extends BaseCommand {
  static override summary = 'list the nodes participating in the IPFS Cluster'
  static override description = `
This command provides a list of the ID information of all the peers in the
cluster. A peer that cannot be reached is listed with the error. With raft,
the text output also shows which peers vote, and how many more voters may
fail. With crdt, it lists the peers that are online, and says if the
contacted peer is not synced.

The table shows the used and free space of each peer's IPFS node, as last
measured, and whether the peer is full, draining, leaving or in maintenance.
For whole IDs, addresses and errors, use --no-table.`
  static override flags = { ...tableFlag }
  static override strict = true

  async run(): Promise<void> {
    const { flags } = await this.parse(PeersLs)
    const { client, out } = await this.session(flags)
    // The roles are optional: Go peers have no such route, and any other failure also fails the listing itself.
    const asked = out.isJson ? undefined : client.ready().catch(() => undefined)
    const columns = isTable(out, flags)
      ? peerColumns(...(await Promise.all([peerNames(client), peerOverviews(client), asked])))
      : undefined
    await printList(out, { codec: ROUTES.peers.answer.codec, text: peerText, columns }, async (print) => {
      for await (const peer of client.peers()) {
        const status = await asked
        await print(peer)
        if (status?.quorum && !columns) out.line(roleText(peer.id, status, status.quorum))
      }
    })
    const status = await asked
    const note = (text: string) => (columns ? process.stderr.write(`${text}\n`) : out.line(text))
    if (status?.quorum) note(quorumText(status.quorum))
    if (status?.sync && !status.ready) note(unsyncedText(status.sync))
  }
}
