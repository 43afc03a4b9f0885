import { Flags } from '@cluster/cli'
import { type AddOptions, type ContentEntry, nanosOf, PinKey, pinMarks } from '@cluster/interface'
import { RestError } from '@cluster/rest-api/client'
import type { Interfaces } from '@oclif/core'
import { isEntryName, type OpenedFolder, openFolder } from '../add/edit.ts'
import { addFlags, BACKUP_CHUNKER } from '../add/flags.ts'
import { Input } from '../add/input.ts'
import { printAdded } from '../add/print.ts'
import { asUsageError, planVersion } from '../add/version.ts'
import { ClientError } from '../client-error.ts'
import { addWaitFlags } from '../flags.ts'
import { currentPin, type NamedPin, quoted, resolveContent } from '../pin-names.ts'
import { isLocal, nameOf } from '../sources.ts'
import { StatusLine } from '../status-line.ts'
import { UploadProgress } from '../upload-progress.ts'
import { yesFlag } from '../versions/confirm-keep.ts'
import type { GlobalFlags, Session } from './base-command.ts'
import { failIfIncomplete, ignoreFlags, UploadCommand } from './upload-command.ts'

/** Each failed attempt means that another edit has succeeded. */
const ATTEMPTS_MAX = 32
const ROOT_ONLY = { quiet: false, quieter: true, 'no-stream': false }

const editFlags = {
  keep: Flags.integer({ min: 1, max: 100, description: 'How many versions to keep. Default: as many as before, or 1' }),
  ...yesFlag,
  ...addWaitFlags,
}

const ABOUT = `The result is a new version of NAME, whose CID is printed. The rest of the folder
is neither downloaded nor uploaded. Concurrent edits of different paths are all
applied; of two for the same path, the later one fails. Needs raft.`

interface Edit {
  readonly command: string
  /** NAME/PATH. */
  readonly target: string
  /** The local path to add. */
  readonly source?: string
  /** Checks the edit, and returns the new content, if any. */
  prepare(folder: OpenedFolder): Promise<Input | undefined>
}

abstract class EditCommand extends UploadCommand {
  protected override readonly printsValue = true

  protected async edit(flags: GlobalFlags & Interfaces.InferredFlags<typeof editFlags>, edit: Edit): Promise<void> {
    const session = await this.session(flags)
    const { client, out } = session
    const attemptsMax = edit.source === undefined || isLocal(edit.source) ? ATTEMPTS_MAX : 1
    const { keep = 'inherit' } = flags
    let { yes } = flags
    let seen: ContentEntry | undefined
    for (let attempt = 1; ; attempt++) {
      const { name, pin, path } = await locate(session, edit)
      const asked = { name, noPin: false, keep, yes, readsStdin: attemptsMax === 1 }
      const version = await planVersion(session, asked, edit.command)
      yes ||= version.consent.isConfirmed === true
      const folder = await openFolder(client, pin.cid, path, { isRemoval: edit.source === undefined })
      if (attempt > 1 && folder.existing?.cid !== seen?.cid)
        throw new ClientError(
          '',
          `another edit has just changed ${quoted([name, ...path].join('/'))}, so this one was not applied. Fix: check that version, and run the command again`,
        )
      seen = folder.existing
      const input = await edit.prepare(folder)
      const isBackup = pin.request !== undefined && pinMarks(pin.request).savedFrom !== undefined
      const line = input?.line ?? new StatusLine()
      const progress = new UploadProgress(line)
      const options = { ...optionsOf(pin, folder), ...version.consent, name, keep, ifCurrent: pin.cid }
      try {
        const added = client.add(progress.sources(folder.sources(input?.sources())), options, {
          onProgress: progress.onBlocks,
        })
        const last = await this.resumable(progress, line, printAdded(added, out, line, ROOT_ONLY))
        input?.reportOmissions()
        if (isBackup)
          process.stderr.write(
            `warning: ${quoted(name)} is a backup: this edit counts as one of its versions, and the next one will lack it, unless you make it in the saved folder too\n`,
          )
        if (last !== undefined) await version.finish(last, flags.wait ? flags['wait-timeout'] : undefined)
        return failIfIncomplete(last?.singleCopy)
      } catch (err) {
        line.clear()
        if (attempt === attemptsMax || !(err instanceof RestError && err.code === 'NAME_CHANGED')) asUsageError(err)
      }
    }
  }
}

