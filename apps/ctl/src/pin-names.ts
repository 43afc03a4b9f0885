/** Lets commands take the name of a pin in place of its CID (docs/reference/ctl.md#names-in-commands). */

import { currentPins, type NameHolder, nameHolderOf, namesInPath, pinToRead } from '@cluster/accounts/versions'
import {
  ADMIN_ACCOUNT,
  type BulkChange,
  type CidText,
  cidTypoHint,
  contentPath,
  isCompleteCid,
  isUnsetTime,
  millisOf,
  type PinRequest,
  PinType,
  pinViews,
  replicasIn,
  replicationOf,
} from '@cluster/interface'
import { RestError } from '@cluster/rest-api/client'
import { accountAdvice } from './account-names.ts'
import { cidArgument, eachArgument, filePathArgument, pathArgument } from './arguments.ts'
import { ClientError } from './client-error.ts'
import type { Session } from './commands/base-command.ts'
import { escapeForTerminal } from './format/escape.ts'
import { shellWord } from './format/shell.ts'
import { allRequests } from './request-pages.ts'
import { similarName } from './similar-name.ts'
import { isUnknownRoute } from './unknown-route.ts'
import { versionOf, warnIfIncomplete } from './versions/list.ts'

type Connection = Pick<Session, 'client' | 'caller'>

export type NamedPin = NameHolder

/** All that has one name. */
export interface Named {
  readonly name: string
  /** Newest first, and never empty. A CID occurs twice if it is a version, and also has a pin with the name. */
  readonly pins: readonly NamedPin[]
}

const CANDIDATES_MAX = 10
/** The pins of a name are sorted in memory. */
const PINS_MAX = 10_000

export const quoted = (name: string): string => escapeForTerminal(JSON.stringify(name))

export const isVersion = ({ request }: NamedPin): boolean => request?.keep !== undefined

const tooMany = (name: string): ClientError =>
  new ClientError(
    '',
    `more than ${PINS_MAX} pins are named ${quoted(name)}. Fix: use CIDs from "pin ls --name ${shellWord(name)}"`,
  )

/** The caller's requests with a name, and the versions among them, newest first. */
export async function requestsNamed({ client, caller }: Connection, name: string) {
  // An administrator's search covers all accounts.
  const account = (await caller())?.account?.name ?? ADMIN_ACCOUNT
  const requests: PinRequest[] = []
  for await (const request of allRequests(client, { name }))
    if (request.account === account && requests.push(request) > PINS_MAX) throw tooMany(name)
  return { account, requests, versions: requests.filter(({ keep }) => keep !== undefined) }
}

/** Like `requestsNamed`, but undefined in crdt mode, and for Go peers. */
export const requestsIfAny = (session: Connection, name: string) =>
  requestsNamed(session, name).catch((err: unknown): undefined => {
    if (!(err instanceof RestError && err.code === 'ACCOUNTS_UNSUPPORTED') && !isUnknownRoute(err)) throw err
  })

export async function lookUp(session: Connection, name: string): Promise<Named | undefined> {
  const { account = ADMIN_ACCOUNT, requests = [] } = (await requestsIfAny(session, name)) ?? {}
  const pins = requests.map(nameHolderOf)
  if (account === ADMIN_ACCOUNT)
    for await (const listed of session.client.allocations(PinType.data | PinType.meta, { name })) {
      const pin = pinViews(listed).own
      if (pin?.name === name && pins.push(nameHolderOf(pin)) > PINS_MAX) throw tooMany(name)
    }
  return pins.length === 0 ? undefined : { name, pins: pins.sort((a, b) => b.addedAt - a.addedAt) }
}

/** What the user may have meant by names that are unknown: those of an account, or a similar one. */
export async function nameAdvice(
  session: Connection,
  names: readonly string[],
  formerNames?: readonly string[],
): Promise<string | undefined> {
  for (const name of names) {
    const advice = await accountAdvice(session, { name })
    if (advice !== undefined) return advice
  }
  const like = await similarName(session.client, names, formerNames)
  return like === undefined ? undefined : `Did you mean ${quoted(like)}?`
}

/** Adds a suggestion for an unknown name to the error that the peer reports. */
export async function suggestName(session: Connection, name: string, formerNames?: readonly string[]): Promise<void> {
  const advice = await nameAdvice(session, [name], formerNames)
  if (advice !== undefined) process.stderr.write(`No pin is named ${quoted(name)}. ${advice}\n`)
}

const searchAdvice = (name: string): string =>
  `To find a part of a name, use "pin ls --search ${escapeForTerminal(shellWord(name))}".`

/** Like `lookUp`, for an argument that can only be a name. Throws ClientError. */
export async function requireNamed(session: Connection, name: string): Promise<Named> {
  const named = await lookUp(session, name)
  if (named !== undefined) return named
  const advice = (await nameAdvice(session, [name])) ?? searchAdvice(name)
  throw new ClientError('', `no pin is named ${quoted(name)}\n${advice}`)
}

/** The newest pin of each CID, newest first. */
export const distinctPins = ({ pins }: Named): readonly NamedPin[] =>
  [...Map.groupBy(pins, ({ cid }) => cid).values()].flatMap((same) => same.find(isVersion) ?? same.slice(0, 1))

export const nonePinned = (name: string): ClientError =>
  new ClientError('', `no version of ${quoted(name)} is pinned: "pin versions" shows why`)

/** What a name stands for: its newest pin, except for failed versions. Throws ClientError if there is none. */
export function currentPin({ name, pins }: Named): NamedPin {
  const tied = currentPins(pins)
  const [current] = tied
  if (current === undefined) throw nonePinned(name)
  if (tied.length <= 1) return current
  const lines = tied.slice(0, CANDIDATES_MAX).map(({ cid }) => escapeForTerminal(cid))
  const why = `the ${tied.length} newest pins named ${quoted(name)} were added in the same second`
  throw new ClientError('', [`${why}. Fix: use one of their CIDs:`, ...lines].join('\n  '))
}

