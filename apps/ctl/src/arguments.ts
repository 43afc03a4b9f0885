import { fstatSync } from 'node:fs'
import { closestMatch } from '@cluster/cli'
import {
  type CidText,
  cidIn,
  cidTypoHint,
  contentPath,
  isCompleteCid,
  isPathNamespace,
  nanosOf,
  type PinMode,
  parseTypedTime,
  type UnixNanos,
} from '@cluster/interface'
import type { SelectionOptions } from '@cluster/rest-api/client'
import { ClientError } from './client-error.ts'
import { durationArgument } from './duration.ts'

/** A CIDv1 of the usual length. The first character is the multibase prefix. */
const LONG_V1 =
  /^(b[a-z2-7]{20,}|B[A-Z2-7]{20,}|k[a-z0-9]{20,}|z[1-9A-HJ-NP-Za-km-z]{20,}|f[0-9a-f]{20,}|F[0-9A-F]{20,}|[mMuU][A-Za-z0-9+/_-]{20,}=*)$/

/**
 * Whether a string may be a CID, even if it lacks its end. A short one, as `ipfs add --inline` makes them, has to be
 * decoded to tell it from a word such as `keywords`. The CID library would slow down the start of every command.
 */
const isCid = (text: string): boolean => LONG_V1.test(text) || isCompleteCid(text)

/** Matches a string that starts with a multibase prefix. Input without such a prefix gets the same error as in Go. */
const MULTIBASE = /^[079fFvVtTbBcChkKzZmMuU]/
export function cidError(text: string): string {
  if (text.length < 2) return 'invalid cid: cid too short'
  const hint = cidTypoHint(text)
  if (hint !== undefined) return `invalid cid: ${hint}`
  if (!MULTIBASE.test(text)) return 'invalid cid: selected encoding not supported'
  return `invalid cid: ${JSON.stringify(text)} is not a CID`
}

/**
 * Checks only the syntax of a CID, and leaves further validation to the server. `doing` is the action that the error
 * message names, such as `parsing cid` in `error parsing cid: …`.
 */
export function cidArgument(input: string | undefined, doing = 'parsing cid'): CidText {
  const text = cidIn(input ?? '')
  if (isCid(text)) return text
  throw new ClientError(doing, cidError(text))
}

/** Parses a path, a CID (short for `/ipfs/CID`), or a gateway URL. */
export function pathArgument(text = ''): string {
  const path = contentPath(text)?.replace(/(?<=^\/[^/]+\/[^/]+)\/$/, '')
  if (path === undefined) {
    const fix = /\bhttps?:/i.test(text) ? '. Fix: for a site with a DNSLink, write /ipns/HOST/PATH' : ''
    throw new ClientError('', `${JSON.stringify(text)} is not a CID, a path or a gateway URL${fix}`)
  }
  const [, namespace = '', root = ''] = path.split('/')
  if (!isPathNamespace(namespace) || root === '')
    throw new ClientError('', `invalid path ${JSON.stringify(path)}: path does not have enough components`)
  if (namespace !== 'ipns' && !isCid(root))
    throw new ClientError('', `invalid path ${JSON.stringify(path)}: ${cidError(root)}`)
  return path
}

/** Like `pathArgument`, but keeps white space at the end of a file name. Without it, the name is another file's. */
export function filePathArgument(text = ''): string {
  const path = pathArgument(text)
  // Only a plain path with a name is taken literally. A URL or a quoted path has been pasted.
  const [, names] = /^(?:\/ip(?:fs|ns|ld)\/|(?!ip[fn]s\/))[\w.-]+(\/.+)$/s.exec(text) ?? []
  return names === undefined ? path : path.split('/', 3).join('/') + names
}

/**
 * Validates every argument of a command with `check`. If there are no arguments, `check` is called with an empty
 * string, so that it throws its usual error.
 */
export const eachArgument = (args: readonly unknown[], check: (text: string) => string): readonly string[] =>
  (args.length === 0 ? [''] : args).map((arg) => check(String(arg)))

/**
 * Whether the arguments ask to read CIDs from stdin. That takes an explicit `-`: otherwise `pin rm $UNSET` inside a
 * `while read` loop would unpin the loop's whole input.
 */
