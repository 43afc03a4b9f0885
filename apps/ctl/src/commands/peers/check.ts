import { Args, Flags } from '@cluster/cli'
import type { PeerCheck } from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import { EXIT, SilentExit } from '../../client-error.ts'
import { peerCheckText, readingText } from '../../format/replicas.ts'
import { PEER_HELP, peersArgument } from '../../peer-arguments.ts'
import { StatusLine } from '../../status-line.ts'
import { requireReplicaCounts } from '../../unknown-route.ts'
import { realStopwatch } from '../../wait.ts'
import { BaseCommand } from '../base-command.ts'

const POLL_MS = 1_000

type Verdicts = Omit<PeerCheck, 'peer'>

export class PeersCheck extends BaseCommand {
  static override summary = 'check whether peers are safe to stop, and whether their disks are safe to wipe'
  static override description = `
This command checks which pins each peer holds in IPFS. A peer is safe to stop if, without
it, every pin keeps a replica and a raft cluster keeps its quorum. Its disk is safe to wipe
if the other peers also hold the minimum number of replicas of its pins, and have read
them, and if it has the only copy of neither content that is kept for undo nor recent crdt
writes. Both verdicts are printed, with reasons and examples of the blocking pins.

Several peers are judged together: as if all of them were stopped, or wiped, at once.

Reading can take hours, and only --wipe waits for it. A damaged replica is repaired.

The check cannot see the data of a peer that is down, which may include pins that no other
peer knows. Before you wipe such a peer, run "ipfs-cluster-service doctor" on it.

The exit code is 0 if the peer is safe to stop (with --wipe: safe to wipe), and 4 if not.
Exit codes 1 and 2 mean that the check itself failed. A verdict applies to the given peers
at this moment only: wait until they are back before you check others.

${PEER_HELP}`
  static override argsUsage = '<peer>...'
  static override args = { peer: Args.string() }
  static override flags = {
    wipe: Flags.boolean({
      description: 'wait until the other replicas are read, and base the exit code on whether the disk is safe to wipe',
    }),
  }

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(PeersCheck)
    const { client, out } = await this.session(flags)
    const peers = [...new Set(await peersArgument(client, argv))]
    const run = <T extends Verdicts>(check: () => Promise<T>) => (flags.wipe ? finishedCheck(check) : check())
    const check =
      peers.length === 1
        ? await requireReplicaCounts(run(() => client.peerCheck(peers[0] ?? '')))
        : await requireReplicaCounts(run(() => client.peersCheck(peers)))
    if ('peer' in check) out.value(check, ROUTES.peerCheck.answer.codec, peerCheckText)
    else out.value(check, ROUTES.peersCheck.answer.codec, peerCheckText)
    if (!(flags.wipe ? check.wipe : check.stop).isSafe) throw new SilentExit(EXIT.unsafe)
  }
}

/** Repeats the check, each of which continues the reading, until its verdict on a wipe is final. */
async function finishedCheck<T extends Verdicts>(ask: () => Promise<T>): Promise<T> {
  const line = new StatusLine()
  try {
    for (;;) {
      const startedAt = realStopwatch.elapsed()
      const check = await ask()
      if (!check.reading || !check.stop.isSafe || check.wipe.pins.count > 0) return check
      line.show(readingText(check.reading))
      // A check makes every peer list its pins, which should not take up all of their time.
      await realStopwatch.pause(Math.max(POLL_MS, realStopwatch.elapsed() - startedAt))
    }
  } finally {
    line.clear()
  }
}
