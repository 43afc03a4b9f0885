import type { PeerId } from '@cluster/interface'
import { circuitRelayServer } from '@libp2p/circuit-relay-v2'
import { type Connection, type Stream, stop } from '@libp2p/interface'
import { type Components, isDirect, startModule } from './components.ts'

/** Who may use a relay. */
export interface RelayMembers {
  isMember(peer: PeerId): boolean
  /** A circuit needs a trusted member at one end at least. */
  isTrusted(peer: PeerId): boolean
}

export interface RelayServer {
  handle(stream: Stream, connection: Connection): void | Promise<void>
  stop(): Promise<void>
}

/** Maximum circuits from one member, and to one member. */
const CIRCUITS_MAX = 512

/**
 * Starts a relay without limits on time or data. Every connected member has a reservation without asking for it. A
 * member therefore need not know that it is behind NAT, which a Go peer only learns from other Go peers.
 */
export async function startRelayServer(host: Components, members: RelayMembers): Promise<RelayServer> {
  const allows = (...ends: readonly PeerId[]) =>
    ends.every((end) => members.isMember(end)) && ends.some((end) => members.isTrusted(end))
  const server = circuitRelayServer({
    reservations: { applyDefaultLimit: false, maxReservations: 0 },
    maxInboundHopStreams: CIRCUITS_MAX,
    maxOutboundStopStreams: CIRCUITS_MAX,
  })
  const { module, handle } = await startModule(server, host, {
    connectionGater: { denyOutboundRelayedConnection: (from, to) => !allows(`${from}`, `${to}`) },
  })
  const { reservations } = module
  const reserveForMembers = () => {
    reservations.clear()
    for (const { remotePeer, remoteAddr } of host.connectionManager.getConnections().filter(isDirect)) {
      if (!members.isMember(`${remotePeer}`)) continue
      // The signal would end the circuits when the reservation expires.
      const signal = Object.assign(new AbortController().signal, { reset() {}, clear() {} })
      reservations.set(remotePeer, { addr: remoteAddr, expiry: new Date(8.64e15), signal })
    }
  }
  return {
    handle(stream, connection) {
      reserveForMembers()
      return handle(stream, connection)
    },
    stop: () => stop(module),
  }
}
