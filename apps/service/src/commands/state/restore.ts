import { Args, Flags, UsageError } from '@cluster/cli'
import { BaseCommand } from '../base-command.ts'

export class StateRestore extends BaseCommand {
  static override summary = 'restore the state of this stopped peer from a pinset backup'
  static override description = `
Reads the output of "ipfs-cluster-ctl backup" from a file, a pipe or standard
input ("-"). It verifies the whole backup and reports how many pins it adds,
changes and removes. --dry-run lists those pins without changing anything.
What this peer knows to be revoked, suspended, removed or stopped stays so.

With raft, this peer is then the only member of a new cluster, regardless of
init_peerset. Start it, run "state cleanup" on the other peers, and start them
with --bootstrap. Pins that are allocated to the other peers are not reallocated
until repin_grace_period ends. With crdt, the other peers need "state cleanup"
before this one starts, or else their pins are merged with the backup.

If the cluster is running, use "ipfs-cluster-ctl restore" instead, which needs
no downtime.`

  static override args = { file: Args.string({ description: 'the backup file, or - for standard input' }) }

  static override flags = {
    'dry-run': Flags.boolean({
      description: 'list what would be added, changed and removed, without changing anything',
    }),
    force: Flags.boolean({ char: 'f', description: 'skip confirmation prompt' }),
    'allow-public-backups': Flags.boolean({
      description: 'accept that strangers can read backups, like "ipfs-cluster-ctl public-backups allow"',
    }),
    'replication-min': Flags.integer({
      aliases: ['rmin'],
      description: 'replace the minimum replication factor of every pin, except pins that are replicated to all peers',
    }),
    'replication-max': Flags.integer({
      aliases: ['rmax'],
      description:
        'replace the maximum replication factor of every pin, except pins that are replicated to all peers. A minimum above this value is lowered to it',
    }),
  }
  static override strict = true

  async run(): Promise<void> {
    const { args, flags } = await this.parse(StateRestore)
    if (args.file === undefined) throw new UsageError('state restore needs a backup file')
    const { runRestore } = await import('../../state/run-restore.ts')
    const { parseFactors } = await import('../../state/restored-pins.ts')
    await runRestore({
      session: this.session(flags),
      file: args.file,
      isDryRun: flags['dry-run'],
      factors: parseFactors(flags['replication-min'], flags['replication-max']),
      allowsPublicBackups: flags['allow-public-backups'],
      say: this.say,
      input: process.stdin,
      output: process.stdout,
    })
  }
}
