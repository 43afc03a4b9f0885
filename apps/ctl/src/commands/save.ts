import { BACKUP_RETENTION, isCalendar, parseRetention, retentionOf, retentionText } from '@cluster/accounts/versions'
import { Flags } from '@cluster/cli'
import { type AddOptions, PinKey, type PinRequest, pinMarks } from '@cluster/interface'
import { type AddFlags, addFlags, BACKUP_CHUNKER } from '../add/flags.ts'
import { machineMark, sourceOf } from '../add/source.ts'
import { ClientError } from '../client-error.ts'
import { durationArgument } from '../duration.ts'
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
  keep: retentionText(BACKUP_RETENTION),
  wait: true,
  'wait-timeout': 6 * 3_600_000,
  quieter: true,
} satisfies Partial<AddFlags>

const EVERY_MIN_MS = 1_000

/** The help lists only these flags. */
const LISTED: readonly string[] = ['keep', 'yes', 'ignore', 'ignore-rules-path', 'reread', 'verify', 'replication']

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
  static override summary = 'Back up a folder, and keep a year of its versions'
  static override description = `
Stores a folder or file as a new version of its name, waits until that is
replicated, and prints its CID. Needs raft. It takes all flags of "add", and has
these defaults; turn one off as in --hidden=false:

  -r -Q --hidden --preserve-mode --preserve-mtime
  --raw-leaves --cid-version 1 --chunker buzhash
  --keep 7,7d,5w,14m --wait --wait-timeout 6h

That keeps the last 7 versions, and the newest of each of 7 days, 5 weeks and
14 months. A name keeps its policy until you give another --keep. If that would
unpin more versions, the command says how many and asks, and a script needs
--yes. A token needs the scope "unpin" only for a lower policy, and for --accept.
A file is read only if its size, times or inode have changed since the last run.

Sockets, pipes, devices and files that vanish are skipped, and a file that
changes is stored as it was read. Each is named on standard error.
A peer's own directory, and /proc and the like, are left out.

A version is incomplete if an entry cannot be read, or if it has lost a mounted
disk, or most of its files or bytes. It is stored, but displaces no complete
one, and the exit code is 6. It is 6 too if only one of several peers could
store the version.`

  static override flags = {
    ...(Object.fromEntries(flags) as typeof addFlags),
    name: Flags.string({ char: 'n', default: '', description: "The name of the backup. Default: the folder's name" }),
    every: Flags.string({
      helpValue: 'TIME',
      description: 'How often this backup runs, such as 1d. "health" then reports a missed run. 0 ends that',
    }),
    accept: Flags.boolean({ description: 'Count this version as complete, although it has lost much of the last one' }),
    'take-over': Flags.boolean({ description: 'Continue the backup of another machine or folder under its name' }),
  }

  protected override readonly versionCause = 'save'

  /** Two folders often have the same last name, and the versions of one must not release those of the other. */
  protected override async naming(
    session: Session,
    paths: readonly string[],
    options: Partial<AddOptions>,
  ): Promise<Naming> {
    const { flags } = await this.parse(Save)
    const [path = ''] = paths
    const isNamed = this.isGiven('name')
    const name = isNamed || paths.length > 1 || !isLocal(path) ? options.name : nameOf(path)
    if (!name) return {}
    const named = await lookUp(session, name)
    const versions = named?.pins.filter(isVersion).flatMap(({ request }) => request ?? []) ?? []
    const earlier = versions.map((version) => pinMarks(version).savedFrom).find(Boolean)
    const source = sourceOf(path, isNamed && !flags['take-over'] ? earlier : undefined)
    if (!isNamed && named === undefined) await refuseOtherCase(session, name, source)
    // The peer refuses only the name of another backup. A name taken from the path must not continue other content either.
    if (!isNamed && !flags['take-over'] && named !== undefined && earlier !== source) throw nameTaken(name, earlier)
    const isKeepGiven = this.isGiven('keep')
    const machine = machineMark()
    const marks = {
      [PinKey.savedFrom]: source,
      ...(machine && { [PinKey.savedOn]: machine }),
      ...(flags.every !== undefined && { [PinKey.savedEvery]: `${everyArgument(flags.every)}` }),
      ...(isKeepGiven && { [PinKey.retention]: `${options.keep}` }),
    }
    const asked = repeatsFormerPolicy(flags.keep, versions) ? flags.keep : options.keep
    return {
      name,
      // A peer gives a new backup the default policy if `keep` is 7, and the metadata names no policy.
      keep: isKeepGiven ? asked : versions.length === 0 ? BACKUP_RETENTION.last : 'inherit',
      metadata: { ...options.metadata, ...marks },
      ...(flags.accept && { acceptsLoss: true }),
      ...(flags['take-over'] && { takesOver: true }),
    }
  }
}

/**
 * In 2.0.0, a list without a count kept one last version. A name that got its policy so is sent the list as typed: a
 * peer of 2.0.0 would take the count for a change, which needs the scope `unpin`, and a later peer adds it.
 */
function repeatsFormerPolicy(typed: string | undefined, versions: readonly PinRequest[]): boolean {
  const stored = retentionOf(versions)
  return typed !== undefined && isCalendar(stored) && retentionText(parseRetention(typed, 1)) === retentionText(stored)
}

function everyArgument(text: string): number {
  const ms = durationArgument('every', text)
  if (ms === 0 || ms >= EVERY_MIN_MS) return Math.round(ms)
  throw new ClientError('parsing every', `${JSON.stringify(text)} must be 0, or at least 1s`)
}

function nameTaken(name: string, earlier: string | undefined): ClientError {
  const [owner, fix] =
    earlier === undefined
      ? ['other content', `if this is the same folder, add --name ${shellWord(name)}`]
      : [`the backup of ${escapeForTerminal(earlier)}`, 'if that backup has moved here, add --take-over']
  return new ClientError('', `${quoted(name)} is already the name of ${owner}. Fix: choose another --name or, ${fix}`)
}
