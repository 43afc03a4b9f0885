import { ROUTES } from '@cluster/rest-api/contract'
import { peerText, quorumText, roleText, unsyncedText } from '../../format/text.ts'
import { BaseCommand } from '../base-command.ts'

export class PeersLs extends BaseCommand {
  static override summary = 'list the nodes participating in the IPFS Cluster'
  static override description = `
This command provides a list of the ID information of all the peers in the
cluster. A peer that cannot be reached is listed with the error. With raft,
the text output also shows which peers vote, and how many more voters may
fail. With crdt, it lists the peers that are online, and says if the
contacted peer is not synced.`

  async run(): Promise<void> {
    const { flags } = await this.parse(PeersLs)
    const { client, out } = await this.session(flags)
    // The roles are optional: Go peers have no such route, and any other failure also fails the listing itself.
    const asked = out.isJson ? undefined : client.ready().catch(() => undefined)
    for await (const peer of client.peers()) {
      const status = await asked
      await out.item(peer, ROUTES.peers.answer.codec, peerText)
      if (status?.quorum) out.line(roleText(peer.id, status, status.quorum))
    }
    const status = await asked
    if (status?.quorum) out.line(quorumText(status.quorum))
    if (status?.sync && !status.ready) out.line(unsyncedText(status.sync))
  }
}
