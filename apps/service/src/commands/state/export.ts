import { Flags } from '@cluster/cli'
import { BaseCommand } from '../base-command.ts'

export class StateExport extends BaseCommand {
  static override summary = 'save the state to a JSON file'
  static override description = `
Writes the pinset of this stopped peer to a file or to standard output, one
JSON object per line.

If the peer cannot start because its log, snapshot or DAG is corrupt, and no other
peer has the pins, --damaged exports the pins that are still in its pinset.
Then run "state cleanup" and "state import" to create a new cluster from them.
A crdt peer that has never been synced also needs --damaged.

A join, a removal, "state cleanup" and "state import" keep the former data as
raft.old.N or crdt.old.N, where 0 is the newest. --old N exports its pinset.`

  static override flags = {
    file: Flags.string({ char: 'f', default: '', description: 'writes to an output file' }),
    old: Flags.integer({ min: 0, helpValue: 'N', description: 'export the former data in raft.old.N or crdt.old.N' }),
    damaged: Flags.boolean({ description: 'skip a corrupt log, snapshot or DAG' }),
  }

  /** In this command, `-f` is short for `--file`, so redefine `--force` without a short name. */
  static override baseFlags = {
    ...BaseCommand.baseFlags,
    force: Flags.boolean({ hidden: true, description: 'no effect; accepted for compatibility' }),
  }
  static override strict = true

  async run(): Promise<void> {
    const { flags } = await this.parse(StateExport)
    const session = this.session(flags)
    const { writeOutput } = await import('../../state/output.ts')
    const { during } = await import('../../failure.ts')
    const { assertNotCleaned, storedStateOf } = await import('../../state/stored-state.ts')
    const { withStoredPinset } = await import('../../state/with-peer.ts')
    await withStoredPinset(session, this.say, async (peer) => {
      const lines = storedStateOf(peer, session.logger).lines({ withoutLog: flags.damaged, old: flags.old })
      if (flags.file !== '' && flags.old === undefined) await assertNotCleaned(peer.config, flags.file)
      await during('exporting state', () => writeOutput(lines, flags.file))
    })
    session.logger.info('state successfully exported')
  }
}
