import { type GatewayInfo, type Pin, pinMarks } from '@cluster/interface'
import { shareUrl, siteUrl } from '@cluster/rest-api/client'
import { useState } from 'preact/hooks'
import { Empty, Icon, Panel } from './components.tsx'
import { ActionButton } from './controls.tsx'
import { ErrorMessage } from './error-message.tsx'
import { gatewayUse } from './gateway-use.ts'
import { useOnce } from './once.ts'
import { pinTexts } from './pin-texts.ts'
import { usePolled } from './poll.ts'
import { isUnreachable, server } from './server.ts'
import { expiryText, isOwn, NEW_TAB, PublicUrl, stopShare } from './sharing/parts.tsx'
import { ShareButton } from './sharing/share-dialog.tsx'
import { shareTexts } from './sharing/texts.ts'

const t = pinTexts.gateway
const POLL_MS = 10_000

const Link = ({ name, url }: { name: string; url: string }) => (
  <>
    <dt>{name}</dt>
    <dd>
      <PublicUrl url={url} />
    </dd>
  </>
)

const Links = ({ pin, gateway, canFrame }: { pin: Pin; gateway: GatewayInfo; canFrame: boolean }) => {
  const { cid, name } = pin
  const { fileName } = pinMarks(pin)
  const published = usePolled(
    (signal) => Promise.all([server.sites({ signal }), server.shares({ cid, signal })]),
    POLL_MS,
  )
  const [sites = [], shares = []] = published.value ?? []
  const own = gateway.isPublishedOnly ? shares.find(isOwn) : undefined
  const [isPreviewed, setPreviewed] = useState(false)
  const byCid =
    !gateway.isPublishedOnly || shares.length > 0
      ? shareUrl(gateway, { cid, name: shares[0]?.name || name, fileName: shares[0]?.fileName ?? fileName })
      : undefined
  const siteLinks = sites.flatMap((site, _, all) => {
    const url = site.cid === pin.cid ? siteUrl(gateway, site, all) : undefined
    return url === undefined ? [] : { name: t.site(site.name ?? ''), url }
  })
  const url = byCid ?? siteLinks[0]?.url
  const actions = (
    <div class="actions">
      {canFrame && byCid !== undefined && (
        <button type="button" class="button" aria-expanded={isPreviewed} onClick={() => setPreviewed(!isPreviewed)}>
          <Icon name="eye" />
          {t.preview}
        </button>
      )}
      {url !== undefined && (
        <a class="button" href={url} {...NEW_TAB}>
          <Icon name="link" />
          {t.open}
        </a>
      )}
      <ShareButton cid={cid} name={name} fileName={fileName} onChange={published.refresh} />
      {own && (
        <ActionButton kind="danger" run={() => stopShare(own).then(published.refresh)}>
          {shareTexts.stop}
        </ActionButton>
      )}
    </div>
  )
  return (
    <Panel title={t.title} more={actions}>
      {url === undefined ? (
        published.value && <Empty>{shareTexts.notShared}</Empty>
      ) : (
        <dl class="facts">
          {siteLinks.map((link) => (
            <Link key={link.url} name={link.name} url={link.url} />
          ))}
          {byCid !== undefined && <Link name={t.cid} url={byCid} />}
          {own?.expiresAt !== undefined && (
            <>
              <dt>{shareTexts.expires}</dt>
              <dd>{expiryText(own.expiresAt)}</dd>
            </>
          )}
        </dl>
      )}
      {published.error !== undefined && !isUnreachable.value && (
        <ErrorMessage class="empty" summary={t.sitesFailed} error={published.error} />
      )}
      {isPreviewed && byCid !== undefined && (
        // Without allow-same-origin, the content has an origin of its own, wherever it redirects to.
        <iframe
          class="gateway-preview"
          title={t.frame}
          src={byCid}
          sandbox="allow-scripts"
          referrerpolicy="no-referrer"
        />
      )}
    </Panel>
  )
}

/** The URLs of a pin on this peer's gateway, and a preview. */
export const Gateway = ({ pin }: { pin: Pin }) => {
  const { value: gateway, error } = useOnce((signal) => server.gateway({ signal }), '')
  if (gateway === undefined)
    return error === undefined ? null : (
      <Panel title={t.title}>
        <ErrorMessage class="empty" summary={t.failed} error={error} />
      </Panel>
    )
  const use = gatewayUse(gateway, new URL(location.href))
  if (use === 'link' || use === 'frame')
    return <Links key={pin.cid} pin={pin} gateway={gateway} canFrame={use === 'frame'} />
  return (
    <Panel title={t.title}>
      <Empty>{t.unusable[use](gateway.url ?? '')}</Empty>
    </Panel>
  )
}
