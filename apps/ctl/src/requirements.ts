/** What a command checks before it starts an upload. */

import type { Scope } from '@cluster/interface'
import { RestError, type WhoAmI } from '@cluster/rest-api/client'
import { ClientError } from './client-error.ts'
import type { Session } from './commands/base-command.ts'

export const BACKUP_SCOPES: readonly Scope[] = ['read', 'add', 'pin']
export const VERSION_SCOPES: readonly Scope[] = [...BACKUP_SCOPES, 'unpin']

export const missingScopes = (who: WhoAmI | undefined, scopes: readonly Scope[]): readonly Scope[] =>
  who === undefined || who.isAdministrator ? [] : scopes.filter((each) => !who.scopes.includes(each))

/** `what` needs the scopes. */
export async function requireScopes({ caller }: Session, what: string, scopes: readonly Scope[]): Promise<void> {
  const who = await caller()
  const missing = missingScopes(who, scopes)
  if (missing.length === 0) return
  throw new ClientError(
    '',
    `${what} needs a token with the scopes ${scopes.join()}, and this one lacks ${missing.join()}, so nothing was changed`,
  )
}

export async function requireRaft({ client }: Session, what: string, fix: string): Promise<void> {
  if ((await client.ready()).sync !== undefined)
    throw new RestError(409, `${what} needs raft, but this cluster is in crdt mode. Fix: ${fix}`)
}