async function locate(
  session: Session,
  { target, source }: Edit,
): Promise<{ name: string; pin: NamedPin; path: readonly string[] }> {
  const { named } = await resolveContent(session, target)
  if (named === undefined)
    throw new ClientError(
      '',
      `${quoted(target)} does not start with the name of a pin. Fix: name it with "pin set NAME CID"`,
    )
  const path = target.slice(named.name.length).split('/').filter(Boolean)
  if (source !== undefined && (path.length === 0 || target.endsWith('/'))) path.push(nameOf(source))
  if (path.length === 0 || !path.every(isEntryName))
    throw new ClientError('', `${quoted(target)} names no entry of the folder. Fix: use NAME/PATH, without "." or ".."`)
  return { name: named.name, pin: currentPin(named), path }
}

/** New entries are stored like the folder. The version keeps the user's metadata and the expiry, but is never published. */
function optionsOf({ cid, request, pin }: NamedPin, { metadata: { mtime } }: OpenedFolder): Partial<AddOptions> {
  const marks: readonly string[] = Object.values(PinKey).filter((key) => key !== PinKey.savedFrom)
  const metadata = Object.fromEntries(Object.entries((request ?? pin).metadata).filter(([key]) => !marks.includes(key)))
  return {
    // A peer of 2.0.0 does not mark the edit of a backup itself.
    metadata: pinMarks({ metadata }).savedFrom === undefined ? metadata : { ...metadata, [PinKey.edited]: 'true' },
    expireAt: request?.expiresAt === undefined ? pin?.expireAt : nanosOf(request.expiresAt),
    preserveMode: true,
    preserveMtime: true,
    ...(!cid.startsWith('Qm') && { cidVersion: 1, rawLeaves: true, ...(mtime && { chunker: BACKUP_CHUNKER }) }),
  }
}

export class FilesAdd extends EditCommand {
  static override summary = 'Add or replace one path in a stored folder'
  static override description = `
Stores a local file or directory at NAME/PATH, and creates any missing parents.
If PATH is empty or ends with a slash, the file keeps its name in that directory.
Modes and times are stored if the folder has them.

${ABOUT}`
  static override argsUsage = '<local path> <NAME/PATH>'

  static override flags = {
    recursive: addFlags.recursive,
    hidden: addFlags.hidden,
    ...ignoreFlags,
    force: Flags.boolean({ description: 'Replace a directory, with all that is in it' }),
    ...editFlags,
  }

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(FilesAdd)
    const [source, target, extra] = argv.map(String)
    if (source === undefined || target === undefined || extra !== undefined)
      throw new ClientError('', 'need one local path, and then NAME/PATH')
    const prepare = ({ existing, metadata: { mode, mtime } }: OpenedFolder) => {
      if (existing?.isFolder && !flags.force)
        throw new ClientError(
          '',
          `${quoted(existing.name)} is a directory. Fix: end its path with a slash to add into it, or replace it with --force`,
        )
      const preserved = { 'preserve-mode': mode !== undefined, 'preserve-mtime': mtime !== undefined }
      // Unlike a backup, an edit fails if a file cannot be read.
      return Input.open([source], { ...flags, ...preserved, keep: undefined })
    }
    await this.edit(flags, { command: 'files add', target, source, prepare })
  }
}

export class FilesRm extends EditCommand {
  static override summary = 'Remove one path from a stored folder'
  static override description = `
Removes a file or directory. It stays in the earlier versions that are kept.

${ABOUT}`
  static override argsUsage = '<NAME/PATH>'

  static override flags = {
    recursive: Flags.boolean({ char: 'r', description: 'Remove a directory, with all that is in it' }),
    ...editFlags,
  }

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(FilesRm)
    const [target, extra] = argv.map(String)
    if (target === undefined || extra !== undefined) throw new ClientError('', 'need one NAME/PATH')
    const prepare = async ({ existing }: OpenedFolder): Promise<undefined> => {
      if (existing === undefined) throw new ClientError('', `${quoted(target)}: no such file or directory`)
      if (existing.isFolder && !flags.recursive)
        throw new ClientError('', `${quoted(target)} is a directory. Fix: remove it with --recursive`)
    }
    await this.edit(flags, { command: 'files rm', target, prepare })
  }
}
