import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { posix } from 'node:path'
import { Args, Flags, narrowStdout } from '@cluster/cli'
import type { RestClient } from '@cluster/rest-api/client'
import { ClientError, DownloadError, EXIT, SilentExit } from '../client-error.ts'
import type { Existing } from '../download/conflicts.ts'
import { Backups } from '../download/of-backup.ts'
import { toStdout } from '../download/output.ts'
import { EVERYTHING, planDownload } from '../download/plan.ts'
import { withProgress } from '../download/progress.ts'
import { placeOf, save, type Target } from '../download/save.ts'
import { hasKeptStage } from '../download/stage.ts'
import { Unsaved } from '../download/unsaved.ts'
import { escapeForTerminal } from '../format/escape.ts'
import type { Named } from '../pin-names.ts'
import { StatusLine } from '../status-line.ts'
import { atFlag } from '../versions/at.ts'
import { commandLine, versionsOf } from '../versions/list.ts'
import { type Content, contentOf, type ReadFlags } from '../versions/read.ts'
import { BaseCommand } from './base-command.ts'

export class Get extends BaseCommand {
  static override summary = 'Download a file or directory, or export a CAR'
  static override description = `
This command saves content under the last name in its path, or as --output. It
works through any peer, also one to which the pin is not allocated. A path can
start with the name of a pin, as in website/index.html. That reads its newest
version, or the one of --at. "find" searches all versions. s3://BUCKET/KEY reads
one object of a bucket.

If --output is an existing directory, a file is saved in it, and the entries of
a directory are added to it, as with "ipfs get". Nothing appears before the
download is complete, and nothing is replaced unless you use --force. Conflicts
are found before the download. To bring back deleted files, and leave all others
as they are, use --missing.

An entry that no peer can read, or that your disk refuses, is named on standard
error, all others are saved, and the exit code is 6. If the connection breaks or
the disk is full, repeat the command: it goes on where it has stopped. Runs of
zeros become holes, so a sparse file stays sparse.

Content added with --preserve-mode and --preserve-mtime gets its permissions
and times back. As with tar, the umask applies: run "umask 0" first to restore
write access for others. An existing directory is narrowed to the stored
permissions if it is empty, and otherwise keeps its own.

A backup made by "save" gets its permissions back whatever the umask, and also
its hard links and, if you are root, its owners. Only a backup gets setuid and
setgid back, and only with the saved owner. Otherwise the exit code is 6.

"--format car" exports the DAG, which "add --format car" imports again.`
  static override argsUsage = '<CID|Path|Name>'
  static override args = { path: Args.string() }
  static override strict = true
  static override flags = {
    ...atFlag,
    output: Flags.string({
      char: 'o',
      description: 'the file or directory to create, an existing directory to save in, or - for standard output',
    }),
    format: Flags.option({ options: ['car', 'tar', 'raw'] as const })({
      description: 'save a CAR, a tar archive or the root block, instead of the files',
    }),
    force: Flags.boolean({ description: 'replace existing files and symlinks. Directories are never replaced' }),
    missing: Flags.boolean({ description: 'download only what does not exist yet, and keep all that does' }),
    'numeric-owner': Flags.boolean({
      description: "restore owners by their numbers and ignore their names, as with tar, or rsync's --numeric-ids",
    }),
  }

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Get)
    const { format, force, missing, 'numeric-owner': isNumeric = false } = flags
    if (missing && (force || flags.output === '-'))
      throw new ClientError('', '--missing keeps existing files, and cannot be combined with --force or "--output -"')
    const session = await this.session(flags)
    const { client, out } = session
    const content = await contentOf(session, args.path ?? '', flags)
    const { path, named, marks, isIncomplete, reading } = content
    const name = `${nameOf(content, args.path ?? '')}${format ? `.${format}` : ''}`
    const target = flags.output || `./${name}`
    const backups = new Backups(client, path, marks)
    // An archive shows to its reader what the permissions in a backup protect.
    const isPrivate =
      format !== undefined &&
      (await backups.exist().catch((err: unknown) => Promise.reject(new DownloadError(`reading ${path}`, err))))
    if (target === '-') {
      if (isPrivate) narrowStdout()
      await reading(() => toStdout(path, format ? client.download(path, { format }) : client.cat(path)))
      if (await isIncomplete()) throw new SilentExit(EXIT.incomplete)
      return
    }
    const existing = existingOf(flags)
    const line = new StatusLine()
    const unsaved = new Unsaved(line)
    let saved: string | undefined
    try {
      const place = placeOf(target, flags.output || missing ? name : undefined)
      const options = { format, isPrivate, backups, isNumeric, place, existing, line, unsaved }
      saved = await reading(() => download(client, path, options))
    } catch (err) {
      throw new DownloadError(`saving ${target}`, err)
    }
    const output = saved ?? target
    if (out.isJson) out.json(JSON.stringify({ path, output, unsaved: unsaved.count || undefined }))
    else if (saved || unsaved.count === 0) out.line(`${verbOf(saved, unsaved)} ${escapeForTerminal(output)}`)
    if (unsaved.count > 0) throw unsaved.error(output, existing)
    if (saved === undefined) pointToEarlierVersions(named, flags)
    if (await isIncomplete()) throw new SilentExit(EXIT.incomplete)
  }
}

const nameOf = ({ path, named, fileName }: Content, typed: string): string =>
  fileName ?? posix.basename(posix.normalize(named === undefined ? path : typed))

const existingOf = ({ force, missing }: { force?: boolean; missing?: boolean }): Existing =>
  force ? 'replace' : missing ? 'keep' : 'refuse'

function pointToEarlierVersions(named: Named | undefined, { at, account }: ReadFlags): void {
  if (at !== undefined || named === undefined || versionsOf(named).length < 2) return
  const find = commandLine('find', account, named.name, 'PATTERN')
  process.stderr.write(`For a file that was deleted before the newest version, add --at TIME, or use: ${find}\n`)
}

function verbOf(saved: string | undefined, { count }: Unsaved): string {
  if (saved === undefined) return 'nothing is missing in'
  return count === 0 ? 'saved' : 'saved the rest in'
}

interface Download extends Target {
  readonly format: 'car' | 'tar' | 'raw' | undefined
  /** Whether only its owner may read the file of a `format`. */
  readonly isPrivate: boolean
  readonly backups: Backups
  readonly isNumeric: boolean
  readonly line: StatusLine
}

/** Returns the path of the result, or undefined if there is nothing to download. */
async function download(client: RestClient, path: string, options: Download): Promise<string | undefined> {
  const { format, isPrivate, backups, isNumeric, place, existing, line } = options
  if (format)
    return save(options, (stage, onFile) => {
      onFile()
      const chunks = withProgress(line, (onSize) => client.download(path, { format, onSize }))
      return writeFile(stage.content, chunks, { flush: true, mode: isPrivate ? 0o600 : 0o666 })
    })
  const { fetchPlan } = await import('../download/fetch.ts')
  if (hasKeptStage(place.file))
    return save(options, async (stage, onFile) => {
      stage.resume()
      const plan = await planDownload(client, path, options, stage)
      await fetchPlan(plan, { client, path, backups, isNumeric, stage, line, onFile })
    })
  const isCompared = place.directory !== undefined || (existing === 'keep' && existsSync(place.file))
  const plan = isCompared ? await planDownload(client, path, options) : EVERYTHING
  if (plan.archives.length === 0) return undefined
  return save(options, (stage, onFile) => fetchPlan(plan, { client, path, backups, isNumeric, stage, line, onFile }))
}
