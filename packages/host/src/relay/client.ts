import type { PeerId } from '@cluster/interface'
import { withMethods } from '@cluster/runtime'
import { circuitRelayTransport } from '@libp2p/circuit-relay-v2'
import { type Connection, type Listener, type MultiaddrConnection, type StreamHandler, stop } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import { type Components, startModule } from './components.ts'

export interface RelayClient {
  readonly handle: StreamHandler
  dial(address: Multiaddr, signal: AbortSignal): Promise<Connection>
  /** Reserves a slot, which a Go relay requires. It is renewed while the connection to the relay lasts. */
  reserve(relay: Connection): Promise<void>
  /** The bytes that all circuits with a peer have carried since the previous call. */
  takeTraffic(peer: PeerId): number
  stop(): Promise<void>
}

/** Starts libp2p's relay transport. It announces no addresses, since members try the relays that they know. */
export async function startRelayClient(host: Components): Promise<RelayClient> {
  const traffic = new Map<MultiaddrConnection, number>()
  const counted = (circuit: MultiaddrConnection) => {
    const count = (bytes: number) => traffic.has(circuit) && traffic.set(circuit, (traffic.get(circuit) ?? 0) + bytes)
    const send = circuit.send.bind(circuit)
    circuit.send = (data) => {
      count(data.byteLength)
      return send(data)
    }
    return () => {
      if (circuit.status !== 'open') return
      traffic.set(circuit, 0)
      // Not before the handshake: the first listener gets the buffered bytes.
      circuit.addEventListener('message', ({ data }) => void count(data.byteLength))
      circuit.addEventListener('close', () => void traffic.delete(circuit))
    }
  }
  const upgrader = withMethods(host.upgrader, {
    upgradeInbound: (circuit, options) => {
      const begin = counted(circuit)
      return host.upgrader.upgradeInbound(circuit, options).finally(begin)
    },
    upgradeOutbound: (circuit, options) => {
      const begin = counted(circuit)
      return host.upgrader.upgradeOutbound(circuit, options).finally(begin)
    },
  })
  const { module, handle } = await startModule(circuitRelayTransport(), host, {
    upgrader,
    addressManager: withMethods(host.addressManager, { confirmObservedAddr() {}, removeObservedAddr() {} }),
    transportManager: withMethods(host.transportManager, { listen: async () => {} }),
  })
  let listener: Listener | undefined
  return {
    handle,
    dial: (address, signal) => module.dial(address, { signal, upgrader }),
    reserve({ remoteAddr }) {
      listener ??= module.createListener({ upgrader })
      return listener.listen(remoteAddr.encapsulate('/p2p-circuit'))
    },
    takeTraffic(peer) {
      let total = 0
      for (const [circuit, bytes] of traffic) {
        if (!circuit.remoteAddr.toString().endsWith(`/p2p/${peer}`)) continue
        total += bytes
        traffic.set(circuit, 0)
      }
      return total
    },
    stop: () => stop(module),
  }
}
