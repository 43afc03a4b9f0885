import { writeFile } from 'node:fs/promises'
import { posix } from 'node:path'
import { Args, Flags } from '@cluster/cli'
import { DownloadError } from '../client-error.ts'
import { toStdout } from '../download/output.ts'
import { withProgress } from '../download/progress.ts'
import { save } from '../download/save.ts'
import { escapeForTerminal } from '../format/escape.ts'
import { resolveContent } from '../pin-names.ts'
import { StatusLine } from '../status-line.ts'
import { BaseCommand } from './base-command.ts'

export class Get extends BaseCommand {
  static override summary = 'Download a file or directory, or export a CAR'
  static override description = `
This command saves content under the last name in its path, or as --output. It
works through any peer, also one to which the pin is not allocated. A path can
start with the name of a pin, as in website/index.html.

If --output is an existing directory, a file is saved in it, and the entries of
a directory are added to it, as with "ipfs get". Nothing appears before the
download is complete, and nothing is replaced unless you use --force.

Content added with --preserve-mode and --preserve-mtime gets its permissions
and times back. As with tar, the umask applies: run "umask 0" first to restore
write access for others. Setuid and setgid are never restored. Directories that
already exist keep their permissions.

"--format car" exports the DAG, which "add --format car" imports again.`
  static override argsUsage = '<CID|Path|Name>'
  static override args = { path: Args.string() }
  static override strict = true
  static override flags = {
    output: Flags.string({
      char: 'o',
      description: 'the file or directory to create, an existing directory to save in, or - for standard output',
    }),
    format: Flags.option({ options: ['car', 'tar', 'raw'] as const })({
      description: 'save a CAR, a tar archive or the root block, instead of the files',
    }),
    force: Flags.boolean({ description: 'replace existing files. Directories are never replaced' }),
  }

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Get)
    const { format } = flags
    const session = await this.session(flags)
    const { client, out } = session
    const { path, named } = await resolveContent(session, args.path ?? '')
    const typed = named === undefined ? path : (args.path ?? '')
    const name = `${posix.basename(posix.normalize(typed))}${format ? `.${format}` : ''}`
    const target = flags.output || `./${name}`
    if (target === '-') return toStdout(path, format ? client.download(path, { format }) : client.cat(path))
    const { untar } = await import('../download/untar.ts')
    const chunks = withProgress(new StatusLine(), (onSize) =>
      client.download(path, { format: format ?? 'tar', onSize }),
    )
    const options = { isForced: flags.force, name: flags.output ? name : undefined }
    const output = await save(target, options, (to, onFile) => {
      if (!format) return untar(chunks, to, onFile)
      onFile()
      return writeFile(to, chunks, { flush: true })
    }).catch((err: unknown) => {
      throw new DownloadError(`saving ${target}`, err)
    })
    if (out.isJson) out.json(JSON.stringify({ path, output }))
    else out.line(`saved ${escapeForTerminal(output)}`)
  }
}
