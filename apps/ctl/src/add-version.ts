/** `add --name N --keep K`, whose upload becomes a version of the name. */

import { lstatSync } from 'node:fs'
import { resolve } from 'node:path'
import type { AddedOutput, AddOptions } from '@cluster/interface'
import { RestError } from '@cluster/rest-api/client'
import { ClientError } from './client-error.ts'
import type { Session } from './commands/base-command.ts'
import { newestVersion, noteFollowing } from './following.ts'
import { escapeError } from './format/escape.ts'
import { quoted } from './pin-names.ts'
import { requireRaft, requireScopes, VERSION_SCOPES } from './requirements.ts'
import { isStream, type SourceOptions } from './sources.ts'
import { totalSizeOf } from './upload-size.ts'
import { versionIdOf, waitForRequest } from './wait.ts'

export interface VersionPlan {
  /** Call this with the last output of the upload. Waits for the replicas if `timeoutMs` is set. */
  finish(root: AddedOutput, timeoutMs: number | undefined): Promise<void>
}

const emptyError = (what: string): ClientError =>
  new ClientError(
    '',
    `${what} is empty, and would displace a good version. Fix: check the path, and that its disk is mounted`,
  )

/** Throws ClientError for a folder without data, such as a bare mount point. The peer sees only the whole upload. */
async function requireContent(paths: readonly string[], options: SourceOptions): Promise<void> {
  for (const path of paths) {
    const bytes = await totalSizeOf([path], options)
    const found = bytes === 0 && !isStream(path) ? lstatSync(resolve(path)) : undefined
    if (found?.isDirectory()) throw emptyError(quoted(path))
    if (found?.isSymbolicLink())
      throw new ClientError('', `${quoted(path)} is a symbolic link, and has no content. Fix: add its target`)
  }
}

/** Throws ClientError for paths, flags or credentials that cannot make a version. */
export async function planVersion(
  session: Session,
  { name, noPin }: Pick<AddOptions, 'name' | 'noPin'>,
  paths: readonly string[],
  sources: SourceOptions,
): Promise<VersionPlan> {
  await requireContent(paths, sources)
  if (name === '') throw new ClientError('', '--keep needs --name')
  if (noPin) throw new ClientError('', '--keep and --no-pin cannot be combined')
  await requireScopes(session, '--keep', VERSION_SCOPES)
  await requireRaft(session, '--keep', 'omit --keep, and remove older pins with "pin rm"')
  const previous = await newestVersion(session, name)
  return {
    async finish(root, timeoutMs) {
      const id = versionIdOf(root)
      noteFollowing(previous, 'no longer follows')
      if (timeoutMs !== undefined) await waitForRequest(session.client, { id }, timeoutMs)
    },
  }
}

/** Empty input and the name of a website are faults of the command line, and have its exit code. */
export function asUsageError(err: unknown): never {
  throw err instanceof RestError && err.code === 'VERSION_REFUSED' ? new ClientError('', escapeError(err.message)) : err
}
