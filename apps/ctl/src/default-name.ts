/** The name that `add` gives a pin. */

import { type CidText, isUnsetTime, type PinOptions, PinType, pinMarks, pinViews } from '@cluster/interface'
import { RestError } from '@cluster/rest-api/client'
import type { Session } from './commands/base-command.ts'
import { escapeForTerminal } from './format/escape.ts'
import { quoted, requestsIfAny } from './pin-names.ts'
import { note } from './publish/sites.ts'
import { allRequests } from './request-pages.ts'
import { missingScopes } from './requirements.ts'
import { isStream, isUrl, nameOf } from './sources.ts'
import { unlessGone } from './unless-gone.ts'

/**
 * The name of the only file or folder, or undefined if there is no default. Empty if that name has versions: a site or
 * a backup must not resolve to this upload.
 */
export async function defaultName(session: Session, [path, ...others]: readonly string[]): Promise<string | undefined> {
  if (!process.stdout.isTTY || path === undefined || others.length > 0 || (!isUrl(path) && isStream(path)))
    return undefined
  const name = nameOf(path).toWellFormed()
  if (name === '' || missingScopes(await session.caller(), ['read', 'pin']).length > 0) return undefined
  const { requests = [], versions = [] } = (await requestsIfAny(session, name)) ?? {}
  if (versions.length === 0) {
    if (requests.length > 0 || (await hasPlainPin(session, name)))
      note(
        `${quoted(name)} is already the name of a pin, which stays. The name goes to new content from this upload, and "pin versions" lists both.`,
      )
    return name
  }
  note(
    `${quoted(name)} has versions, so this pin does not get that name. To add one, use --name and --keep, or "publish".`,
  )
  return ''
}

async function hasPlainPin({ client }: Session, name: string): Promise<boolean> {
  try {
    return (await Array.fromAsync(client.allocations(PinType.data | PinType.meta, { name, limit: 1 }))).length > 0
  } catch (err) {
    // A Go peer cannot search, so it resolves no names either. The upload reports any other fault.
    if (err instanceof RestError) return false
    throw err
  }
}

/** Gives content that was pinned already the options of its new upload, but keeps its name if it has one. */
export async function pinKeepingName({ client }: Session, cid: CidText, upload: Partial<PinOptions>): Promise<void> {
  const {
    name = '',
    metadata = {},
    expireAt,
    replicationFactorMin = 0,
    replicationFactorMax = 0,
    userAllocations = [],
  } = upload
  const options = { name, metadata, expireAt, replicationFactorMin, replicationFactorMax, userAllocations }
  const pin = await client.allocation(cid).catch(unlessGone)
  const own = pin && pinViews(pin).own
  const kept = own?.name && pinMarks(own).uploadFor === undefined ? own.name : name
  if (kept === name) return void (await client.pin(cid, options))
  note(`This content is already pinned as ${quoted(kept)}, and keeps that name.`)
  // Pinning it again would make it the newest pin of a name that the user has not mentioned.
  const hasOptions =
    !isUnsetTime(expireAt) ||
    [replicationFactorMin, replicationFactorMax, userAllocations.length, Object.keys(metadata).length].some(Boolean)
  if (hasOptions || !isUnsetTime(own?.expireAt)) await client.pin(cid, { ...options, name: kept })
}

/** On a peer of 1.1.0 or earlier, or with --keep-existing, an account's pin keeps its time when it is added again. */
export async function warnIfNotNewest(session: Session, name: string, cid: CidText): Promise<void> {
  try {
    const who = name === '' ? undefined : await session.caller()
    if (who?.account === undefined || missingScopes(who, ['read']).length > 0) return
    const [newest] = await Array.fromAsync(allRequests(session.client, { name, limit: 1 }))
    if (newest !== undefined && newest.cid !== cid)
      note(
        `warning: ${quoted(name)} still stands for ${escapeForTerminal(newest.cid)}, whose pin is newer. Fix: add with --name and --keep`,
      )
  } catch (err) {
    // The upload has succeeded regardless.
    if (!(err instanceof RestError)) throw err
  }
}
