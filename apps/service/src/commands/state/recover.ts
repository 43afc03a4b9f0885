import { Flags, UsageError } from '@cluster/cli'
import { BaseCommand } from '../base-command.ts'

export class StateRecover extends BaseCommand {
  static override summary = 'recover from a permanent loss of quorum'
  static override description = `
Use this when a raft cluster has permanently lost its quorum. It replaces the peerset
with this peer and those given with --peers. All data on this peer is kept.

Stop all surviving peers. Run this command on each of them, with the other
survivors in --peers and with the same --readmit list. Then start all of them:
the first election needs every survivor. The command refuses if a peer that it
would leave out is running, or a survivor that was not recovered with the same lists.

Peers with empty disks rejoin automatically if --readmit lists them. A peer with
old data is not readmitted: run "state cleanup" on it, then start it with
--bootstrap. Pins that only the lost peers had are lost.`

  static override flags = {
    peers: Flags.string({ description: 'comma-separated names or IDs of the other surviving peers' }),
    readmit: Flags.string({
      description: 'comma-separated names or IDs of peers that lost their data and should rejoin',
    }),
    'keep-second-cluster': Flags.boolean({
      description: 'after a split brain, keep this side although an older cluster lists this peer',
    }),
    force: Flags.boolean({ char: 'f', description: 'skip confirmation prompt' }),
  }
  static override strict = true

  async run(): Promise<void> {
    const { flags } = await this.parse(StateRecover)
    const session = this.session(flags)
    const { raftOf } = await import('../../config/consensus.ts')
    const { checkPeerstore } = await import('../../doctor/files.ts')
    const { during } = await import('../../failure.ts')
    const { confirm } = await import('../../prompt.ts')
    const { parsePeerIds, recoverPeerset } = await import('../../state/raft/recover.ts')
    const { withStoppedPeer } = await import('../../state/with-peer.ts')
    await withStoppedPeer(session, this.say, async (peer) => {
      raftOf(peer.config, 'just start it: a crdt cluster needs no quorum, and any peer can pin on its own')
      const survivors = await parsePeerIds(flags.peers ?? '', '--peers', peer, session.logger)
      const readmitted = await parsePeerIds(flags.readmit ?? '', '--readmit', peer, session.logger)
      const question =
        'Peers not listed in --peers or --readmit will be removed from the cluster. Pins that only they had will be lost. Continue? [y/n]:'
      if (!session.force && !(await confirm(process.stdin, process.stdout, question)))
        throw new UsageError('nothing was recovered. Fix: answer y, or add --force')
      const { value: addresses } = await checkPeerstore(session.folder, peer, peer.identity.id)
      const recovery = { survivors, readmitted, addresses, keepsSecondCluster: flags['keep-second-cluster'] }
      const { servers } = await during('recovering', () => recoverPeerset(peer, recovery, session.logger))
      const idsOf = (suffrage: string) => servers.filter((server) => server.suffrage === suffrage).map(({ id }) => id)
      session.logger.info(`the peerset is now ${idsOf('voter').join(', ')}: start these peers`)
      if (readmitted.length > 0)
        session.logger.info(`${idsOf('non-voter').join(', ')} will rejoin automatically when started with empty disks`)
    })
  }
}
