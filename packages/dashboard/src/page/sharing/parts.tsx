import { ADMIN_ACCOUNT, type Share } from '@cluster/interface'
import { stopSharing } from '@cluster/rest-api/client'
import { ago, dateTime, short } from '../../format.ts'
import { CopyButton } from '../controls.tsx'
import { notify } from '../notices.tsx'
import { pinTexts } from '../pin-texts.ts'
import { server, serverAs } from '../server.ts'
import { viewer } from '../viewer.ts'
import { shareTexts as t } from './texts.ts'

/** The content gets neither a handle on this window nor its address. */
export const NEW_TAB = { target: '_blank', rel: 'noopener noreferrer' } as const

export const PublicUrl = ({ url }: { url: string }) => (
  <>
    <a class="public-url" href={url} {...NEW_TAB}>
      {url}
    </a>{' '}
    <CopyButton text={url} name={pinTexts.gateway.copy(url)} />
  </>
)

export const titleOf = ({ name, cid }: Pick<Share, 'name' | 'cid'>): string => name || short(cid, 14, 8)

export const expiryText = (at: number | undefined): string =>
  at === undefined ? t.expiries.never : `${dateTime(at)} (${ago(at)})`

export const isOwn = ({ account }: Pick<Share, 'account'>): boolean =>
  account === (viewer.value?.isAdministrator ? ADMIN_ACCOUNT : viewer.value?.account?.name)

export async function stopShare(share: Share): Promise<void> {
  await stopSharing(isOwn(share) ? server : serverAs(share.account), share.cid)
  const { cid } = share
  const [gateway, shares, { isServed }] = await Promise.all([
    server.gateway(),
    server.shares({ cid }),
    server.link(cid),
  ])
  const others = shares.filter(({ account }) => account !== share.account).map(({ account }) => account)
  if (others.length > 0) notify({ text: t.stillShared(others.join(', ')), isError: true })
  else if (gateway.url !== undefined && !gateway.isPublishedOnly) notify({ text: t.servesAll, isError: true })
  // An account does not see the shares of others.
  else if (isServed && shares.length === 0) notify({ text: t.stillShared(t.unseen), isError: true })
  else notify({ text: t.stopped(titleOf(share)) })
}