export function readsList(args: readonly unknown[], { wait }: { readonly wait: boolean }): boolean {
  if (args.length === 0 && isRedirected())
    process.stderr.write('To read CIDs from the standard input, pass - as the argument.\n')
  if (!args.includes('-')) return false
  if (args.length > 1) throw new ClientError('', '- reads the standard input, and must be the only argument')
  if (wait) throw new ClientError('', '--wait cannot be used with -: follow the progress with "status --filter queued"')
  return true
}

function isRedirected(): boolean {
  const stdin = fstatSync(0)
  return stdin.isFIFO() || stdin.isFile()
}

/** Parses a comma-separated list. */
export const listArgument = (text: string): readonly string[] =>
  text
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '')

/** Parses a comma-separated list of one or more of the `known` words, in any case. */
export function choicesArgument<T extends string>(flag: string, text: string, known: readonly T[]): readonly T[] {
  const words = listArgument(text.toLowerCase())
  if (words.length > 0 && words.every((word) => known.some((each) => each === word)))
    return known.filter((each) => words.includes(each))
  throw new ClientError(`parsing ${flag}`, `${JSON.stringify(text)}: expected one or more of ${known.join(', ')}`)
}

/** Throws ClientError if an argument is missing or empty. */
export function requiredArgument(text: string | undefined, what: string): string {
  if (!text) throw new ClientError('', `need ${what}`)
  return text
}

/** Parses `key=value` pairs. A key without `=` is an error, as in Go. */
export function metadataArgument(pairs: readonly string[]): Readonly<Record<string, string>> {
  return Object.fromEntries(
    pairs.map((pair) => {
      const at = pair.indexOf('=')
      if (at < 0) throw new ClientError('parsing metadata', 'metadata were not in the format key=value')
      return [pair.slice(0, at), pair.slice(at + 1)]
    }),
  )
}

/**
 * Parses a pin mode. As in Go, an unknown mode means recursive. A likely misspelling of "direct" is rejected instead,
 * because treating it as recursive would pin the whole DAG.
 */
export function modeArgument(text: string): PinMode {
  const mode = text.trim().toLowerCase()
  if (mode === 'direct') return mode
  if (closestMatch(mode, ['direct']) === undefined) return 'recursive'
  throw new ClientError('parsing mode', `${JSON.stringify(text)}: did you mean direct?`)
}

/** Parses an RFC 3339 time, or a plain date in the local time zone. Returns undefined for an empty string. */
export function timeArgument(flag: string, text: string): UnixNanos | undefined {
  if (text === '') return undefined
  const time = parseTypedTime(text, 'local')
  if (typeof time === 'bigint') return time
  throw new ClientError(
    `parsing ${flag}`,
    `${JSON.stringify(text)} is not a valid time: write it as 2026-01-02, "2026-01-02 15:04" or 2026-01-02T15:04:05Z`,
  )
}

export interface SelectionFlagValues {
  name: string
  search?: string | undefined
  metadata: readonly string[]
  after: string
  before: string
  limit: number
  cursor: string
}

/** Parses the flags that filter a pin listing. */
export function selectionArgument(flags: SelectionFlagValues): SelectionOptions {
  const [after, before] = [timeArgument('after', flags.after), timeArgument('before', flags.before)]
  if (flags.limit < 0) throw new ClientError('parsing limit', 'must be a positive number')
  return {
    name: flags.name || undefined,
    search: flags.search || undefined,
    metadata: metadataArgument(flags.metadata),
    after,
    before,
    limit: flags.limit || undefined,
    cursor: flags.cursor === '' ? undefined : cidArgument(flags.cursor, 'parsing cursor'),
  }
}

/** Returns the expiry time: the current time plus the duration in `text`. Returns undefined for an empty string. */
export function expireArgument(text: string, nowMs: number): UnixNanos | undefined {
  if (text === '') return undefined
  return nanosOf(nowMs + durationArgument('expire-in', text))
}

interface PinFlagValues {
  replication: number
  'replication-min': number
  'replication-max': number
  mode: string
  'expire-in': string
  metadata: readonly string[]
  origins: string
}

/** Parses the flags that `pin add` and `pin set` share. */
export const pinOptionsArgument = (flags: PinFlagValues, nowMs: number) => ({
  replicationFactorMin: flags.replication || flags['replication-min'],
  replicationFactorMax: flags.replication || flags['replication-max'],
  mode: modeArgument(flags.mode),
  expireAt: expireArgument(flags['expire-in'], nowMs),
  metadata: metadataArgument(flags.metadata),
  origins: listArgument(flags.origins),
})
