/**
 * An upload for a named pin has a temporary pin, which protects it from garbage collection until it is a version. That
 * pin expires in case the command is interrupted. Its metadata tells it from the user's pins, which are never changed.
 */

import {
  type CidText,
  isUnsetTime,
  nanosOf,
  type PinOptions,
  pinViews,
  UPLOAD_FOR,
  UPLOAD_KEEP,
} from '@cluster/interface'
import { RestError } from '@cluster/rest-api/client'
import type { Session } from '../commands/base-command.ts'
import { allRequests } from '../request-pages.ts'

const LIFETIME_MS = 3_600_000
/** The expiry is set before the upload starts, so it has to outlast an upload at this rate (100 kB/s). */
const SLOW_BYTES_PER_MS = 100

export const temporaryPin = (name: string, keep: number | undefined, bytes: number, nowMs: number) =>
  ({
    name: `upload for ${name}`,
    metadata: { [UPLOAD_FOR]: name, ...(keep !== undefined && { [UPLOAD_KEEP]: `${keep}` }) },
    expireAt: nanosOf(nowMs + LIFETIME_MS + Math.ceil(bytes / SLOW_BYTES_PER_MS)),
  }) satisfies Partial<PinOptions>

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

/** `account` is undefined for an administrator, whose uploads are no requests. */
export async function uploadPinOf(
  { client }: Session,
  account: string | undefined,
  cid: CidText,
): Promise<UploadPin | undefined> {
  if (account === undefined) {
    const pin = await client.allocation(cid).catch(unlessGone)
    const own = pin && pinViews(pin).own
    const remove = () => client.unpin(cid).catch(unlessGone)
    return own && { isTemporary: UPLOAD_FOR in own.metadata, expires: !isUnsetTime(own.expireAt), remove }
  }
  const requests = (await Array.fromAsync(allRequests(client, { cids: [cid] }))).filter(
    (request) => request.account === account && request.keep === undefined && request.mode === 'recursive',
  )
  const temporary = requests.find(({ metadata }) => UPLOAD_FOR in metadata)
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
