import type { GatewayInfo } from '@cluster/interface'
import { frameSources } from '../frame-sources.ts'
import { isLocal } from './dashboards.ts'

/** What the page can do with a gateway: nothing, for one of three reasons, or link to it, or also show it in a frame. */
export type GatewayUse = 'off' | 'local' | 'same-origin' | 'link' | 'frame'

/** `own` is the URL of the page. */
export function gatewayUse(gateway: GatewayInfo, own: URL): GatewayUse {
  const url = URL.parse(gateway.url ?? '')
  if (url === null || !/^https?:$/.test(url.protocol)) return 'off'
  // A reverse proxy can put both on one host. The scripts of any content could then use the session.
  if (url.origin === own.origin) return 'same-origin'
  if (isLocal(url) && !isLocal(own)) return 'local'
  const isMixedContent = own.protocol === 'https:' && url.protocol === 'http:' && !isLocal(url)
  return isMixedContent || frameSources(gateway).length === 0 ? 'link' : 'frame'
}
