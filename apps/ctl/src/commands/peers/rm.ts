import { Args, Flags } from '@cluster/cli'
import type { PeerId, PeerRemoval } from '@cluster/interface'
import { type RestClient, RestError } from '@cluster/rest-api/client'
import { eachArgument, peerArgument } from '../../arguments.ts'
import { countOf } from '../../format/human.ts'
import { lastReplicasText, stuckText } from '../../format/replicas.ts'
import { allVisible } from '../../format/visible.ts'
import { isUnknownRoute } from '../../unknown-route.ts'
import { type ProgressView, WATCH_HELP, watch } from '../../watch.ts'
import { BaseCommand } from '../base-command.ts'

export class PeersRm extends BaseCommand {
  static override summary = 'remove a peer from the Cluster'
  static override description = `
This command marks a peer as leaving. It gets no new pins, and is removed as soon as
other peers hold its pins; it then shuts down by itself. Until then "peers drain --undo"
cancels the removal. If too few peers are left for its pins, the removal is refused.

An unreachable peer, and with --force any peer, is removed at once. The command first
prints how many pins may lose their last replica; "peers check" tells that beforehand.

A removal after which the reachable peers would be no majority is refused, also with
--force: remove the unreachable peers first. For a peer that is not a member the
command prints a warning, and succeeds.

${WATCH_HELP}`
  static override argsUsage = '<peer ID> [peer ID 2]...'
  static override args = { peer: Args.string() }
  static override flags = {
    force: Flags.boolean({ description: 'remove it at once, even if pins lose their last replica' }),
  }

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(PeersRm)
    const peers = eachArgument(argv, peerArgument)
    const { client } = await this.session(flags)
    await this.forEach(peers, (peer) => remove(client, peer, flags.force))
  }
}

const VIEW: ProgressView<PeerRemoval> = {
  line: ({ moved, pending }) => `${countOf(moved, 'pin')} given to other peers, ${pending} still needed on this one`,
  notices: ({ lastReplicas, stuck, waitingFor }) => [
    lastReplicasText(lastReplicas),
    stuckText(stuck),
    stuck?.count ? 'to give up the copies of stuck pins on this peer, run the command again with --force' : '',
    waitingFor ? `waiting for: ${waitingFor}` : '',
  ],
  isFinal: ({ isRemoved }) => isRemoved,
}

async function remove(client: RestClient, peer: PeerId, isForced: boolean): Promise<void> {
  try {
    const last = await watch(client.peerRemoval(peer, { isForced }), VIEW)
    if (last.wasMember === false) warnOfStranger(peer)
    if (last.moved + last.short > 0) process.stderr.write(`${summaryText(allVisible(last))}\n`)
  } catch (err) {
    // An earlier release reports it as an error.
    if (err instanceof RestError && err.code === 'NOT_A_MEMBER') return warnOfStranger(peer)
    if (!isUnknownRoute(err)) throw err
    // A Go peer removes a peer without reporting progress.
    await client.peerRemove(peer)
  }
}

function warnOfStranger(peer: PeerId): void {
  process.stderr.write(`warning: ${peer} is not a member of this cluster: nothing was removed\n`)
}

function summaryText({ moved, pending, short, why }: PeerRemoval): string {
  const copying = pending === 0 ? '' : `; still to be copied: ${pending}, see \`status --under-replicated\``
  const given = `given to other peers: ${countOf(moved, 'pin')}${copying}`
  return short === 0 ? given : `${given}\nunder-replicated now: ${countOf(short, 'pin')}. ${why}`.trimEnd()
}
