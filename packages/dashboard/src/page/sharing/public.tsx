import type { Share, Site } from '@cluster/interface'
import { shareUrl, siteUrl } from '@cluster/rest-api/client'
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { Empty, TableHead } from '../components.tsx'
import { FormDialog } from '../form-dialog.tsx'
import { attempt } from '../notices.tsx'
import { Pending } from '../pending.tsx'
import { useFollowed } from '../poll.ts'
import { to } from '../route.ts'
import { server } from '../server.ts'
import { may } from '../viewer.ts'
import { expiryText, isOwn, PublicUrl, stopShare, titleOf } from './parts.tsx'
import { shareTexts } from './texts.ts'

const t = shareTexts.page
/** The peer reads all pins for each list. */
const POLL_MS = 60_000

interface RowProps {
  readonly item: Pick<Site, 'account' | 'cid'> & Pick<Share, 'expiresAt'>
  readonly title: string
  readonly kind: string
  readonly children: ComponentChildren
  readonly onStop: () => void
}

const Row = ({ item: { account, cid, expiresAt }, title, kind, children, onStop }: RowProps) => (
  <tr>
    <th scope="row">
      {may('admin') && cid !== undefined ? <a href={to(['pins', cid])}>{title}</a> : title}
      {!isOwn({ account }) && ` (${account})`}
      <small>{children}</small>
    </th>
    <td>
      <small>{kind}</small>
    </td>
    <td data-label={shareTexts.expires}>
      <small>{expiryText(expiresAt)}</small>
    </td>
    <td class="buttons">
      {may('pin') && may('unpin') && (
        <button type="button" class="button danger" aria-label={shareTexts.stopOne(title)} onClick={onStop}>
          {shareTexts.stop}
        </button>
      )}
    </td>
  </tr>
)

const addressOf = (site: Site): string => site.host ?? site.subdomain

interface StopSiteProps {
  readonly site: Site
  readonly sites: readonly Site[]
  readonly onStopped: () => void
  readonly onClose: () => void
}

/** Ends all addresses of a site, unless the user chooses only that of the row. */
const StopSite = ({ site, sites, onStopped, onClose }: StopSiteProps) => {
  const [isOnly, setOnly] = useState(false)
  const { account, name = '' } = site
  const all = sites.filter((each) => each.account === account && each.name === name)
  return (
    <FormDialog
      title={shareTexts.stopOne(name)}
      action={shareTexts.stop}
      kind="danger"
      run={() => (isOnly ? server.removeSite(site) : server.stopSite(name, { account })).then(onStopped)}
      onClose={onClose}
    >
      <p>{t.siteStopText((isOnly ? [site] : all).map(addressOf))}</p>
      {all.length > 1 && (
        <label class="tick">
          <input type="checkbox" checked={isOnly} onChange={({ currentTarget }) => setOnly(currentTarget.checked)} />
          {t.onlyAddress(addressOf(site))}
        </label>
      )}
    </FormDialog>
  )
}

/** Everything that the gateway serves: the sites, and the content that is published by its CID. */
export const PublicPage = () => {
  const { value, error, refresh } = useFollowed(
    (signal) => Promise.all([server.gateway({ signal }), server.sites({ signal }), server.shares({ signal })]),
    { everyMs: POLL_MS },
  )
  const [stopping, setStopping] = useState<Site | undefined>(undefined)
  if (value === undefined) return <Pending error={error} />
  const [gateway, all, shares] = value
  const sites = all.filter(({ name }) => name !== undefined)
  const link = (url: string | undefined, otherwise: string) => (url === undefined ? otherwise : <PublicUrl url={url} />)
  return (
    <>
      <h1>{t.title}</h1>
      <p>{t.intro}</p>
      {gateway.url !== undefined && !gateway.isPublishedOnly && <p class="banner">{shareTexts.servesAll}</p>}
      <section class="panel">
        {sites.length + shares.length === 0 ? (
          <Empty>{t.none}</Empty>
        ) : (
          <table class="records">
            <TableHead names={t.columns} />
            <tbody>
              {sites.map((site) => (
                <Row
                  key={addressOf(site)}
                  item={site}
                  title={site.name ?? ''}
                  kind={t.site}
                  onStop={() => setStopping(site)}
                >
                  {site.cid === undefined ? t.noVersion : link(siteUrl(gateway, site, all), addressOf(site))}
                </Row>
              ))}
              {shares.map((share) => (
                <Row
                  key={`${share.account} ${share.cid}`}
                  item={share}
                  title={titleOf(share)}
                  kind={t.link}
                  onStop={() => attempt(() => stopShare(share)).then(refresh)}
                >
                  {link(shareUrl(gateway, share), share.cid)}
                </Row>
              ))}
            </tbody>
          </table>
        )}
      </section>
      {stopping && (
        <StopSite site={stopping} sites={sites} onStopped={refresh} onClose={() => setStopping(undefined)} />
      )}
    </>
  )
}