export function pinToDownload(named: Named): NamedPin {
  const current = currentPin(named)
  warnIfIncomplete(`the newest version of ${quoted(named.name)}`, versionOf(current), named)
  const pinned = pinToRead(current, named.pins)
  const hasFailed = named.pins.some(({ addedAt, request }) => addedAt > current.addedAt && request?.status === 'failed')
  if (pinned === current && !hasFailed) return current
  const why = `the newest version of ${quoted(named.name)} ${hasFailed ? 'has failed' : 'is not pinned yet'}`
  process.stderr.write(`warning: ${why}, so this is the earlier version ${escapeForTerminal(pinned.cid)}\n`)
  return pinned
}

/** Any pin of a name, with its status. Only a request has an ID and an account. */
export type PinWithStatus = Omit<PinRequest, 'id' | 'account'> & Partial<Pick<PinRequest, 'id' | 'account'>>

export async function withStatus({ client }: Connection, { request, pin, date }: NamedPin): Promise<PinWithStatus> {
  if (request !== undefined) return request
  const { cid, name, metadata, origins, mode, replicationFactorMin, replicationFactorMax, expireAt } = pin
  const info = await client.status(cid)
  const { status } = info.replication ?? replicationOf(replicationFactorMin, replicasIn(info))
  const options = { name, metadata, origins, mode, replicationFactorMin, replicationFactorMax }
  const expiresAt = isUnsetTime(expireAt) ? undefined : millisOf(expireAt)
  return { cid, ...options, createdAt: date, expiresAt, status, size: pin.size }
}

/** The change that removes this pin, and no other of its CID. */
export const removalOf = ({ cid, request }: NamedPin): BulkChange => ({
  type: 'unpin',
  cid,
  request: request?.id,
})

/**
 * Parses an argument that may start with a name. A CID is never looked up. Text that is no name goes to `parse`, unless
 * it resembles one. With `isWhole`, no path may follow the name, and `path` is empty for a name.
 */
export async function resolveName(
  session: Connection,
  text: string,
  parse: (text: string) => string,
  { isWhole = false, select = currentPin }: { isWhole?: boolean; select?: (named: Named) => { cid: CidText } } = {},
): Promise<{ readonly path: string; readonly named?: Named }> {
  const [, namespace, root = ''] = (contentPath(text) ?? '').split('/')
  if (text === '' || isCompleteCid(root) || namespace === 'ipns' || /^\/ip(fs|ld)(\/|$)/.test(text))
    return { path: parse(text) }
  const names = isWhole ? [text] : namesInPath(text)
  let failure: RestError | undefined
  try {
    for (const name of names) {
      const named = await lookUp(session, name)
      if (named === undefined) continue
      return { path: isWhole ? '' : `/ipfs/${select(named).cid}${text.slice(name.length)}`, named }
    }
  } catch (err) {
    if (!(err instanceof RestError)) throw err
    failure = err
  }
  // `parse` lets a long name pass for a CID, so the search cannot wait for its verdict.
  const advice = failure === undefined ? await nameAdvice(session, names) : undefined
  const unknown = (doing: string) =>
    new ClientError(
      doing,
      `${quoted(text)} is neither a CID nor the name of a pin\n${advice ?? searchAdvice(names.at(-1) ?? '')}`,
    )
  if (advice !== undefined) throw unknown('')
  try {
    return { path: parse(text) }
  } catch (err) {
    if (!(err instanceof ClientError) || cidTypoHint(root) !== undefined || text.includes('://')) throw err
    if (failure === undefined) throw unknown(err.doing)
    const note = `It could not be looked up as the name of a pin: ${escapeForTerminal(failure.message)}`
    throw new ClientError(err.doing, `${err.message}\n${note}`)
  }
}

/** Like `resolveName`, for the commands that read content. */
export const resolveContent = (session: Connection, text: string): ReturnType<typeof resolveName> =>
  resolveName(session, text, filePathArgument, { select: pinToDownload })

/** Returns the CID for a CID or the name of a pin. `doing` is as for `cidArgument`. */
export async function resolveCid(session: Connection, text: string, doing?: string): Promise<CidText> {
  const { path, named } = await resolveName(session, text, (each) => cidArgument(each, doing), { isWhole: true })
  return named === undefined ? path : currentPin(named).cid
}

/** Like `eachArgument`: all arguments are checked before the command acts on the first. */
export async function resolveEach<T>(
  args: readonly unknown[],
  resolve: (text: string) => Promise<T>,
): Promise<readonly T[]> {
  const resolved: T[] = []
  for (const text of eachArgument(args, String)) resolved.push(await resolve(text))
  return resolved
}

export const resolveCids = (session: Connection, args: readonly unknown[]): Promise<readonly CidText[]> =>
  resolveEach(args, (text) => resolveCid(session, text))

/**
 * Returns the path that `pin add` or `pin update` is to pin. Throws ClientError for the name of a pin, since pinning
 * its CID again would replace that name, and all other options.
 */
export async function pathToPin(session: Connection, text: string): Promise<string> {
  const { path, named } = await resolveName(session, text, pathArgument)
  if (named === undefined || text.slice(named.name.length).replaceAll('/', '') !== '') return path
  throw new ClientError('', `${quoted(named.name)} is pinned already. Fix: change its options with "pin edit"`)
}

export const useSet = ({ name }: Named): ClientError =>
  new ClientError('', `${quoted(name)} has versions. Fix: add one with "pin set"`)
