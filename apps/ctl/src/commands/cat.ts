import { Flags } from '@cluster/cli'
import { EXIT, SilentExit } from '../client-error.ts'
import { toStdout } from '../download/output.ts'
import { resolveEach } from '../pin-names.ts'
import { atFlag } from '../versions/at.ts'
import { contentOf } from '../versions/read.ts'
import { BaseCommand } from './base-command.ts'

export class Cat extends BaseCommand {
  static override summary = 'Print the content of files'
  static override description = `
This command writes files to standard output. It works through any peer, also
one to which the pin is not allocated. A path can start with the name of a pin,
as in website/index.html. s3://BUCKET/KEY reads an object of a bucket.

If a download is cut short, the exit code is not 0. It is 6 after printing a
version that is incomplete. Errors go to standard error.`
  static override argsUsage = '<CID|Path|Name>...'
  static override flags = {
    ...atFlag,
    offset: Flags.integer({ min: 0, description: 'number of bytes to skip in each file' }),
    length: Flags.integer({ min: 0, description: 'maximum number of bytes to print of each file' }),
  }

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(Cat)
    const session = await this.session(flags)
    const { client } = session
    const files = await resolveEach(argv, (text) => contentOf(session, text, flags))
    for (const { path, reading } of files)
      await reading(() => toStdout(path, client.cat(path, { offset: flags.offset, length: flags.length })))
    for (const { isIncomplete } of files) if (await isIncomplete()) throw new SilentExit(EXIT.incomplete)
  }
}
