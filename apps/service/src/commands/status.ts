import { Flags } from '@cluster/cli'
import type { ExitCode } from '../exit-codes.ts'
import { BaseCommand } from './base-command.ts'

export class Status extends BaseCommand {
  static override summary = 'Prints a one-line status of the running peer'
  static override description = `
Queries the REST API of the peer that uses this configuration directory. The exit
code is 0 if the peer is ready, meaning that it is a member and up to date.`

  static override flags = {
    wait: Flags.string({ default: '0s', description: 'how long to wait for the peer to be ready, such as 30s or 5m' }),
    json: Flags.boolean({ description: 'print the status as JSON' }),
  }

  async run(): Promise<ExitCode> {
    const { flags } = await this.parse(Status)
    const { runStatus, statusJson, statusLine } = await import('../status/run-status.ts')
    const format = flags.json ? statusJson : statusLine
    return runStatus(this.session(flags), flags.wait, (facts) => process.stdout.write(`${format(facts)}\n`))
  }
}
