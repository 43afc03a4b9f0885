import type { Clock, PeerId } from '@cluster/interface'
import { lru } from '@cluster/runtime/lru'
import type { Connection, Libp2p } from '@libp2p/interface'

export const STRANGER_CONNECTIONS_MAX = 128
/**
 * How long a node counts as busy after its last transfer. Without this, the connections that one announcement opens
 * between two blocks would all seem more recently used than a slow reader's.
 */
const BUSY_MS = 60_000
/** The nodes whose last transfer is remembered. One search can ask hundreds of providers. */
const NODES_MAX = 1_024

interface Options {
  isTrusted(node: PeerId): boolean
  readonly clock: Clock
  readonly max?: number
}

/** The relay of a connection that is not direct. */
const relayOf = ({ direct, remoteAddr }: Connection): PeerId | undefined =>
  direct ? undefined : remoteAddr.getComponents().find(({ name }) => name === 'p2p')?.value

/**
 * Bounds what a host keeps for untrusted nodes. A new connection is never refused, since it may come from a member that
 * is not known yet. Instead the one that has been idle longest is closed. Returns the function that marks a node as busy.
 */
export function limitStrangers(libp2p: Libp2p, options: Options): (node: PeerId) => void {
  const { isTrusted, clock, max = STRANGER_CONNECTIONS_MAX } = options
  const openedAt = new WeakMap<Connection, number>()
  const busyUntil = lru<number>(NODES_MAX)
  const markBusy = (node: PeerId) => void busyUntil.set(node, clock.monotonic() + BUSY_MS)
  libp2p.addEventListener('connection:open', ({ detail: opened }) => {
    openedAt.set(opened, clock.monotonic())
    if (isTrusted(`${opened.remotePeer}`)) return
    // A circuit to a provider must last until a hole is punched.
    if (!opened.direct && opened.direction === 'outbound') markBusy(`${opened.remotePeer}`)
    const open = libp2p.getConnections().filter(({ status }) => status === 'open')
    const others = open.filter((other) => other !== opened && !isTrusted(`${other.remotePeer}`))
    if (others.length < max) return
    const circuits = Map.groupBy(open, relayOf)
    const idleSince = (connection: Connection) => {
      // A relay is as busy as the nodes that are connected through it.
      const served = [connection, ...(circuits.get(`${connection.remotePeer}`) ?? [])]
      return Math.max(openedAt.get(connection) ?? 0, ...served.map((one) => busyUntil.peek(`${one.remotePeer}`) ?? 0))
    }
    const ranked = others.map((connection) => ({ connection, since: idleSince(connection) }))
    for (const { connection } of ranked.sort((a, b) => a.since - b.since).slice(0, others.length - max + 1))
      connection.abort(new Error('too many connections to untrusted nodes'))
  })
  // Identify records every node in the peer store, which is in memory. A tag means that the record is still in use.
  libp2p.addEventListener('peer:disconnect', async ({ detail: node }) => {
    if (isTrusted(`${node}`)) return
    try {
      if ((await libp2p.peerStore.get(node)).tags.size === 0) await libp2p.peerStore.delete(node)
    } catch {
      // The node left before it was recorded.
    }
  })
  return markBusy
}
