import { Args, Flags } from '@cluster/cli'
import type { PeerCheck, PeerId } from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import type { RestClient } from '@cluster/rest-api/client'
import { ClientError, EXIT, SilentExit } from '../../client-error.ts'
import { peerCheckText, readingText } from '../../format/replicas.ts'
import { PEER_HELP, peersArgument } from '../../peer-arguments.ts'
import { StatusLine } from '../../status-line.ts'
import { requireReplicaCounts } from '../../unknown-route.ts'
import { realStopwatch } from '../../wait.ts'
import { BaseCommand } from '../base-command.ts'

const POLL_MS = 1_000

export class PeersCheck extends BaseCommand {
  static override summary = 'check whether a peer is safe to stop, and whether its disk is safe to wipe'
  static override description = `
This command checks which pins each peer holds in IPFS. A peer is safe to stop if, without
it, every pin keeps a replica and a raft cluster keeps its quorum. Its disk is safe to wipe
if the other peers also hold the minimum number of replicas of its pins, and have read
them, and if it has the only copy of neither content that is kept for undo nor recent crdt
writes. Both verdicts are printed, with reasons and examples of the blocking pins.

Reading can take hours, and only --wipe waits for it. A damaged replica is repaired.

The check cannot see the data of a peer that is down, which may include pins that no other
peer knows. Before you wipe such a peer, run "ipfs-cluster-service doctor" on it.

The exit code is 0 if the peer is safe to stop (with --wipe: safe to wipe), and 4 if not.
Exit codes 1 and 2 mean that the check itself failed. A verdict applies to one peer at
this moment only: wait until that peer is back before checking the next one.

${PEER_HELP}`
  static override argsUsage = '<peer>'
  static override args = { peer: Args.string() }
  static override flags = {
    wipe: Flags.boolean({
      description: 'wait until the other replicas are read, and base the exit code on whether the disk is safe to wipe',
    }),
  }

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(PeersCheck)
    // Accept only one peer: two peers that are each safe to stop may not be safe to stop at the same time.
    if (argv.length > 1) throw new ClientError('', `check one peer at a time, not ${argv.length}`)
    const { client, out } = await this.session(flags)
    const [peer = ''] = await peersArgument(client, argv)
    const check = await requireReplicaCounts(flags.wipe ? finishedCheck(client, peer) : client.peerCheck(peer))
    out.value(check, ROUTES.peerCheck.answer.codec, peerCheckText)
    if (!(flags.wipe ? check.wipe : check.stop).isSafe) throw new SilentExit(EXIT.unsafe)
  }
}

/** Repeats the check, each of which continues the reading, until its verdict on a wipe is final. */
async function finishedCheck(client: RestClient, peer: PeerId): Promise<PeerCheck> {
  const line = new StatusLine()
  try {
    for (;;) {
      const startedAt = realStopwatch.elapsed()
      const check = await client.peerCheck(peer)
      if (!check.reading || !check.stop.isSafe || check.wipe.pins.count > 0) return check
      line.show(readingText(check.reading))
      // A check makes every peer list its pins, which should not take up all of their time.
      await realStopwatch.pause(Math.max(POLL_MS, realStopwatch.elapsed() - startedAt))
    }
  } finally {
    line.clear()
  }
}
