import { Args, Flags } from '@cluster/cli'
import type { ContentEntry } from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import { RestError } from '@cluster/rest-api/client'
import { requiredArgument } from '../arguments.ts'
import { ClientError, DownloadError, EXIT } from '../client-error.ts'
import { treeAt } from '../download/tree.ts'
import { REPAIR_FIX } from '../download/unsaved.ts'
import { escapeForTerminal } from '../format/escape.ts'
import { humanBytes } from '../format/human.ts'
import { localTime } from '../format/time.ts'
import { objectArgument, objectEntries } from '../objects.ts'
import { requireRoute } from '../unknown-route.ts'
import { atFlag } from '../versions/at.ts'
import { contentOf, hasNoVersions } from '../versions/read.ts'
import { BaseCommand } from './base-command.ts'

export class Ls extends BaseCommand {
  static override summary = 'List the entries of a directory'
  static override description = `
This command prints the type, size, CID and name of each entry. A file lists
itself. The size of a directory includes everything below it. With --json, sizes
are in bytes.

On a terminal, or with --long, it also prints the stored permissions and times,
and the targets of symlinks. Otherwise, a symlink has the type "file".

The peer reads one block per entry for its type and size, except for raw entries:
files of one block that were added with --cid-version 1 or --raw-leaves.

An entry that the peer cannot read is named on standard error, all others are
listed, and the exit code is 6.

s3://BUCKET/PREFIX lists a bucket, or a folder in it, with the time of each upload.

To list the pins of the cluster, use "pin ls".`
  static override argsUsage = '<CID|Path|Name>'
  static override args = { path: Args.string() }
  static override strict = true
  static override flags = {
    ...atFlag,
    recursive: Flags.boolean({ char: 'r', description: 'also list all that is below each directory' }),
    long: Flags.boolean({ allowNo: true, description: 'show permissions, times and symlinks. Default on a terminal' }),
  }

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Ls)
    const text = requiredArgument(args.path, 'a CID, a path or a name. To list the pins, use "pin ls"')
    const session = await this.session(flags)
    const { client, out } = session
    const objectName = objectArgument(text)
    if (objectName !== undefined) {
      if (flags.at !== undefined) throw hasNoVersions(text)
      return out.stream(objectEntries(client, objectName, flags), ROUTES.folder.answer.codec, objectText)
    }
    const { path, reading } = await contentOf(session, text, flags)
    const options = { skipsUnreadable: true }
    const listed = flags.recursive ? treeAt(client, path, options) : client.folder(path, options)
    const faults = { count: 0 }
    const entries = readable(listed, faults)
    const format = (flags.long ?? process.stdout.isTTY) ? longText : entryText
    // Go peers lack the route.
    await requireRoute(
      `cannot list directories${flags.recursive ? ' recursively' : ''}`,
      reading(() => out.stream(entries, ROUTES.folder.answer.codec, format)),
    ).catch((err: unknown) => {
      const isMissing = err instanceof RestError && err.code === 'PATH_NOT_FOUND'
      throw isMissing && !out.isJson ? new DownloadError(`listing ${escapeForTerminal(text)}`, err) : err
    })
    if (faults.count === 0) return
    const why = `${faults.count} ${faults.count === 1 ? 'entry' : 'entries'} could not be read. Fix: ${REPAIR_FIX}`
    throw new ClientError(`listing ${escapeForTerminal(path)}`, why, EXIT.incomplete)
  }
}

/** Leaves out the listed directory itself, and names and counts what the peer cannot read. */
async function* readable(entries: AsyncIterable<ContentEntry>, faults: { count: number }): AsyncIterable<ContentEntry> {
  for await (const entry of entries) {
    const { name, isFolder, error } = entry
    if (error !== undefined) {
      faults.count++
      process.stderr.write(
        `${escapeForTerminal(`not listed: ${isFolder ? 'some entries of ' : ''}${name}: ${error}`)}\n`,
      )
    } else if (name !== '.') yield entry
  }
}

/** The columns have fixed widths and the name comes last, so that each entry can be printed as it arrives. */
const entryText = ({ isFolder, size, cid, name }: ContentEntry): string =>
  `${isFolder ? 'dir ' : 'file'}  ${humanBytes(size).padStart(7)}  ${cid}  ${name}`

/** The length of a CID of version 1 with SHA-256, which every object has. */
const CID_LENGTH = 59
const TIME_LENGTH = '2006-01-02 15:04:05-07:00'.length

function objectText({ isFolder, size, mtime, cid, name }: ContentEntry): string {
  const time = mtime ? localTime(1_000 * Number(mtime.secs)) : '-'
  const [type, bytes] = isFolder ? ['dir ', '-'] : ['file', humanBytes(size)]
  return [type, bytes.padStart(7), time.padEnd(TIME_LENGTH), (cid || '-').padEnd(CID_LENGTH), name].join('  ')
}

function longText({ isFolder, mode, size, mtime, cid, name, target }: ContentEntry): string {
  const [type, suffix] = target === undefined ? [isFolder ? 'dir ' : 'file', ''] : ['link', ` -> ${target}`]
  const permissions = mode?.toString(8).padStart(4, '0') ?? '-   '
  const time = mtime ? localTime(1_000 * Number(mtime.secs)) : '-'
  return [type, permissions, humanBytes(size).padStart(7), time.padEnd(TIME_LENGTH), cid, name + suffix].join('  ')
}
