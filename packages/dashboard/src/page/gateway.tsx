import type { GatewayInfo, Site } from '@cluster/interface'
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

const SiteLink = ({ gateway, site }: { gateway: GatewayInfo; site: Site }) => {
  const url = siteUrl(gateway, site)
  return url === undefined ? null : <Link name={t.site(site.name ?? '')} url={url} />
}

const Links = ({ cid, gateway, canFrame }: { cid: string; gateway: GatewayInfo; canFrame: boolean }) => {
  const sites = usePolled((signal) => server.sites({ signal }), POLL_MS)
  const [isPreviewed, setPreviewed] = useState(false)
  const url = cidUrl(gateway, cid) ?? ''
  const actions = (
    <div class="actions">
      {canFrame && (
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
      <dl class="facts">
        {sites.value
          ?.filter((site) => site.cid === cid)
          .map((site) => (
            <SiteLink key={`${site.host}/${site.subdomain}`} gateway={gateway} site={site} />
          ))}
        <Link name={t.cid} url={url} />
      </dl>
      {sites.error !== undefined && !isUnreachable.value && (
        <ErrorMessage class="empty" summary={t.sitesFailed} error={sites.error} />
      )}
      {isPreviewed && (
        // Without allow-same-origin, the content has an origin of its own, wherever it redirects to.
        <iframe
          class="gateway-preview"
          title={t.frame}
          src={url}
          sandbox="allow-scripts"
          referrerpolicy="no-referrer"
        />
      )}
    </Panel>
  )
}

/** The URLs of a pin on this peer's gateway, and a preview. */
export const Gateway = ({ cid }: { cid: string }) => {
  const { value: gateway, error } = useOnce((signal) => server.gateway({ signal }), '')
  if (gateway === undefined)
    return error === undefined ? null : (
      <Panel title={t.title}>
        <ErrorMessage class="empty" summary={t.failed} error={error} />
      </Panel>
    )
  const use = gatewayUse(gateway, new URL(location.href))
  if (use === 'link' || use === 'frame')
    return <Links key={cid} cid={cid} gateway={gateway} canFrame={use === 'frame'} />
  return (
    <Panel title={t.title}>
      <Empty>{t.unusable[use](gateway.url ?? '')}</Empty>
    </Panel>
  )
}
