import { Flags } from '@cluster/cli'
import { eachArgument, filePathArgument } from '../arguments.ts'
import { toStdout } from '../download/output.ts'
import { BaseCommand } from './base-command.ts'

export class Cat extends BaseCommand {
  static override summary = 'Print the content of files'
  static override description = `
This command writes files to standard output. It works through any peer, also
one to which the pin is not allocated.

If a download is cut short, the exit code is not 0. Errors go to standard error.`
  static override argsUsage = '<CID|Path>...'
  static override flags = {
    offset: Flags.integer({ min: 0, description: 'number of bytes to skip in each file' }),
    length: Flags.integer({ min: 0, description: 'maximum number of bytes to print of each file' }),
  }

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(Cat)
    const paths = eachArgument(argv, filePathArgument)
    const { client } = await this.session(flags)
    for (const path of paths) await toStdout(path, client.cat(path, { offset: flags.offset, length: flags.length }))
  }
}
