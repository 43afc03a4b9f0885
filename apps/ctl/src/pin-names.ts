/** Lets commands take the name of a pin in place of its CID (docs/reference/ctl.md#names-in-commands). */

import {
  ADMIN_ACCOUNT,
  type CidText,
  cidTypoHint,
  contentPath,
  type PinRequest,
  PinType,
  withoutNamedPins,
} from '@cluster/interface'
import { RestError } from '@cluster/rest-api/client'
import { cidArgument, eachArgument, filePathArgument } from './arguments.ts'
import { isCompleteCid } from './cid-syntax.ts'
import { ClientError } from './client-error.ts'
import type { Session } from './commands/base-command.ts'
import { escapeForTerminal } from './format/escape.ts'
import { shellWord } from './format/shell.ts'
import { allRequests } from './request-pages.ts'
import { isUnknownRoute } from './unknown-route.ts'

type Connection = Pick<Session, 'client' | 'caller'>

/** The pins that have one name. */
export interface Named {
  readonly name: string
  /** The versions of the named pin, newest first. */
  readonly versions: readonly PinRequest[]
  /** The pins that got the name from `--name`, and are not among the versions. */
  readonly others: readonly CidText[]
  /** The IDs of the requests behind `others`. Empty for an administrator, whose pins are no requests. */
  readonly requestIds: readonly string[]
}

const CANDIDATES_MAX = 10
/** More than a name can have versions, so that these cannot hide another pin. */
const OTHERS_MAX = 500
/** Each part of a path that may be a name takes a lookup. */
const SLASHES_MAX = 8

export const quoted = (name: string): string => escapeForTerminal(JSON.stringify(name))

/** The caller's requests with a name: the versions of the named pin, newest first, and the CIDs and IDs of some others. */
export async function requestsNamed({ client, caller }: Connection, name: string) {
  // An administrator's search covers all accounts.
  const account = (await caller())?.account?.name ?? ADMIN_ACCOUNT
  const versions: PinRequest[] = []
  const others: PinRequest[] = []
  for await (const request of allRequests(client, { name })) {
    if (request.account !== account) continue
    if (request.keep !== undefined) versions.push(request)
    else if (others.length < OTHERS_MAX) others.push(request)
  }
  return { account, versions, cids: new Set(others.map(({ cid }) => cid)), ids: others.map(({ id }) => id) }
}

/** The newest version that has not failed. Throws ClientError if there is none. */
export function currentVersion(name: string, versions: readonly PinRequest[]): PinRequest {
  const current = versions.find(({ status }) => status !== 'failed')
  if (current !== undefined) return current
  throw new ClientError('', `no version of ${quoted(name)} is pinned: "pin versions" shows why`)
}

async function lookUp(session: Connection, name: string): Promise<Named | undefined> {
  const found = await requestsNamed(session, name).catch((err: unknown) => {
    const lacksNamedPins = (err instanceof RestError && err.code === 'ACCOUNTS_UNSUPPORTED') || isUnknownRoute(err)
    if (!lacksNamedPins) throw err
  })
  const { account = ADMIN_ACCOUNT, versions = [], cids = new Set<CidText>(), ids = [] } = found ?? {}
  // An account's pins are all requests, but an administrator's are in the pinset.
  if (account === ADMIN_ACCOUNT)
    for await (const pin of session.client.allocations(PinType.data | PinType.meta, { name, limit: OTHERS_MAX }))
      if (withoutNamedPins(pin).name === name) cids.add(pin.cid)
  for (const { cid } of versions) cids.delete(cid)
  return versions.length + cids.size === 0 ? undefined : { name, versions, others: [...cids], requestIds: ids }
}

/** Throws ClientError, with the candidates, unless the name stands for one named pin or one other pin. */
function assertUnambiguous({ name, versions, others }: Named): void {
  const version = versions.find(({ status }) => status !== 'failed') ?? versions[0]
  const candidates = [...(version ? [`${version.cid} (the named pin)`] : []), ...others]
  if (candidates.length === 1) return
  const lines = candidates.slice(0, CANDIDATES_MAX).map(escapeForTerminal)
  if (candidates.length > CANDIDATES_MAX) lines.push(`and more: see "pin ls --name ${shellWord(name)}"`)
  throw new ClientError(
    '',
    [`several pins are named ${quoted(name)}. Fix: use one of their CIDs:`, ...lines].join('\n  '),
  )
}

/** The beginnings of a path that may be names, the longest first, since a name can contain slashes. */
function namesIn(text: string): readonly string[] {
  const ends = [...text.matchAll(/(?<=.)\//g)].slice(0, SLASHES_MAX).map(({ index }) => index)
  return [text, ...ends.reverse().map((end) => text.slice(0, end))]
}

/**
 * Parses an argument that may start with a name. A CID is never looked up. Text that is no name goes to `parse`, whose
 * result or error stands. With `isWhole`, no path may follow the name, and `path` is empty for a name.
 */
export async function resolveName(
  session: Connection,
  text: string,
  parse: (text: string) => string,
  { isWhole = false } = {},
): Promise<{ readonly path: string; readonly named?: Named }> {
  const [, namespace, root = ''] = (contentPath(text) ?? '').split('/')
  if (text === '' || isCompleteCid(root) || namespace === 'ipns' || /^\/ip(fs|ld)(\/|$)/.test(text))
    return { path: parse(text) }
  const names = isWhole ? [text] : namesIn(text)
  let note = `No pin has that name either. To find a part of a name, use "pin ls --search ${shellWord(names.at(-1) ?? '')}".`
  try {
    for (const name of names) {
      const named = await lookUp(session, name)
      if (named === undefined) continue
      assertUnambiguous(named)
      return { path: isWhole ? '' : `/ipfs/${cidOf(named)}${text.slice(name.length)}`, named }
    }
  } catch (err) {
    if (!(err instanceof RestError)) throw err
    note = `It could not be looked up as the name of a pin: ${escapeForTerminal(err.message)}`
  }
  try {
    return { path: parse(text) }
  } catch (err) {
    if (!(err instanceof ClientError) || cidTypoHint(root) !== undefined) throw err
    throw new ClientError(err.doing, `${err.message}\n${note}`)
  }
}

const cidOf = ({ name, versions, others }: Named): CidText => others[0] ?? currentVersion(name, versions).cid

/** Returns the IPFS path for a CID, a path, a gateway URL, or the name of a pin with an optional path after it. */
export const resolvePath = async (session: Connection, text: string): Promise<string> =>
  (await resolveName(session, text, filePathArgument)).path

/** Returns the CID for a CID or the name of a pin. `doing` is as for `cidArgument`. */
export async function resolveCid(session: Connection, text: string, doing?: string): Promise<CidText> {
  const { path, named } = await resolveName(session, text, (each) => cidArgument(each, doing), { isWhole: true })
  return named === undefined ? path : cidOf(named)
}

/** Like `eachArgument`: all arguments are checked before the command acts on the first. */
export async function resolveEach(
  args: readonly unknown[],
  resolve: (text: string) => Promise<string>,
): Promise<readonly string[]> {
  const resolved: string[] = []
  for (const text of eachArgument(args, String)) resolved.push(await resolve(text))
  return resolved
}

export const resolveCids = (session: Connection, args: readonly unknown[]): Promise<readonly CidText[]> =>
  resolveEach(args, (text) => resolveCid(session, text))
