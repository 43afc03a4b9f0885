import { posix } from 'node:path'
import { termsOf } from '@cluster/accounts/versions'
import { Args } from '@cluster/cli'
import { type CidText, isIncompleteVersion } from '@cluster/interface'
import { filePathArgument, requiredArgument } from '../arguments.ts'
import { ClientError, EXIT } from '../client-error.ts'
import { REPAIR_FIX } from '../download/unsaved.ts'
import { escapeForTerminal } from '../format/escape.ts'
import { countOf, humanBytes } from '../format/human.ts'
import { exactTime } from '../format/time.ts'
import type { Output } from '../output.ts'
import { nonePinned, quoted, resolveName } from '../pin-names.ts'
import { StatusLine } from '../status-line.ts'
import { requireRoute } from '../unknown-route.ts'
import { commandLine, type Version, versionsOf, warnIfIncomplete } from '../versions/list.ts'
import { type Match, Search } from '../versions/search.ts'
import { BaseCommand } from './base-command.ts'

export class Find extends BaseCommand {
  static override summary = 'Search all versions of a name for a file'
  static override description = `
This command finds the files and folders whose name contains PATTERN, without
regard to case and accents. With *, ? or [], the pattern must match the whole
name: quote it for the shell. A pattern with a slash is compared with the path.
NAME/PATH searches only that folder.

Each content of a file is listed once, with its size, the dates of the first and
the last version that have it, and the command that gets it:

  current  the newest version has it
  changed  the newest version has other content at that path
  deleted  the newest version has nothing at that path
  unknown  the newest version is incomplete, or could not be read completely

The exit code is 1 if nothing matches. If a part of a version cannot be read, it
is named on standard error, the rest is searched, and the exit code is 6.

$ ipfs-cluster-ctl find Documents lease
$ ipfs-cluster-ctl find Documents/taxes '*.pdf'`
  static override argsUsage = '<Name>[/Path] <Pattern>'
  static override args = { name: Args.string(), pattern: Args.string() }
  static override strict = true
  protected override readonly printsValue = true

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Find)
    const text = requiredArgument(args.name, 'a name and a pattern, as in "find Documents lease"')
    const pattern = requiredArgument(args.pattern, `a pattern after the name. '*' matches all files`)
    const session = await this.session(flags)
    const { named } = await resolveName(session, text, filePathArgument, { select: () => ({ cid: '' }) })
    if (named === undefined)
      throw new ClientError('', `only a name has versions, and ${quoted(text)} is none. Fix: use "ls -r" for a CID`)
    const { name } = named
    const versions = versionsOf(named)
    const [newest] = versions
    if (newest === undefined) throw nonePinned(name)
    warnIfIncomplete(`the newest version of ${quoted(name)}`, newest, named)
    const cids = new Set(versions.map(({ cid }) => cid))
    const line = new StatusLine()
    const unread = new Set<CidText>()
    const { matcherOf } = await import('../versions/pattern.ts')
    const search = new Search(session.client, {
      below: posix.join('/', text.slice(name.length)).replace(/\/$/, ''),
      matches: matcherOf(pattern, name),
      onFault(cid, path, why) {
        unread.add(cid)
        line.print(`not searched: ${path ? `${cid}/${path}` : cid}: ${why}`)
      },
    })
    try {
      for (const [i, cid] of [...cids].entries()) {
        line.show(`searching version ${i + 1} of ${cids.size}`)
        await requireRoute('cannot search versions', search.add(cid))
      }
    } finally {
      line.clear()
    }
    const { matches } = search
    const isAccount = (await session.caller())?.account !== undefined
    const isNewestWhole = !unread.has(newest.cid) && !isIncompleteVersion(newest)
    print(session.out, matches, { name, versions, isNewestWhole, isAccount, account: flags.account })
    const all = `${countOf(cids.size, 'version')} of ${quoted(name)}`
    if (unread.size > 0) {
      const why = `${unread.size} of the ${all} could not be searched completely. Fix: ${REPAIR_FIX}`
      throw new ClientError('', why, EXIT.incomplete)
    }
    if (!search.hasFoundTop) throw new ClientError('', `${quoted(text)} does not exist in the ${all}`)
    if (matches.length === 0) throw new ClientError('', `nothing matches ${quoted(pattern)} in the ${all}`)
  }
}

interface Listing {
  readonly name: string
  readonly versions: readonly Version[]
  readonly isNewestWhole: boolean
  readonly isAccount: boolean
  readonly account: string | undefined
}

/** The argument for `get`. No command line can hold a name that is not UTF-8, and an account cannot read by a file's CID. */
function sourceOf({ path, entry, versions: [version = ''] }: Match, isAccount: boolean): string {
  const names = path === '' ? [] : path.split('/')
  const inexact = names.findIndex((name) => !name.isWellFormed())
  if (inexact < 0) return [version, ...names].join('/')
  return isAccount ? [version, ...names.slice(0, inexact)].join('/') : entry.cid
}

const SPAN_LENGTH = 2 * '2006-01-02 15:04:05.000-07:00'.length + ' to '.length

function print(out: Output, matches: readonly Match[], listing: Listing): void {
  const { name, versions, isNewestWhole, isAccount, account } = listing
  const terms = termsOf(versions)
  const isCurrent = (match: Match) => match.versions[0] === versions[0]?.cid
  const currentPaths = new Set(matches.filter(isCurrent).map(({ path }) => path))
  const stateOf = (match: Match) => {
    if (isCurrent(match)) return 'current'
    if (currentPaths.has(match.path)) return 'changed'
    return isNewestWhole ? 'deleted' : 'unknown'
  }
  for (const match of matches) {
    const { size, isFolder, cid } = match.entry
    const cids = new Set(match.versions)
    const having = terms.filter(({ version }) => cids.has(version.cid))
    const path = [name, match.path.toWellFormed()].filter(Boolean).join('/')
    const [state, source] = [stateOf(match), sourceOf(match, isAccount)]
    if (out.isJson) {
      const dated = having.map(({ version, date }) => ({ cid: version.cid, date: new Date(date).toISOString() }))
      out.json(JSON.stringify({ path, cid, size: Number(size), folder: isFolder, state, get: source, versions: dated }))
    } else {
      const dates = having.map(({ date }) => date)
      const span = [...new Set([Math.min(...dates), Math.max(...dates)].map(exactTime))].join(' to ')
      const shown = escapeForTerminal(isFolder ? `${path}/` : path)
      out.line(`${state}  ${humanBytes(size).padStart(7)}  ${span.padEnd(SPAN_LENGTH)}  ${shown}`)
      out.line(`  ${commandLine('get', account, source)}`)
    }
  }
}
