/** Publishes stored content by its CID, for ctl and the dashboard. */

import { type CidText, type GatewayInfo, PinKey, publishedMark, type Share } from '@cluster/interface'
import { cidUrl } from './gateway-urls.ts'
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

/** A raw CID is always a file. Otherwise, reading the content of every share would make a list slow. */
const looksLikeFile = (cid: CidText, name: string): boolean => cid.startsWith('bafk') || /\.[a-z]\w{0,9}$/i.test(name)

/** The URL of a published CID. That of a file has its name, under which browsers save it. */
export function shareUrl(
  gateway: GatewayInfo,
  { cid, name }: Pick<Share, 'cid' | 'name'>,
  isFile = looksLikeFile(cid, name),
): string | undefined {
  const url = cidUrl(gateway, cid)
  return url !== undefined && isFile && name !== '' ? `${url}?${filenameQuery(name)}` : url
}

/** The URL of a published directory as an archive with its name. */
export function shareArchiveUrl(gateway: GatewayInfo, { cid, name }: Pick<Share, 'cid' | 'name'>): string | undefined {
  const url = cidUrl(gateway, cid)
  return url && `${url}?format=tar&${filenameQuery(`${name || cid}.tar`)}`
}

/** Chat programs end a link at some of the characters that `encodeURIComponent` leaves. */
const filenameQuery = (name: string): string =>
  `filename=${encodeURIComponent(name.toWellFormed()).replace(/[!'()*]/g, (char) => `%${char.charCodeAt(0).toString(16)}`)}`
