import type { PeerId, PeerOverview } from '@cluster/interface'
import { peerName } from '../format.ts'

export const isLocal = (url: URL): boolean => /^((.+\.)?localhost|127\.[\d.]+|\[::1\])$/.test(url.hostname)

/**
 * Returns the dashboard URLs of the other peers. Loopback URLs are included only if this page was itself loaded from a
 * loopback address.
 */
export const dashboardsOf = (
  { peers }: { readonly peers: readonly Pick<PeerOverview, 'peer' | 'peername' | 'dashboards'>[] },
  self: PeerId | undefined,
  own: URL,
): readonly { readonly name: string; readonly url: string }[] =>
  peers.flatMap(({ peer, peername, dashboards }) => {
    const url = dashboards.find((text) => URL.canParse(text) && isLocal(new URL(text)) === isLocal(own))
    return url === undefined || peer === self ? [] : [{ name: peerName(peer, peername), url }]
  })
