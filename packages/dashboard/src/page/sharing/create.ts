import { ADMIN_ACCOUNT, PinKey, pinViews, privacyOf, publishedMark, type Share } from '@cluster/interface'
import { type RestClient, RestError, startSharing } from '@cluster/rest-api/client'
import { defaultName } from '../default-name.ts'
import { server, serverAs } from '../server.ts'
import { viewer } from '../viewer.ts'
import { shareTexts as t } from './texts.ts'

/** A new request is served once the leader has seen it pinned. */
const SERVED_MS = 30_000
const POLL_MS = 500

export interface Shared extends Pick<Share, 'cid' | 'name' | 'fileName'> {
  /** The owner of the pin. Default: the viewer. */
  readonly account?: string | undefined
  /** For an entry of a directory: the names that lead to it, starting with that of its pin. */
  readonly within?: readonly string[]
  /** An account may list an entry only by its path, so the caller passes on what it knows. */
  readonly isFolder?: boolean
}

interface Terms {
  readonly expiresAt: number | undefined
  readonly allowsHidden: boolean
}

const viewersAccount = () => (viewer.value?.isAdministrator ? ADMIN_ACCOUNT : viewer.value?.account?.name)

/** The owner's share of the content, if there is one. */
export async function shareOf(
  { cid, account = viewersAccount() }: Shared,
  signal?: AbortSignal,
): Promise<Share | undefined> {
  return (await server.shares({ cid, ...(signal && { signal }) })).find((share) => share.account === account)
}

async function hasOwnPin(client: RestClient, cid: string): Promise<boolean> {
  try {
    return pinViews(await client.allocation(cid)).own !== undefined
  } catch (err) {
    if (err instanceof RestError && err.code === 'PIN_NOT_FOUND') return false
    throw err
  }
}

/** The pin has its mark from the start, so content that the peer refuses to publish gets no pin. */
async function pinEntry(client: RestClient, { cid, name: fileName }: Shared, terms: Terms): Promise<void> {
  const metadata = {
    [PinKey.fileName]: fileName,
    [PinKey.published]: publishedMark(cid, terms.expiresAt),
    ...(terms.allowsHidden && { [PinKey.publishHidden]: 'true' }),
  }
  // A site or a backup must not resolve to this pin, nor may it pass for the next version of an upload.
  const { name, nameNote } = await defaultName(fileName, client)
  await client.pin(cid, { name: nameNote === undefined ? name : '', metadata })
}

export async function createShare(content: Shared, terms: Terms): Promise<Share> {
  const { cid, account, within } = content
  const client = account === undefined || account === viewersAccount() ? server : serverAs(account)
  // The peer gets only the CID at the end of a path, so it cannot judge the names on the way.
  const secret = within?.find((name) => privacyOf(name) === 'secret')
  if (secret !== undefined) throw new Error(t.secret(secret))
  const needsPin = within !== undefined && !(await hasOwnPin(client, cid))
  await (needsPin ? pinEntry(client, content, terms) : startSharing(client, cid, terms))
  const deadline = Date.now() + (needsPin ? SERVED_MS : 0)
  for (;;) {
    const share = await shareOf(content)
    if (share !== undefined) return share
    if (Date.now() >= deadline) throw new Error(t.notServed)
    await new Promise((resolve) => setTimeout(resolve, POLL_MS))
  }
}
