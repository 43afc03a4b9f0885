import { hostname } from 'node:os'
import { resolve } from 'node:path'
import { Flags } from '@cluster/cli'
import { type AddOptions, PinKey, pinMarks } from '@cluster/interface'
import { type AddFlags, addFlags, BACKUP_CHUNKER } from '../add/flags.ts'
import { ClientError } from '../client-error.ts'
import { escapeForTerminal } from '../format/escape.ts'
import { shellWord } from '../format/shell.ts'
import { isVersion, lookUp, quoted, requestsNamed } from '../pin-names.ts'
import { similarName } from '../similar-name.ts'
import { isLocal, nameOf } from '../sources.ts'
import { Add, type Naming } from './add.ts'
import type { Session } from './base-command.ts'

const DEFAULTS: Readonly<Record<string, unknown>> = {
  recursive: true,
  hidden: true,
  'preserve-mode': true,
  'preserve-mtime': true,
  'raw-leaves': true,
  'cid-version': 1,
  chunker: BACKUP_CHUNKER,
  keep: 7,
  wait: true,
  'wait-timeout': 6 * 3_600_000,
  quieter: true,
} satisfies Partial<AddFlags>

/** The help lists only these flags. */
const LISTED: readonly string[] = ['keep', 'ignore', 'ignore-rules-path', 'reread', 'verify', 'replication']

const flags = Object.entries(addFlags).map(([name, flag]) => [
  name,
  { ...flag, hidden: !LISTED.includes(name), ...(name in DEFAULTS && { default: DEFAULTS[name] }) },
])

/** A folder that has versions as "documents" must not silently start a second backup as "Documents". */
async function refuseOtherCase(session: Session, name: string, source: string): Promise<void> {
  const like = await similarName(session.client, [name])
  if (like?.toLowerCase() !== name.toLowerCase()) return
  const { versions } = await requestsNamed(session, like)
  const savedFrom = versions.map((version) => pinMarks(version).savedFrom).find(Boolean) ?? source
  if (versions.length === 0 || savedFrom !== source) return
  throw new ClientError(
    '',
    `${quoted(like)} has versions, which may be of this folder. Fix: continue them with --name ${escapeForTerminal(shellWord(like))}, or start a separate backup with --name ${shellWord(name)}`,
  )
}

export class Save extends Add {
  static override summary = 'Back up a folder, and keep its last seven versions'
  static override description = `
Stores a folder or file as a new version of its name, waits until that is
replicated, and prints its CID. Needs raft. It takes all flags of "add", and has
these defaults; turn one off as in --hidden=false:

  -r -Q --hidden --preserve-mode --preserve-mtime
  --raw-leaves --cid-version 1 --chunker buzhash
  --keep 7 --wait --wait-timeout 6h

A name that has versions keeps as many as before, unless you give --keep.
A file is read only if its size, times or inode have changed since the last run.

Sockets, pipes, devices and files that vanish are skipped, and a file that
changes is stored as it was read. Each is named on standard error. If an entry
cannot be read, the rest is stored, the last complete version is kept, and the
exit code is 6. It is 6 too if only one of several peers could store the version.`

  static override flags = {
    ...(Object.fromEntries(flags) as typeof addFlags),
    name: Flags.string({ char: 'n', default: '', description: "The name of the backup. Default: the folder's name" }),
  }

  protected override readonly versionCause = 'save'

  /** Two folders often have the same last name, and the versions of one must not release those of the other. */
  protected override async naming(
    session: Session,
    paths: readonly string[],
    options: Partial<AddOptions>,
  ): Promise<Naming> {
    const [path = ''] = paths
    const isNamed = this.isGiven('name')
    const name = isNamed || paths.length > 1 || !isLocal(path) ? options.name : nameOf(path)
    if (!name) return {}
    const source = `${hostname()}:${isLocal(path) ? resolve(path) : '-'}`
    const named = await lookUp(session, name)
    const versions = named?.pins.filter(isVersion).flatMap(({ request }) => request ?? []) ?? []
    const earlier = versions.map((version) => pinMarks(version).savedFrom).find(Boolean)
    // A run by hand must not shorten the retention of a scheduled backup.
    const keep = this.isGiven('keep') || versions.length === 0 ? options.keep : 'inherit'
    if (!isNamed && named === undefined) await refuseOtherCase(session, name, source)
    if (isNamed || named === undefined || earlier === source)
      return { name, keep, metadata: { ...options.metadata, [PinKey.savedFrom]: source } }
    const owner = earlier === undefined ? 'other content' : `the backup of ${escapeForTerminal(earlier)}`
    throw new ClientError(
      '',
      `${quoted(name)} is already the name of ${owner}. Fix: choose another --name or, if this is the same folder, add --name ${shellWord(name)}`,
    )
  }
}
