import { Args } from '@cluster/cli'
import { ROUTES } from '@cluster/interface/api'
import { BaseCommand } from '../base-command.ts'

export class LogLevel extends BaseCommand {
  static override summary = 'print or change the log levels of the contacted peer'
  static override description = `
Without an argument, this command prints the log levels of the contacted peer: first
the global level, then those of individual components. With an argument, it changes
them until the peer restarts:

$ ipfs-cluster-ctl log level info,pintracker:debug`
  static override argsUsage = '[LEVEL | COMPONENT:LEVEL,...]'
  static override args = { levels: Args.string() }
  static override strict = true

  async run(): Promise<void> {
    const { args, flags } = await this.parse(LogLevel)
    const { client, out } = await this.session(flags)
    const levels = await (args.levels === undefined ? client.logLevels() : client.setLogLevels(args.levels))
    out.value(levels, ROUTES.logLevels.answer.codec, (text) => text.replaceAll(',', '\n'))
  }
}
