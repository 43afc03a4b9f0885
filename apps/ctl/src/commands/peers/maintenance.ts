import { Args, Flags } from '@cluster/cli'
import { parseGoDuration } from '@cluster/interface'
import { ClientError } from '../../client-error.ts'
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
    for: Flags.string({ default: '2h', description: 'duration, such as 30m or 1h30m (maximum 720h)' }),
    undo: Flags.boolean({ description: 'end the maintenance window now' }),
  }
  static override strict = true

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(PeersMaintenance)
    if (parseGoDuration(flags.for) === undefined)
      throw new ClientError('parsing for', `time: invalid duration ${JSON.stringify(flags.for)}`)
    const { client } = await this.session(flags)
    const [peer = ''] = await peersArgument(client, argv)
    await (flags.undo ? client.endMaintenance(peer) : client.peerMaintenance(peer, flags.for))
  }
}
