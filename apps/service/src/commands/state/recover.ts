import { Flags } from '@cluster/cli'
import { BaseCommand } from '../base-command.ts'

export class StateRecover extends BaseCommand {
  static override summary = 'go on without peers that are lost for good'
  static override description = `
For a cluster that has lost its majority and will not get it back. Makes this
peer, and those given with --peers, the whole peerset; all data that this peer
has is kept.

Stop all peers that are left, run it on each of them with the same lists, then
start them. Peers whose disks are empty come back by themselves if --readmit
names them. A peer with old data stays out: clean its state, then let it
join with --bootstrap. Pins that only the lost peers had are lost.`

  static override flags = {
    peers: Flags.string({ description: 'comma-separated ids of the other peers that are left' }),
    readmit: Flags.string({ description: 'comma-separated ids of peers that lost their data and are to come back' }),
    force: Flags.boolean({ char: 'f', description: 'skip confirmation prompt' }),
  }

  async run(): Promise<void> {
    const { flags } = await this.parse(StateRecover)
    const session = this.session(flags)
    const { during } = await import('../../failure.ts')
    const { Prompt } = await import('../../prompt.ts')
    const { parsePeerIds, recoverPeerset } = await import('../../state/recover.ts')
    const { withStoppedPeer } = await import('../../state/with-peer.ts')
    const left = parsePeerIds(flags.peers ?? '')
    const readmitted = parsePeerIds(flags.readmit ?? '', '--readmit')
    await withStoppedPeer(session, this.say, async (peer) => {
      const prompt = new Prompt(process.stdin, process.stdout)
      const question = 'All other peers will be forgotten.  What only they had is lost. Continue? [y/n]:'
      const goOn = session.force || (await prompt.confirm(question))
      await prompt.close()
      if (!goOn) return
      const recovery = { left, readmitted }
      const { servers } = await during('recovering', () => recoverPeerset(peer, recovery, session.logger))
      const idsOf = (suffrage: string) => servers.filter((server) => server.suffrage === suffrage).map(({ id }) => id)
      session.logger.info(`the peerset is now ${idsOf('voter').join(', ')}: start them`)
      if (readmitted.length > 0)
        session.logger.info(`${idsOf('non-voter').join(', ')} come back by themselves when their disks are empty`)
    })
  }
}
