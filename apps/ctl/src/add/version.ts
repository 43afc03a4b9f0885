/** The steps before and after an upload that becomes a version of a name. */

import type { AddedOutput, AddOptions } from '@cluster/interface'
import { RestError } from '@cluster/rest-api/client'
import { ClientError } from '../client-error.ts'
import type { Session } from '../commands/base-command.ts'
import { noteFollowing, visibleVersions } from '../following.ts'
import { escapeError } from '../format/escape.ts'
import { BACKUP_SCOPES, requireRaft, requireScopes, VERSION_SCOPES } from '../requirements.ts'
import { confirmKeep, type KeepRequest } from '../versions/confirm-keep.ts'
import { versionIdOf } from '../wait.ts'
import { waitForName } from '../wait-for-name.ts'

export interface VersionPlan {
  /** To be added to the options of the upload. */
  readonly consent: Pick<AddOptions, 'isConfirmed'>
  /** Call this with the last output of the upload. Waits for the replicas if `timeoutMs` is set, unless it has a single copy. */
  finish(root: AddedOutput, timeoutMs: number | undefined): Promise<void>
}

/** Throws ClientError for flags or credentials that cannot make a version. `what` is the flag or command that asks for one. */
export async function planVersion(
  session: Session,
  { name, noPin, ...asked }: Pick<AddOptions, 'name' | 'noPin'> & KeepRequest,
  what: string,
): Promise<VersionPlan> {
  if (name === '') throw new ClientError('', `${what} needs --name`)
  if (noPin) throw new ClientError('', `${what} and --no-pin cannot be combined`)
  // The peer decides whether a night of a backup needs more.
  await requireScopes(session, what, what === 'save' ? BACKUP_SCOPES : VERSION_SCOPES)
  await requireRaft(session, what, 'use "add" without --keep, and remove older pins with "pin rm"')
  const versions = await visibleVersions(session, name)
  const [previous] = versions
  return {
    consent: await confirmKeep(versions, asked),
    async finish(root, timeoutMs) {
      const id = versionIdOf(root)
      noteFollowing(previous, 'no longer follows')
      if (timeoutMs !== undefined && root.singleCopy === undefined)
        await waitForName(session, { id, name, createdAt: previous?.createdAt ?? 0 }, timeoutMs)
    },
  }
}

/** Empty input, the name of a website or a backup, and a lower policy are faults of the command line, and have its exit code. */
export function asUsageError(err: unknown): never {
  const isRefusal = err instanceof RestError && (err.code === 'VERSION_REFUSED' || err.code === 'KEEP_UNCONFIRMED')
  throw isRefusal ? new ClientError('', escapeError(err.message)) : err
}
