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
raft.old.N or crdt.old.N, where 0 is the newest. --old N exports its pinset.

"ipfs-cluster-ctl pin import" adds only ordinary pins to a running cluster. For
sharded content, named pins, sites and accounts, export with --backup, and use
"ipfs-cluster-ctl restore --merge".`

  static override flags = {
    file: Flags.string({ char: 'f', default: '', description: 'writes to an output file' }),
    old: Flags.integer({ min: 0, helpValue: 'N', description: 'export the former data in raft.old.N or crdt.old.N' }),
    backup: Flags.boolean({ description: 'add the checksum that "ipfs-cluster-ctl restore" requires' }),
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
    const { writeExport } = await import('../../state/output.ts')
    const { during } = await import('../../failure.ts')
    const { assertNotCleaned, storedStateOf } = await import('../../state/stored-state.ts')
    const { withStoredPinset } = await import('../../state/with-peer.ts')
    const { withTrailer } = await import('@cluster/runtime/backup')
    const { systemClock } = await import('@cluster/runtime')
    await withStoredPinset(session, this.say, async (peer) => {
      const lines = storedStateOf(peer, session.logger).lines({ withoutLog: flags.damaged, old: flags.old })
      if (flags.file !== '' && flags.old === undefined) await assertNotCleaned(peer.config, flags.file, flags.backup)
      // An export can include uncommitted entries, so it stands for no point in a cluster's log.
      const facts = { cluster: null, index: 0, time: new Date(systemClock.now()).toISOString() }
      await during('exporting state', () => writeExport(flags.backup ? withTrailer(lines, facts) : lines, flags.file))
    })
    session.logger.info('state successfully exported')
  }
}
