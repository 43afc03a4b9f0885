import { Args, Flags, UsageError } from '@cluster/cli'
import type { Leftover, PeerId, PeerRemoval, RemovalPlan } from '@cluster/interface'
import { type RestClient, RestError } from '@cluster/rest-api/client'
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
drain --undo" cancels the removal.

The removal is rejected if too few peers would remain for the minimum of a pin, or if a pin
that should have several copies would be left with one. --allow-one-copy accepts both, and
still waits until the remaining copies were read. Several peers are judged together.

The command first warns if the cluster will not survive the failure of a peer afterwards.
In the end, it lists what the removed machine still has, and how to revoke that.

An unreachable peer is removed as soon as one other replica of each of its pins has been
read. If it may have the last replica of a pin, the command fails and names the pins;
"peers check" shows them in advance. Only --force gives up a last replica: it removes any
peer immediately.

A removal that would leave the cluster without a quorum of reachable peers is rejected,
even with --force: remove the unreachable peers first. If the peer is not a member, the
command prints a warning and succeeds. That ID then counts as removed too.

A crdt cluster has no membership. There, this command retires a trusted peer that is gone
for good: the others stop dialing it and waiting for it, and move its pins. It fails for a
peer that is online: use "peers drain", stop the peer, and wait until "peers ls" no longer
lists it. A retired peer that returns takes part again.

${PEER_HELP}

${WATCH_HELP}`
  static override argsUsage = '<peer> [peer 2]...'
  static override args = { peer: Args.string() }
  static override flags = {
    'allow-one-copy': Flags.boolean({ description: 'accept that pins are left with fewer copies, or with only one' }),
    force: Flags.boolean({ description: 'remove the peer immediately, even if pins lose their last replica' }),
  }

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(PeersRm)
    const { client } = await this.session(flags)
    const peers = await peersArgument(client, argv, { isRemoval: true })
    const consent = { isForced: flags.force, allowsOneCopy: flags['allow-one-copy'] }
    const plan = await planOf(client, peers)
    if (plan !== undefined) announce(plan, consent)
    else if (consent.allowsOneCopy && !consent.isForced) throw new UsageError(NO_ONE_COPY)
    const outcomes: Outcome[] = []
    try {
      await this.forEach(peers, async (peer) => {
        outcomes.push(await remove(client, peer, consent))
      })
    } finally {
      if (plan?.leftovers.length) process.stderr.write(leftoversText(plan.leftovers, outcomes))
    }
  }
}

/** Such a peer would drop the flag, and an upgraded one would then wait for a second copy forever. */
const NO_ONE_COPY =
  'the contacted peer runs Go or release 2.0.0, which ignore --allow-one-copy: nothing was removed. Fix: send the command to an upgraded peer with --host. If no peer is upgraded, omit the flag'

interface Consent {
  readonly isForced: boolean
  readonly allowsOneCopy: boolean
}

/** Ask for it before the removal, since the contacted peer may be the one that goes. */
async function planOf(client: RestClient, peers: readonly PeerId[]): Promise<RemovalPlan | undefined> {
  try {
    return escapeStrings(await client.removalPlan(peers))
  } catch (err) {
    // Go peers and those of release 2.0.0 have no plan.
    if (isUnknownRoute(err)) return undefined
    throw err
  }
}

function announce({ peers, onlyCopies, warnings }: RemovalPlan, { isForced, allowsOneCopy }: Consent): void {
  if (onlyCopies.count > 0 && !isForced && !allowsOneCopy) {
    // The peer refuses a single removal itself. Of several, it would refuse only the last, when the others have already
    // cost their copies.
    if (peers.length === 1) return
    const why = `removing these ${peers.length} peers would leave at most one copy of ${countOf(onlyCopies.count, 'pin')}, so none was removed. To accept that, add --allow-one-copy`
    throw new RestError(409, why, 'ONLY_COPY')
  }
  for (const warning of warnings) process.stderr.write(`warning: after this removal, ${warning}\n`)
}

type Outcome = 'removed' | 'locked out' | 'unchanged'

function leftoversText(leftovers: readonly Leftover[], outcomes: readonly Outcome[]): string {
  const machines = outcomes.filter((outcome) => outcome !== 'unchanged').length
  if (machines === 0) return ''
  const machine = `${machines === 1 ? 'The' : 'Each'} removed machine${outcomes.includes('removed') ? '' : ', if it ever was a member,'}`
  return `${machine} still has:\n${leftovers.map(({ what, fix }) => `  - ${what}. ${fix}\n`).join('')}`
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

async function remove(client: RestClient, peer: PeerId, consent: Consent): Promise<Outcome> {
  try {
    const last = await watch(client.peerRemoval(peer, consent), VIEW)
    if (last.wasMember === false) warnNotMember(peer, last)
    if (last.moved + last.short > 0) process.stderr.write(`${summaryText(escapeStrings(last))}\n`)
    return last.wasMember !== false ? 'removed' : last.isLockedOut ? 'locked out' : 'unchanged'
  } catch (err) {
    if (!isUnknownRoute(err)) throw err
    // Go peers cannot stream the progress of a removal, so fall back to the plain request.
    await client.peerRemove(peer)
    return 'removed'
  }
}

function warnNotMember(peer: PeerId, { isLockedOut }: PeerRemoval): void {
  const effect = isLockedOut
    ? 'that ID is now locked out. Until you rotate the secret, new peers need `peers invite`, and the secret alone gives no access to the API'
    : 'nothing was removed'
  process.stderr.write(`warning: ${peer} is not a member of this cluster: ${effect}\n`)
}

function summaryText({ moved, pending, short, why }: PeerRemoval): string {
  const replicating = pending === 0 ? '' : `; still being replicated: ${pending}, see \`status --under-replicated\``
  const reallocated = `reallocated to other peers: ${countOf(moved, 'pin')}${replicating}`
  return short === 0 ? reallocated : `${reallocated}\nunder-replicated now: ${countOf(short, 'pin')}. ${why}`.trimEnd()
}
