import { Args, Flags } from '@cluster/cli'
import { formatGoDuration } from '@cluster/interface'
import { durationArgument } from '../../duration.ts'
import { PEER_HELP, peersArgument } from '../../peer-arguments.ts'
import { BaseCommand } from '../base-command.ts'

export class PeersMaintenance extends BaseCommand {
  static override summary = 'start a maintenance window for a peer'
  static override description = `
During the window, the peer can be offline without its pins being reallocated and
without raising alerts. A peer that is still offline afterwards counts as failed.
With raft, writes still need a quorum of the voters.

${PEER_HELP}`
  static override argsUsage = '<peer>'
  static override args = { peer: Args.string() }
  static override flags = {
    for: Flags.string({ default: '2h', description: 'duration, such as 30m, 1h30m or 1d (maximum 30d)' }),
    undo: Flags.boolean({ exclusive: ['for'], description: 'end the maintenance window now' }),
  }
  static override strict = true

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(PeersMaintenance)
    const duration = formatGoDuration(durationArgument('for', flags.for))
    const { client } = await this.session(flags)
    const [peer = ''] = await peersArgument(client, argv)
    await (flags.undo ? client.endMaintenance(peer) : client.peerMaintenance(peer, duration))
  }
}
