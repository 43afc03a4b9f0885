import { Args, Flags } from '@cluster/cli'
import type { PeerId, PeerRemoval } from '@cluster/interface'
import type { RestClient } from '@cluster/rest-api/client'
import { escapeStrings } from '../../format/escape.ts'
import { countOf } from '../../format/human.ts'
import { jobLine, jobNotices } from '../../format/moves.ts'
import { keptForUndoText, lastReplicasText } from '../../format/replicas.ts'
import { PEER_HELP, peersArgument } from '../../peer-arguments.ts'
import { isUnknownRoute } from '../../unknown-route.ts'
import { type ProgressView, WATCH_HELP, watch } from '../../watch.ts'
import { BaseCommand } from '../base-command.ts'

export class PeersRm extends BaseCommand {
  static override summary = 'remove a peer from the Cluster'
  static override description = `
This command marks a peer as leaving. The peer gets no new pins, is removed as soon as
other peers hold its pins and have read them, and then shuts down. Until then, "peers
drain --undo" cancels the removal. The removal is rejected if too few peers would remain
for its pins.

An unreachable peer is removed as soon as one other replica of each of its pins has been
read. If it may have the last replica of a pin, the command fails and names the pins;
"peers check" shows them in advance. Only --force gives up a last replica: it removes any
peer immediately.

A removal that would leave the cluster without a quorum of reachable peers is rejected,
even with --force: remove the unreachable peers first. If the peer is not a member, the
command prints a warning and succeeds.

A crdt cluster has no membership. There, this command retires a trusted peer that is gone
for good: the others stop dialing it and waiting for it, and move its pins. It fails for a
peer that is online: use "peers drain", stop the peer, and wait until "peers ls" no longer
lists it. A retired peer that returns takes part again.

${PEER_HELP}

${WATCH_HELP}`
  static override argsUsage = '<peer> [peer 2]...'
  static override args = { peer: Args.string() }
  static override flags = {
    force: Flags.boolean({ description: 'remove the peer immediately, even if pins lose their last replica' }),
  }

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(PeersRm)
    const { client } = await this.session(flags)
    const peers = await peersArgument(client, argv, { isRemoval: true })
    await this.forEach(peers, (peer) => remove(client, peer, flags.force))
  }
}

const FORCE_ADVICE =
  'to remove the peer anyway, run the command again with --force. The pins that cannot move will then lose their replica on that peer'

const VIEW: ProgressView<PeerRemoval> = {
  line: jobLine,
  notices: (update) => [
    lastReplicasText(update.lastReplicas),
    keptForUndoText(update.keptForUndo),
    // Only a removal that does not wait for new replicas reports `lastReplicas`, and no pin holds that one up.
    ...(update.lastReplicas === undefined
      ? [...jobNotices(update), update.stuck?.count ? FORCE_ADVICE : '']
      : jobNotices({ ...update, stuck: undefined, progress: undefined })),
  ],
  isFinal: ({ isRemoved }) => isRemoved,
}

async function remove(client: RestClient, peer: PeerId, isForced: boolean): Promise<void> {
  try {
    const last = await watch(client.peerRemoval(peer, { isForced }), VIEW)
    if (last.wasMember === false) warnNotMember(peer)
    if (last.moved + last.short > 0) process.stderr.write(`${summaryText(escapeStrings(last))}\n`)
  } catch (err) {
    if (!isUnknownRoute(err)) throw err
    // Go peers cannot stream the progress of a removal, so fall back to the plain request.
    await client.peerRemove(peer)
  }
}

function warnNotMember(peer: PeerId): void {
  process.stderr.write(`warning: ${peer} is not a member of this cluster: nothing was removed\n`)
}

function summaryText({ moved, pending, short, why }: PeerRemoval): string {
  const replicating = pending === 0 ? '' : `; still being replicated: ${pending}, see \`status --under-replicated\``
  const reallocated = `reallocated to other peers: ${countOf(moved, 'pin')}${replicating}`
  return short === 0 ? reallocated : `${reallocated}\nunder-replicated now: ${countOf(short, 'pin')}. ${why}`.trimEnd()
}
