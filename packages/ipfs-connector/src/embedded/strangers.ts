import type { PeerId } from '@cluster/interface'
import type { Connection, Libp2p } from '@libp2p/interface'

export const STRANGER_CONNECTIONS_MAX = 128

interface Roles {
  isTrusted(node: PeerId): boolean
  /** The strangers that pins are fetching from. */
  sources(): ReadonlySet<PeerId>
}

/**
 * Bounds what a host keeps for untrusted nodes. A new connection is never refused, since it may come from a member that
 * is not known yet. Instead the oldest one is closed, and those that pins are fetching from go last.
 */
export function limitStrangers(libp2p: Libp2p, roles: Roles, max = STRANGER_CONNECTIONS_MAX): void {
  libp2p.addEventListener('connection:open', ({ detail: opened }) => {
    if (roles.isTrusted(`${opened.remotePeer}`)) return
    const others = libp2p
      .getConnections()
      .filter((other) => other !== opened && other.status === 'open' && !roles.isTrusted(`${other.remotePeer}`))
    if (others.length < max) return
    const sources = roles.sources()
    const rank = ({ remotePeer }: Connection) => Number(sources.has(`${remotePeer}`))
    others.sort((a, b) => rank(a) - rank(b) || a.timeline.open - b.timeline.open)
    for (const surplus of others.slice(0, others.length - max + 1))
      surplus.abort(new Error('too many connections to untrusted nodes'))
  })
  // Identify records every node in the peer store, which is in memory. A tag means that the record is still in use.
  libp2p.addEventListener('peer:disconnect', async ({ detail: node }) => {
    if (roles.isTrusted(`${node}`)) return
    try {
      if ((await libp2p.peerStore.get(node)).tags.size === 0) await libp2p.peerStore.delete(node)
    } catch {
      // The node left before it was recorded.
    }
  })
}
