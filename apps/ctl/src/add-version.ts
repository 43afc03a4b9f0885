/** `add --name N --keep K`, whose upload becomes a version of the name. */

import { lstatSync } from 'node:fs'
import { resolve } from 'node:path'
import type { AddOptions, CidText } from '@cluster/interface'
import { ClientError } from './client-error.ts'
import type { Session } from './commands/base-command.ts'
import { noteFollowing } from './following.ts'
import { escapeForTerminal } from './format/escape.ts'
import { shellWord } from './format/shell.ts'
import { isVersion, lookUp, type Named, quoted, requestsNamed } from './pin-names.ts'
import { sitesOf } from './publish/sites.ts'
import {
  discardIfRefused,
  removeTemporaryPin,
  requireRaft,
  requireScopes,
  uploadOptions,
  VERSION_SCOPES,
} from './publish/upload-pin.ts'
import { isStream, type SourceOptions } from './sources.ts'
import { totalSizeOf } from './upload-size.ts'
import { waitForRequest } from './wait.ts'

type Wanted = Pick<
  AddOptions,
  'name' | 'metadata' | 'expireAt' | 'replicationFactorMin' | 'replicationFactorMax' | 'userAllocations' | 'noPin'
>

export interface VersionPlan {
  /** The options that the upload gets in place of the user's. */
  readonly upload: Partial<AddOptions>
  /** Makes the version. Waits for its replicas if `timeoutMs` is set. */
  finish(cid: CidText, bytesRead: number, timeoutMs: number | undefined): Promise<void>
}

const emptyError = (what: string): ClientError =>
  new ClientError(
    '',
    `${what} is empty, and would displace a good version. Fix: check the path, and that its disk is mounted`,
  )

/** Undefined if there is a stream or a URL. Throws ClientError for a folder without data, such as a bare mount point. */
export async function versionSize(paths: readonly string[], options: SourceOptions): Promise<number | undefined> {
  let total: number | undefined = 0
  for (const path of paths) {
    const bytes = await totalSizeOf([path], options)
    const found = bytes === 0 && !isStream(path) ? lstatSync(resolve(path)) : undefined
    if (found?.isDirectory()) throw emptyError(quoted(path))
    if (found?.isSymbolicLink())
      throw new ClientError('', `${quoted(path)} is a symbolic link, and has no content. Fix: add its target`)
    total = total === undefined || bytes === undefined ? undefined : total + bytes
  }
  return total
}

/** Checks all that can be checked before the upload. Throws ClientError. */
export async function planVersion(
  session: Session,
  wanted: Wanted,
  { keep, bytes, nowMs }: { readonly keep: number; readonly bytes: number | undefined; readonly nowMs: number },
): Promise<VersionPlan> {
  const { name, metadata, expireAt, replicationFactorMin, replicationFactorMax } = wanted
  if (name === '') throw new ClientError('', '--keep needs --name')
  if (wanted.noPin) throw new ClientError('', '--keep and --no-pin cannot be combined')
  const uploader = { ...session, account: await requireScopes(session, '--keep', VERSION_SCOPES) }
  const { account, versions } = await requestsNamed(session, name)
  if ((await sitesOf(session, { account, name })).length > 0)
    throw new ClientError(
      '',
      `${quoted(name)} is a website, which would serve this content. Fix: choose another --name, or use "publish"`,
    )
  await requireRaft(session, '--keep', 'omit --keep, and remove older pins with "pin rm"')
  return {
    upload: await uploadOptions(session, wanted, { name, keep, previous: versions[0], bytes, nowMs }),
    async finish(cid, bytesRead, timeoutMs) {
      if (bytesRead === 0) {
        await removeTemporaryPin(uploader, cid)
        throw emptyError('the input')
      }
      const options = { metadata, expireAt, replicationFactorMin, replicationFactorMax }
      const version = await session.client.setNamedPin(name, cid, options, { keep }).catch(async (err: unknown) => {
        await discardIfRefused(uploader, cid, err)
        throw err
      })
      noteFollowing(versions[0], 'no longer follows')
      await removeTemporaryPin(uploader, cid)
      if (timeoutMs !== undefined) await waitForRequest(session.client, version, timeoutMs)
      const named = await lookUp(session, name)
      if (named !== undefined) requireNewest(named, cid)
    },
  }
}

/** A version that is repeated keeps its time, so it stays behind a pin that has got the name since. */
function requireNewest({ name, pins: [newest] }: Named, cid: CidText): void {
  if (newest === undefined || isVersion(newest) || newest.cid === cid) return
  const other = escapeForTerminal(newest.cid)
  throw new ClientError(
    '',
    `the version is stored, but ${quoted(name)} still stands for ${other}, a newer pin that was added without --keep. Fix: rename that pin with "pin edit", or remove it with "pin rm ${shellWord(name)} --cid ${other}"`,
  )
}
