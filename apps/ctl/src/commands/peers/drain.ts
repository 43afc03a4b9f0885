import { Args, Flags } from '@cluster/cli'
import type { PeerDrain } from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import { escapeStrings } from '../../format/escape.ts'
import { countOf } from '../../format/human.ts'
import { jobLine, jobNotices } from '../../format/moves.ts'
import { keptForUndoText } from '../../format/replicas.ts'
import { PEER_HELP, peersArgument } from '../../peer-arguments.ts'
import { type ProgressView, WATCH_HELP, watch } from '../../watch.ts'
import { BaseCommand } from '../base-command.ts'

export class PeersDrain extends BaseCommand {
  static override summary = 'move the pins of a peer to other peers'
  static override description = `
This command marks a peer as draining, and waits until other peers hold its pins. The
peer stays in the cluster, and gets no new pins until --undo. Pins with replication
factor -1 stay on it.

${PEER_HELP}

${WATCH_HELP}`
  static override argsUsage = '<peer> [peer 2]...'
  static override args = { peer: Args.string() }
  static override flags = {
    undo: Flags.boolean({
      description: 'allow new allocations to the peer again; also cancels a pending "peers rm"',
      exclusive: ['force', 'dry-run'],
    }),
    force: Flags.boolean({
      description: 'drain even if too few other peers remain; pins that cannot move stay on the drained peer',
    }),
    'dry-run': Flags.boolean({ description: 'only print how many pins would move' }),
  }

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(PeersDrain)
    const { undo, force: isForced, 'dry-run': isDryRun } = flags
    const { client, out } = await this.session(flags)
    const peers = await peersArgument(client, argv)
    await this.forEach(peers, async (peer) => {
      if (undo) return client.peerUndrain(peer)
      const progress = client.peerDrain(peer, { isForced, isDryRun })
      if (isDryRun) return out.stream(progress, ROUTES.drain.answer.codec, planText)
      process.stderr.write(`${summaryText(escapeStrings(await watch(progress, VIEW)))}\n`)
    })
  }
}

const VIEW: ProgressView<PeerDrain> = {
  line: jobLine,
  notices: (update) => [keptForUndoText(update.keptForUndo), ...jobNotices(update)],
  isFinal: ({ pending }) => pending === 0,
}

const stayingLines = ({ short, why, everywhere }: PeerDrain): readonly string[] => [
  ...(everywhere > 0 ? [`not moved (allocated to all peers): ${countOf(everywhere, 'pin')}`] : []),
  ...(short > 0 ? [`not moved (no other peer can take them): ${countOf(short, 'pin')}. ${why}`.trimEnd()] : []),
]

const planText = (plan: PeerDrain): string =>
  [
    `would move to other peers: ${countOf(plan.pending, 'pin')}`,
    ...stayingLines(plan),
    keptForUndoText(plan.keptForUndo),
  ]
    .join('\n')
    .trimEnd()

const summaryText = (last: PeerDrain): string =>
  [`reallocated to other peers: ${countOf(last.moved, 'pin')}`, ...stayingLines(last)].join('\n')
