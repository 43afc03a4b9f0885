import { Args, Flags, UsageError } from '@cluster/cli'
import { BaseCommand } from '../base-command.ts'

export class StateRestore extends BaseCommand {
  static override summary = 'make the state of this stopped peer what a backup says'
  static override description = `
Reads a file of "ipfs-cluster-ctl backup", also from a pipe, or from the standard
input as "-". It verifies the whole backup, and tells how many pins that adds,
changes and removes; --dry-run lists them, and ends with that.

Afterwards this peer is the only member of a new cluster, whatever init_peerset
says. Start it, run "state cleanup" on the others, and start them with
--bootstrap. Their pins wait for them for repin_grace_period.

Where the cluster runs, use "ipfs-cluster-ctl restore" instead: all peers keep
running.`

  static override args = { file: Args.string({ description: 'the backup, or - for the standard input' }) }

  static override flags = {
    'dry-run': Flags.boolean({ description: 'list what would be added, changed and removed, and change nothing' }),
    force: Flags.boolean({ char: 'f', description: 'skip confirmation prompt' }),
    'replication-min': Flags.integer({
      aliases: ['rmin'],
      description: 'replace the minimum replication factor of every pin, except those with -1',
    }),
    'replication-max': Flags.integer({
      aliases: ['rmax'],
      description: 'replace the maximum replication factor of every pin, except those with -1; lowers a higher minimum',
    }),
  }

  async run(): Promise<void> {
    const { args, flags } = await this.parse(StateRestore)
    if (args.file === undefined) throw new UsageError('state restore needs the file of a backup')
    const { runRestore } = await import('../../state/run-restore.ts')
    const { parseFactors } = await import('../../state/restored-pins.ts')
    await runRestore({
      session: this.session(flags),
      file: args.file,
      isDryRun: flags['dry-run'],
      factors: parseFactors(flags['replication-min'], flags['replication-max']),
      say: this.say,
      input: process.stdin,
      output: process.stdout,
    })
  }
}
