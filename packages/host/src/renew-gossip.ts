import { errorText, type Logger } from '@cluster/interface'
import type { PeerId } from '@libp2p/interface'
import type { Host } from './services.ts'

/**
 * Restores gossip with a remote peer after one connection to that peer has closed while another stays open. This
 * happens when the remote peer's address changes, and the remote peer notices the change before the local peer does.
 *
 * gossipsub (17.1.1) keeps one stream in each direction per remote peer, both on the first connection. When that
 * connection closes, gossipsub treats the remote peer as disconnected, and its metrics stop arriving. This function
 * therefore reopens both streams on the remaining connection. It first closes any streams that are still open, because
 * a peer only sends its subscriptions on a new stream.
 */
export function renewGossip(host: Host, logger: Logger): void {
  const { pubsub, identify } = host.services
  const affected = new Map<string, PeerId>()
  const renew = async (key: string, peer: PeerId): Promise<void> => {
    const open = host.getConnections(peer).filter(({ status }) => status === 'open')
    const newest = open.at(-1)
    const streams = open.flatMap((one) => one.streams).filter(({ protocol }) => pubsub.protocols.includes(protocol))
    const hasOutbound = streams.some((stream) => stream.direction === 'outbound' && stream.writeStatus === 'writable')
    const hasInbound = streams.some(
      (stream) => stream.direction === 'inbound' && stream.remoteWriteStatus === 'writable',
    )
    if (newest === undefined || (hasOutbound && hasInbound)) {
      affected.delete(key)
      return
    }
    for (const stream of streams) stream.abort(new Error('reopening gossip streams on another connection'))
    // Running identify makes gossipsub notice the newest connection. The next gossipsub heartbeat checks whether the
    // streams were reopened.
    const { protocols } = await identify.identify(newest)
    if (!protocols.some((protocol) => pubsub.protocols.includes(protocol))) affected.delete(key)
  }
  host.addEventListener(
    'connection:close',
    ({ detail: { remotePeer } }) => void affected.set(remotePeer.toString(), remotePeer),
  )
  pubsub.addEventListener('gossipsub:heartbeat', () => {
    for (const [key, peer] of affected)
      renew(key, peer).catch((err: unknown) =>
        logger.debug(`cannot restore gossip with ${key} yet`, { err: errorText(err) }),
      )
  })
}
