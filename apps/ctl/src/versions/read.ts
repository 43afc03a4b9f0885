/** Which version `get`, `ls`, `cat` and `diff` read, and what they say about it. */

import { posix } from 'node:path'
import { termsOf, versionAt } from '@cluster/accounts/versions'
import { isIncompleteVersion, type PinMarks, pinMarks } from '@cluster/interface'
import { affectsAllPins, RestError } from '@cluster/rest-api/client'
import { filePathArgument } from '../arguments.ts'
import { ClientError, DownloadError } from '../client-error.ts'
import type { Session } from '../commands/base-command.ts'
import { escapeForTerminal } from '../format/escape.ts'
import { exactTime } from '../format/time.ts'
import { fileNameOf, objectArgument, requireObject } from '../objects.ts'
import { type Named, nonePinned, pinToDownload, quoted, resolveName } from '../pin-names.ts'
import { atArgument } from './at.ts'
import { commandLine, hasPath, type Version, versionOf, versionsOf, versionText, warnIfIncomplete } from './list.ts'

export interface ReadFlags {
  readonly at?: string | undefined
  readonly account?: string | undefined
}

export interface Content {
  /** The IPFS path. */
  readonly path: string
  readonly named?: Named
  /** For an object: the name under which it is saved. */
  readonly fileName?: string
  /** Those of the version, for a name. */
  readonly marks?: PinMarks
  /** Whether this is an incomplete version, or a folder in one, so that a download of it must not exit with 0. */
  isIncomplete(): Promise<boolean>
  /** Runs a read. If the version lacks the path, its error names the last version that has it. */
  reading<T>(read: () => Promise<T>): Promise<T>
}

function versionFor(named: Named, atMs: number): Version {
  const versions = versionsOf(named)
  const version = versionAt(versions, atMs)
  const dates = termsOf(versions).filter((term) => version === undefined || term.version === version)
  if (dates.length === 0) throw nonePinned(named.name)
  if (version === undefined) {
    const oldest = exactTime(Math.min(...dates.map(({ date }) => date)))
    const why = `${quoted(named.name)} has no version up to ${exactTime(atMs)}: its oldest is of ${oldest}`
    throw new ClientError('', `${why}. Fix: use --at '${oldest}'`)
  }
  // A version that has become the newest more than once, as by a rollback, has several dates.
  const date = Math.max(...dates.map(({ date }) => date).filter((date) => date <= atMs))
  process.stderr.write(
    `reading the version of ${quoted(named.name)} of ${exactTime(date)}: ${escapeForTerminal(version.cid)}\n`,
  )
  warnIfIncomplete(`that version of ${quoted(named.name)}`, version, named)
  return version
}

const WITHOUT_VERSIONS: Pick<Content, 'isIncomplete' | 'reading'> = {
  isIncomplete: async () => false,
  reading: (read) => read(),
}

export const hasNoVersions = (text: string): ClientError =>
  new ClientError('', `only a name has versions, and ${quoted(text)} is none. Fix: omit --at, or use a name`)

/** Resolves a CID, a path, a gateway URL, an object, or a name with an optional path after it. Throws ClientError. */
export async function contentOf(session: Session, text: string, { at, account }: ReadFlags): Promise<Content> {
  const objectName = objectArgument(text)
  if (objectName !== undefined) {
    if (at !== undefined) throw hasNoVersions(text)
    // By its CID, so that a resumed download cannot mix an object with the one that has overwritten it.
    const object = await requireObject(session.client, objectName)
    return { path: `/ipfs/${object.cid}`, fileName: fileNameOf(object), ...WITHOUT_VERSIONS }
  }
  const atMs = at === undefined ? undefined : atArgument(at, Date.now())
  const select = atMs === undefined ? pinToDownload : (named: Named) => versionFor(named, atMs)
  const { path, named } = await resolveName(session, text, filePathArgument, { select })
  const version = named?.pins.map(versionOf).find(({ cid }) => cid === path.split('/')[2])
  if (named === undefined || version === undefined) {
    if (at === undefined) return { path, ...WITHOUT_VERSIONS }
    throw hasNoVersions(text)
  }
  const below = text.slice(named.name.length).replace(/\/+$/, '')
  const subject = `${at === undefined ? 'the newest' : 'that'} version of ${quoted(named.name)}`
  return {
    path,
    named,
    marks: pinMarks(version),
    isIncomplete: async () => isIncompleteVersion(version) && (below === '' || (await isFolder(session, path))),
    reading: (read) =>
      read().catch(async (err: unknown) => {
        throw below === '' ? err : await explained(err, session, { named, version, below, subject, account })
      }),
  }
}

async function isFolder({ client }: Session, path: string): Promise<boolean> {
  for await (const self of client.folder(path, { includesSelf: true })) return self.isFolder
  return true
}

interface Missing {
  readonly named: Named
  readonly version: Version
  /** The path in the version, with its leading slash. */
  readonly below: string
  readonly subject: string
  readonly account: string | undefined
}

/** Returns the error to throw in place of `thrown`. */
async function explained(thrown: unknown, session: Session, missing: Missing): Promise<unknown> {
  const err = thrown instanceof DownloadError ? thrown.cause : thrown
  // A listing reports a missing path as IPFS_FAILED.
  if (!(err instanceof RestError && (err.code === 'PATH_NOT_FOUND' || err.code === 'IPFS_FAILED'))) return thrown
  const { version, below, subject } = missing
  // If the peer cannot tell, the first error says why.
  if (err.code !== 'PATH_NOT_FOUND' && (await hasPath(session.client, version.cid, below).catch(() => true)))
    return thrown
  const message = `${quoted(below.slice(1))} does not exist in ${subject}\n${await whereElse(session, missing)}`
  const better = new RestError(404, message, 'PATH_NOT_FOUND', { cause: err })
  return thrown instanceof DownloadError ? new DownloadError(thrown.doing, better) : better
}

async function whereElse({ client }: Session, { named, version, below, account }: Missing): Promise<string> {
  let isSure = true
  for (const other of versionsOf(named).filter(({ cid }) => cid !== version.cid))
    try {
      if (!(await hasPath(client, other.cid, below))) continue
      const lead = isSure ? 'The last version that has it' : 'The last readable version that has it'
      return `${lead} is ${versionText(other)}:\n  ${commandLine('get', account, other.cid + below)}`
    } catch (err) {
      if (!(err instanceof RestError)) throw err
      isSure = false
      if (affectsAllPins(err)) break
    }
  const verdict = isSure ? 'No other version has that path' : 'Some other versions could not be read'
  return `${verdict}. To search them all:\n  ${commandLine('find', account, named.name, posix.basename(below))}`
}
