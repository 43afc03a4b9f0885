/** Publishes stored content by its CID, for ctl and the dashboard. */

import { type CidText, PinKey, publishedMark } from '@cluster/interface'
import type { RestClient } from './rest-client.ts'
import { RestError } from './rest-error.ts'

/** An edit leaves the pin itself as it is: its name, its replicas and its own expiry. */
async function setMarks(client: RestClient, cid: CidText, mark: string | null, allowsHidden = false): Promise<void> {
  const metadata = { [PinKey.published]: mark, [PinKey.publishHidden]: allowsHidden ? 'true' : null }
  const failed = (await Array.fromAsync(client.editPins({ cids: [cid] }, { metadata }))).find(
    ({ error }) => error !== '',
  )
  if (failed !== undefined)
    throw new RestError(409, `cannot ${mark ? 'share' : 'stop sharing'} ${cid}: ${failed.error}`, failed.code)
}

/** Publishes a CID that the caller has pinned, until `expiresAt` in Unix milliseconds. The peer checks the content. */
export const startSharing = (
  client: RestClient,
  cid: CidText,
  { expiresAt, allowsHidden }: { readonly expiresAt?: number | undefined; readonly allowsHidden?: boolean } = {},
): Promise<void> => setMarks(client, cid, publishedMark(cid, expiresAt), allowsHidden)

/** Ends the caller's share of a CID, which stays pinned. Another account may share it too. */
export const stopSharing = (client: RestClient, cid: CidText): Promise<void> => setMarks(client, cid, null)
