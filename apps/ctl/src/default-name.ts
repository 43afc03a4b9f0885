/** The name that `add` gives a pin on a terminal. */

import { type CidText, type PinOptions, pinViews, UPLOAD_FOR } from '@cluster/interface'
import type { Session } from './commands/base-command.ts'
import { quoted, requestsIfAny } from './pin-names.ts'
import { note } from './publish/sites.ts'
import { missingScopes, unlessGone } from './publish/upload-pin.ts'
import { isStream, isUrl, nameOf } from './sources.ts'

/**
 * The name of the only file or folder, or undefined if there is no default. Empty if that name has versions: a site or
 * a backup must not resolve to this upload.
 */
export async function defaultName(session: Session, [path, ...others]: readonly string[]): Promise<string | undefined> {
  if (!process.stdout.isTTY || path === undefined || others.length > 0 || (!isUrl(path) && isStream(path)))
    return undefined
  const name = nameOf(path).toWellFormed()
  if (name === '' || missingScopes(await session.caller(), ['read', 'pin']).length > 0) return undefined
  if (!(await requestsIfAny(session, name))?.versions.length) return name
  note(
    `${quoted(name)} has versions, so this pin does not get that name. To add one, use --name and --keep, or "publish".`,
  )
  return ''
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
  await client.pin(cid, own?.name && !(UPLOAD_FOR in own.metadata) ? { ...options, name: own.name } : options)
}
