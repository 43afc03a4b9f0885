import { Flags } from '@cluster/cli'
import { BaseCommand } from '../base-command.ts'

export class StateCleanup extends BaseCommand {
  static override summary = 'remove persistent data'
  static override description = `
Removes the consensus data of this peer, including the pinset. The next start
behaves like a first start. The old data is kept as raft.old.N or crdt.old.N,
from which "state export --old N" reads the pinset.`

  static override flags = { force: Flags.boolean({ char: 'f', description: 'skip confirmation prompt' }) }
  static override strict = true

  async run(): Promise<void> {
    const { flags } = await this.parse(StateCleanup)
    const session = this.session(flags)
    const { during } = await import('../../failure.ts')
    const { confirm } = await import('../../prompt.ts')
    const { storedStateOf } = await import('../../state/stored-state.ts')
    const { withStoppedPeer } = await import('../../state/with-peer.ts')
    await withStoppedPeer(session, this.say, async (peer) => {
      const question = 'The peer state will be removed.  Existing pins may be lost. Continue? [y/n]:'
      if (!session.force && !(await confirm(process.stdin, process.stdout, question))) return
      await during('cleaning state', () => storedStateOf(peer, session.logger).clean())
      session.logger.info('data correctly cleaned up')
    })
  }
}
