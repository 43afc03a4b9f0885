import { BaseCommand } from './base-command.ts'

/** Lists the paths of all commands, for scripts. */
export class Commands extends BaseCommand {
  static override hidden = true
  static override summary = 'List all commands'
  static override strict = true

  async run(): Promise<void> {
    await this.parse(Commands)
    const paths = new Set<string>()
    for (const id of Object.keys(this.program.commands)) {
      const segments = id.split(':')
      for (let n = 1; n <= segments.length; n++) paths.add(segments.slice(0, n).join(' '))
    }
    for (const path of [...paths, 'help']) process.stdout.write(`ipfs-cluster-ctl ${path}\n`)
  }
}
