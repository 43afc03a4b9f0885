import { type GatewayInfo, isPublished, type Pin } from '@cluster/interface'
import { cidUrl, siteUrl } from '@cluster/rest-api/client'
import { useState } from 'preact/hooks'
import { Empty, Icon, Panel } from './components.tsx'
import { CopyButton } from './controls.tsx'
import { ErrorMessage } from './error-message.tsx'
import { gatewayUse } from './gateway-use.ts'
import { useOnce } from './once.ts'
import { pinTexts } from './pin-texts.ts'
import { usePolled } from './poll.ts'
import { isUnreachable, server } from './server.ts'

const t = pinTexts.gateway
const POLL_MS = 10_000

/** The content gets neither a handle on this window nor its address. */
const NEW_TAB = { target: '_blank', rel: 'noopener noreferrer' } as const

const Link = ({ name, url }: { name: string; url: string }) => (
  <>
    <dt>{name}</dt>
    <dd>
      <a href={url} {...NEW_TAB}>
        {url}
      </a>{' '}
      <CopyButton text={url} name={t.copy(url)} />
    </dd>
  </>
)

const Links = ({ pin, gateway, canFrame }: { pin: Pin; gateway: GatewayInfo; canFrame: boolean }) => {
  const sites = usePolled((signal) => server.sites({ signal }), POLL_MS)
  const [isPreviewed, setPreviewed] = useState(false)
  const byCid = !gateway.isPublishedOnly || isPublished(pin) ? cidUrl(gateway, pin.cid) : undefined
  const siteLinks = (sites.value ?? []).flatMap((site, _, all) => {
    const url = site.cid === pin.cid ? siteUrl(gateway, site, all) : undefined
    return url === undefined ? [] : { name: t.site(site.name ?? ''), url }
  })
  const url = byCid ?? siteLinks[0]?.url
  const actions = url !== undefined && (
    <div class="actions">
      {canFrame && byCid !== undefined && (
        <button type="button" class="button" aria-expanded={isPreviewed} onClick={() => setPreviewed(!isPreviewed)}>
          <Icon name="eye" />
          {t.preview}
        </button>
      )}
      <a class="button" href={url} {...NEW_TAB}>
        <Icon name="link" />
        {t.open}
      </a>
    </div>
  )
  return (
    <Panel title={t.title} more={actions}>
      {url === undefined ? (
        sites.value && <Empty>{t.noUrl}</Empty>
      ) : (
        <dl class="facts">
          {siteLinks.map((link) => (
            <Link key={link.url} name={link.name} url={link.url} />
          ))}
          {byCid !== undefined && <Link name={t.cid} url={byCid} />}
        </dl>
      )}
      {sites.error !== undefined && !isUnreachable.value && (
        <ErrorMessage class="empty" summary={t.sitesFailed} error={sites.error} />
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
