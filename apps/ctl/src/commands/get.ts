import { writeFile } from 'node:fs/promises'
import { posix } from 'node:path'
import { Args, Flags } from '@cluster/cli'
import { filePathArgument } from '../arguments.ts'
import { DownloadError } from '../client-error.ts'
import { toStdout } from '../download/output.ts'
import { withProgress } from '../download/progress.ts'
import { checkFileName, save } from '../download/save.ts'
import { escapeForTerminal } from '../format/escape.ts'
import { resolveName } from '../pin-names.ts'
import { StatusLine } from '../status-line.ts'
import { BaseCommand } from './base-command.ts'

export class Get extends BaseCommand {
  static override summary = 'Download a file or directory, or export a CAR'
  static override description = `
This command saves content under the last name in its path, or as --output. It
works through any peer, also one to which the pin is not allocated. A path can
start with the name of a pin, as in website/index.html.

The file or directory appears only once it is complete. Nothing is written
outside it, and nothing is replaced unless you use --force.

"--format car" exports the DAG, which "add --format car" imports again.`
  static override argsUsage = '<CID|Path|Name>'
  static override args = { path: Args.string() }
  static override strict = true
  static override flags = {
    output: Flags.string({ char: 'o', description: 'the file or directory to create, or - for standard output' }),
    format: Flags.option({ options: ['car', 'tar', 'raw'] as const })({
      description: 'save a CAR, a tar archive or the root block, instead of the files',
    }),
    force: Flags.boolean({ description: 'replace an existing file. Directories are never replaced' }),
  }

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Get)
    const { format } = flags
    const session = await this.session(flags)
    const { client, out } = session
    const { path, named } = await resolveName(session, args.path ?? '', filePathArgument)
    const typed = named === undefined ? path : (args.path ?? '')
    const target = flags.output || `./${posix.basename(posix.normalize(typed))}${format ? `.${format}` : ''}`
    if (target === '-') return toStdout(path, format ? client.download(path, { format }) : client.cat(path))
    const { untar } = await import('../download/untar.ts')
    const chunks = withProgress(new StatusLine(), (onSize) =>
      client.download(path, { format: format ?? 'tar', onSize }),
    )
    const onFile = () => checkFileName(target)
    try {
      if (format) onFile()
      await save(target, flags.force, (to) =>
        format ? writeFile(to, chunks, { flush: true }) : untar(chunks, to, onFile),
      )
    } catch (err) {
      throw new DownloadError(`saving ${target}`, err)
    }
    if (out.isJson) out.json(JSON.stringify({ path, output: target }))
    else out.line(`saved ${escapeForTerminal(target)}`)
  }
}
