import { Args, Flags, UsageError } from '@cluster/cli'
import { BaseCommand } from '../base-command.ts'

export class StateRestore extends BaseCommand {
  static override summary = 'make the state of this stopped peer what a backup says'
  static override description = `
Reads a file of "ipfs-cluster-ctl backup". First it tells how many pins that adds,
changes and removes; --dry-run lists them, and ends with that.

Afterwards this peer is a cluster of its own, as after "state import". Where the
cluster runs, use "ipfs-cluster-ctl restore" instead: all peers keep running.`

  static override args = { file: Args.string({ description: 'the backup' }) }

  static override flags = {
    'dry-run': Flags.boolean({ description: 'list what would be added, changed and removed, and change nothing' }),
    force: Flags.boolean({ char: 'f', description: 'skip confirmation prompt' }),
  }

  async run(): Promise<void> {
    const { args, flags } = await this.parse(StateRestore)
    if (args.file === undefined) throw new UsageError('state restore needs the file of a backup')
    const { runRestore } = await import('../../state/run-restore.ts')
    await runRestore({
      session: this.session(flags),
      file: args.file,
      isDryRun: flags['dry-run'],
      say: this.say,
      input: process.stdin,
      output: process.stdout,
    })
  }
}
