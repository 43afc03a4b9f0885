import type { PeerId, PeerOverview } from '@cluster/interface'
import { peerName } from './format.ts'

const isLocal = (url: URL): boolean => /^(localhost|127\.[\d.]+|\[::1\])$/.test(url.hostname)

/** The dashboards of the other peers. Loopback addresses are only used if this page was loaded from loopback, too. */
export const dashboardsOf = (
  { peers }: { readonly peers: readonly Pick<PeerOverview, 'peer' | 'peername' | 'dashboards'>[] },
  self: PeerId | undefined,
  own: URL,
): readonly { readonly name: string; readonly url: string }[] =>
  peers.flatMap(({ peer, peername, dashboards }) => {
    const url = dashboards.find((text) => URL.canParse(text) && isLocal(new URL(text)) === isLocal(own))
    return url === undefined || peer === self ? [] : [{ name: peerName(peer, peername), url }]
  })
