import { Flags } from '@cluster/cli'
import { toStdout } from '../download/output.ts'
import { resolveEach, resolvePath } from '../pin-names.ts'
import { BaseCommand } from './base-command.ts'

export class Cat extends BaseCommand {
  static override summary = 'Print the content of files'
  static override description = `
This command writes files to standard output. It works through any peer, also
one to which the pin is not allocated. A path can start with the name of a pin,
as in website/index.html.

If a download is cut short, the exit code is not 0. Errors go to standard error.`
  static override argsUsage = '<CID|Path|Name>...'
  static override flags = {
    offset: Flags.integer({ min: 0, description: 'number of bytes to skip in each file' }),
    length: Flags.integer({ min: 0, description: 'maximum number of bytes to print of each file' }),
  }

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(Cat)
    const session = await this.session(flags)
    const { client } = session
    const paths = await resolveEach(argv, (text) => resolvePath(session, text))
    for (const path of paths) await toStdout(path, client.cat(path, { offset: flags.offset, length: flags.length }))
  }
}
