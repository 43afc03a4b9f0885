import { Args, Flags } from '@cluster/cli'
import { BaseCommand } from '../base-command.ts'

export class StateImport extends BaseCommand {
  static override summary = "load the state from a file produced by 'export'"
  static override description = `
Replaces the pinset of this stopped peer by the pins of a file, or of the
standard input. Nothing is changed before all of it was read; the old state is
kept beside the new one as raft.old.N.

Afterwards this peer is a cluster of its own: clean up the other peers and let
them join it. With an init_peerset, import the same file on each of its peers
instead.`

  static override args = {
    file: Args.string({ description: 'the file to import' }),
  }

  static override flags = {
    force: Flags.boolean({ char: 'f', description: 'skips confirmation prompt' }),
    'replication-min': Flags.integer({
      aliases: ['rmin'],
      default: 0,
      description: 'Overwrite replication-factor-min for all pins on import',
    }),
    'replication-max': Flags.integer({
      aliases: ['rmax'],
      default: 0,
      description: 'Overwrite replication-factor-max for all pins on import',
    }),
    allocations: Flags.string({
      aliases: ['allocs'],
      default: '',
      description: 'Overwrite allocations for all pins on import. Comma-separated list of peer IDs',
    }),
    'allow-empty': Flags.boolean({ description: 'take a file without pins, which empties the pinset' }),
  }

  async run(): Promise<void> {
    const { args, flags } = await this.parse(StateImport)
    const { runImport } = await import('../../state/run-import.ts')
    await runImport({
      session: this.session(flags),
      file: args.file,
      replicationFactorMin: flags['replication-min'],
      replicationFactorMax: flags['replication-max'],
      allocations: flags.allocations,
      allowEmpty: flags['allow-empty'],
      say: this.say,
      input: process.stdin,
      output: process.stdout,
    })
  }
}
