import { Args, Flags } from '@cluster/cli'
import { BaseCommand } from '../base-command.ts'

export class StateImport extends BaseCommand {
  static override summary = "load the state from a file produced by 'export'"
  static override description = `
Replaces the pinset of this stopped peer with the pins from a file or from
standard input. Nothing changes until all input has been read. The old state
is kept as raft.old.N or crdt.old.N. What this peer knows to be revoked,
suspended, removed or stopped stays so.

With raft, this peer is then a single-peer cluster. Run "state cleanup" on the
other peers and start them with --bootstrap to join it. If init_peerset is set,
import the same file on each listed peer instead.

With crdt, the pins form a new DAG, which other peers merge with theirs: nothing
is unpinned, and removed pins can return. To prevent that, stop the other peers
and run "state cleanup" on them.`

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
      description: 'Overwrite allocations for all pins on import. Comma-separated list of peer names or IDs',
    }),
    'allow-empty': Flags.boolean({ description: 'accept a file without pins, which empties the pinset' }),
    'allow-public-backups': Flags.boolean({
      description: 'accept that strangers can read backups, like "ipfs-cluster-ctl public-backups allow"',
    }),
  }
  static override strict = true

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
      allowsPublicBackups: flags['allow-public-backups'],
      say: this.say,
      input: process.stdin,
      output: process.stdout,
    })
  }
}
