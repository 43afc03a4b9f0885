import { closestMatch } from '@cluster/cli'
import {
  type CidText,
  cidIn,
  cidTypoHint,
  contentPath,
  hasV0Form,
  isPathNamespace,
  nanosOf,
  type PeerId,
  type PinMode,
  parseGoDuration,
  type UnixNanos,
} from '@cluster/interface'
import type { SelectionOptions } from '@cluster/rest-api/client'
import { parseTime } from '@cluster/rest-api/contract'
import { ClientError } from './client-error.ts'

/** CIDs of version 1 in all common bases. The first letter names the base. */
const V1 =
  /^(b[a-z2-7]{20,}|B[A-Z2-7]{20,}|k[a-z0-9]{20,}|z[1-9A-HJ-NP-Za-km-z]{20,}|f[0-9a-f]{20,}|F[0-9A-F]{20,}|[mMuU][A-Za-z0-9+/_-]{20,}=*)$/
/** Ids of peers that contain their key, and ids that are written as a CID. */
const PEER = /^(1[1-9A-HJ-NP-Za-km-z]{40,}|[bkz][a-zA-Z0-9]{40,})$/

/** The first letters of all bases. For any other letter the error is the same as in Go. */
const MULTIBASE = /^[079fFvVtTbBcChkKzZmMuU]/
function whyNoCid(text: string): string {
  if (text.length < 2) return 'invalid cid: cid too short'
  const slip = cidTypoHint(text)
  if (slip !== undefined) return `invalid cid: ${slip}`
  if (!MULTIBASE.test(text)) return 'invalid cid: selected encoding not supported'
  return `invalid cid: ${JSON.stringify(text)} is not the text of a CID`
}

const isCid = (text: string): boolean => hasV0Form(text) || V1.test(text)
const isPeer = (text: string): boolean => hasV0Form(text) || PEER.test(text)

/** Checks only the form of a CID. The server checks the rest. Throws `error <doing>: …`. */
export function cidArgument(written: string | undefined, doing = 'parsing cid'): CidText {
  const text = cidIn(written ?? '')
  if (isCid(text)) return text
  throw new ClientError(doing, whyNoCid(text))
}

export function peerArgument(written: string | undefined): PeerId {
  const text = written?.trim() ?? ''
  if (isPeer(text)) return text
  throw new ClientError('parsing peer ID', `failed to parse peer ID: ${whyNoCid(text)}`)
}

/** Reads a path, a CID, which stands for `/ipfs/CID`, or the URL of a gateway. */
export function pathArgument(text = ''): string {
  const path = contentPath(text)?.replace(/(?<=^\/[^/]+\/[^/]+)\/$/, '')
  if (path === undefined)
    throw new ClientError('', `${JSON.stringify(text)} is neither a CID, nor a path, nor the URL of a gateway`)
  const [, namespace = '', root = ''] = path.split('/')
  if (!isPathNamespace(namespace) || root === '')
    throw new ClientError('', `invalid path ${JSON.stringify(path)}: path does not have enough components`)
  if (namespace !== 'ipns' && !isCid(root))
    throw new ClientError('', `invalid path ${JSON.stringify(path)}: ${whyNoCid(root)}`)
  return path
}

/** Checks all arguments of a command. Without any, it checks an empty text, so that there is an error. */
export const eachArgument = (words: readonly unknown[], check: (text: string) => string): readonly string[] =>
  (words.length === 0 ? [''] : words).map((word) => check(String(word)))

/** Reads a comma-separated list. */
export const listArgument = (text: string): readonly string[] =>
  text
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '')

/** Reads comma-separated peer ids. */
export function allocationsArgument(text: string): readonly PeerId[] {
  const peers = listArgument(text)
  const wrong = peers.filter((peer) => !isPeer(peer))
  if (wrong.length > 0)
    throw new ClientError(
      'decoding allocations',
      `some peer IDs could not be decoded: ${wrong.join()}: \`peers ls\` lists them`,
    )
  return peers
}

/** Reads pairs in the form `key=value`. A key without `=` is an error, as in Go. */
export function metadataArgument(pairs: readonly string[]): Readonly<Record<string, string>> {
  return Object.fromEntries(
    pairs.map((pair) => {
      const at = pair.indexOf('=')
      if (at < 0) throw new ClientError('parsing metadata', 'metadata were not in the format key=value')
      return [pair.slice(0, at), pair.slice(at + 1)]
    }),
  )
}

/** As in Go, an unknown mode means recursive. A misspelt "direct" is refused, since it would pin all blocks. */
export function modeArgument(text: string): PinMode {
  const mode = text.trim().toLowerCase()
  if (mode === 'direct') return mode
  if (closestMatch(mode, ['direct']) === undefined) return 'recursive'
  throw new ClientError('parsing mode', `${JSON.stringify(text)}: did you mean direct?`)
}

/** Reads a time in the format of RFC 3339. Undefined for an empty text. */
function timeArgument(flag: string, text: string): UnixNanos | undefined {
  if (text === '') return undefined
  const time = parseTime(text)
  if (typeof time === 'bigint') return time
  throw new ClientError(`parsing ${flag}`, `${JSON.stringify(text)} is no RFC 3339 time, as 2026-01-02T15:04:05Z`)
}

export interface SelectionFlagValues {
  name: string
  metadata: readonly string[]
  after: string
  before: string
  limit: number
  cursor: string
}

/** Reads the flags that select pins for a list. */
export function selectionArgument(flags: SelectionFlagValues): SelectionOptions {
  const [after, before] = [timeArgument('after', flags.after), timeArgument('before', flags.before)]
  if (flags.limit < 0) throw new ClientError('parsing limit', 'it is a number above 0')
  return {
    ...(flags.name === '' ? {} : { name: flags.name }),
    metadata: metadataArgument(flags.metadata),
    ...(after === undefined ? {} : { after }),
    ...(before === undefined ? {} : { before }),
    ...(flags.limit === 0 ? {} : { limit: flags.limit }),
    ...(flags.cursor === '' ? {} : { cursor: cidArgument(flags.cursor, 'parsing cursor') }),
  }
}

/** Adds a duration to the current time. Undefined for an empty text. */
export function expireArgument(text: string, nowMs: number): UnixNanos | undefined {
  if (text === '') return undefined
  const ms = parseGoDuration(text)
  if (ms === undefined)
    throw new ClientError(
      'parsing expire-in',
      `time: invalid duration ${JSON.stringify(text)}: write it as 30m, or 168h for a week`,
    )
  return nanosOf(nowMs + ms)
}
