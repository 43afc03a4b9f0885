import { Args, Flags } from '@cluster/cli'
import { ROUTES } from '@cluster/rest-api/contract'
import { peerArgument } from '../../arguments.ts'
import { ClientError, Ended, EXIT } from '../../client-error.ts'
import { peerCheckText } from '../../format/replicas.ts'
import { needingReplicaCounts } from '../../unknown-route.ts'
import { BaseCommand } from '../base-command.ts'

export class PeersCheck extends BaseCommand {
  static override summary = 'check whether a peer can be stopped, and whether its disk can be wiped'
  static override description = `
This command asks the peers which pins their IPFS holds, and changes nothing. A peer can
be stopped if the cluster keeps its quorum, and every pin a replica, without it. Its disk
can be wiped if the other peers also hold the minimum number of replicas of its pins.
Both answers are printed, with reasons and examples of the pins in the way.

The exit code is 0 if the peer can be stopped (with --wipe: if its disk can be wiped), and
4 if not. With 1 or 2 the check itself has failed. An answer holds for one peer, and for
now: check the next peer when this one is back.`
  static override argsUsage = '<peer ID>'
  static override args = { peer: Args.string() }
  static override flags = {
    wipe: Flags.boolean({ description: 'let the exit code say whether its disk can be wiped' }),
  }

  async run(): Promise<void> {
    const { args, argv, flags } = await this.parse(PeersCheck)
    // Two peers that can each be stopped cannot always be stopped together.
    if (argv.length > 1) throw new ClientError('', `check one peer at a time, not ${argv.length}`)
    const peer = peerArgument(args.peer)
    const { client, out } = await this.session(flags)
    const check = await needingReplicaCounts(client.peerCheck(peer))
    out.value(check, ROUTES.peerCheck.answer.codec, peerCheckText)
    if (!(flags.wipe ? check.wipe : check.stop).isSafe) throw new Ended(EXIT.unsafe)
  }
}
