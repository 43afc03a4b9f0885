/** The name that `add` gives a pin. */

import { PinType } from '@cluster/interface'
import { RestError } from '@cluster/rest-api/client'
import type { Session } from './commands/base-command.ts'
import { quoted, requestsIfAny } from './pin-names.ts'
import { note } from './publish/sites.ts'
import { missingScopes } from './requirements.ts'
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
