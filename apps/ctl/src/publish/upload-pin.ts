/**
 * An upload for a named pin has a temporary pin, which protects it from garbage collection until it is a version. That
 * pin expires in case the command is interrupted. Its metadata tells it from the user's pins, which are never changed.
 */

import {
  type AddOptions,
  type CidText,
  errorText,
  inheritedFactors,
  isUnsetTime,
  nanosOf,
  PinKey,
  type PinOptions,
  type PinRequest,
  pinViews,
  type Scope,
} from '@cluster/interface'
import { RestError, type WhoAmI } from '@cluster/rest-api/client'
import { ClientError } from '../client-error.ts'
import type { Session } from '../commands/base-command.ts'
import { escapeError } from '../format/escape.ts'
import { allRequests } from '../request-pages.ts'
import { note } from './sites.ts'

const LIFETIME_MS = 3_600_000
/** The expiry is set before the upload starts, so it has to outlast an upload at this rate (100 kB/s). */
const SLOW_BYTES_PER_MS = 100
/** The time allowed for a stream, whose size is unknown. */
const STREAM_MS = 2 * 86_400_000

export const VERSION_SCOPES: readonly Scope[] = ['read', 'add', 'pin', 'unpin']

export interface Uploader extends Session {
  /** Undefined for an administrator, whose uploads are no requests. */
  readonly account: string | undefined
}

export const missingScopes = (who: WhoAmI | undefined, scopes: readonly Scope[]): readonly Scope[] =>
  who === undefined || who.isAdministrator ? [] : scopes.filter((each) => !who.scopes.includes(each))

/** Returns the account of the credentials, or undefined for an administrator. `what` needs the scopes. */
export async function requireScopes({ caller }: Session, what: string, scopes: readonly Scope[]) {
  const who = await caller()
  const missing = missingScopes(who, scopes)
  if (missing.length === 0) return who?.account?.name
  throw new ClientError(
    '',
    `${what} needs a token with the scopes ${scopes.join()}, and this one lacks ${missing.join()}, so nothing was changed`,
  )
}

/** Throws the refusal that would otherwise come only after the upload. */
export async function requireRaft({ client }: Session, what: string, fix: string): Promise<void> {
  if ((await client.ready()).sync !== undefined)
    throw new RestError(409, `${what} needs raft, but this cluster is in crdt mode. Fix: ${fix}`)
}

interface NextVersion {
  readonly name: string
  readonly keep: number | undefined
  readonly previous: PinRequest | undefined
  readonly bytes: number | undefined
  readonly nowMs: number
}

/** The options that give an upload its temporary pin, on the peers that will hold the version. */
export async function uploadOptions(
  { client, caller }: Session,
  given: Pick<PinOptions, 'replicationFactorMin' | 'replicationFactorMax' | 'userAllocations'>,
  { name, keep, previous, bytes, nowMs }: NextVersion,
): Promise<Partial<AddOptions>> {
  const account = (await caller())?.account
  // The peers of the previous version have most blocks of the new one. An account cannot choose peers.
  const followsPrevious = given.userAllocations.length === 0 && account === undefined && previous !== undefined
  const held = followsPrevious ? await client.allocation(previous.cid).catch(unlessGone) : undefined
  return {
    ...inheritedFactors(given, previous, account?.quota),
    userAllocations: held?.allocations ?? given.userAllocations,
    keepExisting: true,
    name: `upload for ${name}`,
    metadata: { [PinKey.uploadFor]: name, ...(keep !== undefined && { [PinKey.uploadKeep]: `${keep}` }) },
    expireAt: nanosOf(nowMs + LIFETIME_MS + (bytes === undefined ? STREAM_MS : Math.ceil(bytes / SLOW_BYTES_PER_MS))),
  }
}

/** The pin that an upload makes or keeps. */
interface UploadPin {
  readonly isTemporary: boolean
  readonly expires: boolean
  remove(): Promise<unknown>
}

/** Another command may have removed a pin since it was listed. */
export function unlessGone(err: unknown): undefined {
  const codes: readonly unknown[] = ['PIN_NOT_FOUND', 'PIN_REQUESTED', 'REQUEST_NOT_FOUND']
  if (!(err instanceof RestError && codes.includes(err.code))) throw err
}

export async function uploadPinOf({ client, account }: Uploader, cid: CidText): Promise<UploadPin | undefined> {
  if (account === undefined) {
    const pin = await client.allocation(cid).catch(unlessGone)
    const own = pin && pinViews(pin).own
    const remove = () => client.unpin(cid).catch(unlessGone)
    return own && { isTemporary: PinKey.uploadFor in own.metadata, expires: !isUnsetTime(own.expireAt), remove }
  }
  const requests = (await Array.fromAsync(allRequests(client, { cids: [cid] }))).filter(
    (request) => request.account === account && request.keep === undefined && request.mode === 'recursive',
  )
  const temporary = requests.find(({ metadata }) => PinKey.uploadFor in metadata)
  const request = temporary ?? requests.find(({ expiresAt }) => expiresAt === undefined) ?? requests[0]
  return (
    request && {
      isTemporary: temporary !== undefined,
      expires: request.expiresAt !== undefined,
      // `unpin` would remove the account's other requests for the CID too.
      remove: () => client.removeRequest(request.id).catch(unlessGone),
    }
  )
}

/** A failure is no reason to give up, since the pin expires. */
export async function removeTemporaryPin(uploader: Uploader, cid: CidText): Promise<void> {
  try {
    const pin = await uploadPinOf(uploader, cid)
    if (pin?.isTemporary) await pin.remove()
  } catch (err) {
    if (!(err instanceof RestError)) throw err
    note(`warning: the pin of the upload stays until it expires: ${escapeError(errorText(err))}`)
  }
}

/** After a refused version, the pin would only take up the quota. After another failure, it saves the next upload. */
export async function discardIfRefused(uploader: Uploader, cid: CidText, err: unknown): Promise<void> {
  if (err instanceof RestError && err.status >= 400 && err.status < 500) await removeTemporaryPin(uploader, cid)
}
