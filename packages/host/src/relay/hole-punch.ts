import { once } from 'node:events'
import { createServer } from 'node:net'
import type { Clock } from '@cluster/interface'
import { withMethods } from '@cluster/runtime'
import { dcutr } from '@libp2p/dcutr'
import type { Connection, Stream } from '@libp2p/interface'
import { isMultiaddr, type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import { type Components, startModule } from './components.ts'

const ADDRESSES_MAX = 8
const TIMEOUT_MS = 5_000

export interface PunchOptions {
  /** This machine's addresses as other nodes see them, such as `/ip4/11.0.0.2`. */
  readonly ips: readonly string[]
  /** Whether an IP address of the other side may be dialed. Default: any that libp2p takes for public. */
  readonly allows?: ((ip: string) => boolean) | undefined
  /** Receives each address before it is dialed. That object becomes the `remoteAddr` of the punched connection. */
  readonly holes: WeakSet<Multiaddr>
  readonly clock: Clock
}

/**
 * Runs one DCUtR exchange on a relayed connection: answers `stream`, or else starts the exchange.
 *
 * Go dials from its listening port. Node cannot, since an outgoing socket has no SO_REUSEPORT option, and libp2p's TCP
 * transport dials from a random port, which never meets the other side's dial. So each exchange takes a free port,
 * offers it, and dials from it. That works through firewalls, and through a NAT that keeps the source port.
 */
export async function punchHole(
  host: Components,
  { ips, ...options }: PunchOptions,
  relayed: Connection,
  stream?: Stream,
): Promise<void> {
  const localPort = await freePort()
  const { handle, topology } = await startModule(dcutr({ retries: 1, timeout: TIMEOUT_MS }), host, {
    addressManager: withMethods(host.addressManager, {
      getAddresses: () => ips.map((ip) => multiaddr(`${ip}/tcp/${localPort}`)),
    }),
    // Without known addresses the module skips its ordinary dial, which the caller has tried.
    peerStore: withMethods(host.peerStore, {
      get: async (id) => ({ id, addresses: [], protocols: [], metadata: new Map(), tags: new Map() }),
    }),
    connectionManager: withMethods(host.connectionManager, {
      openConnection: (target, { initiator = true } = {}) => {
        const addresses = [target].flat().filter(isMultiaddr).slice(0, ADDRESSES_MAX)
        return Promise.any(
          addresses.map((address) => dialFrom(host, { ...options, localPort }, address, relayed, initiator)),
        )
      },
    }),
  })
  // The module would close the relayed connection at once, in the middle of a transfer.
  const kept = withMethods(relayed, { close: async () => {} })
  if (stream === undefined) await topology?.onConnect?.(relayed.remotePeer, kept)
  else await handle(stream, kept)
}

/** Bypasses libp2p's dial queue, which drops the options that a simultaneous open needs. */
async function dialFrom(
  { transportManager, upgrader }: Components,
  { localPort, allows, holes, clock }: Omit<PunchOptions, 'ips'> & { readonly localPort: number },
  address: Multiaddr,
  { remotePeer }: Connection,
  initiator: boolean,
): Promise<Connection> {
  const [socket, ip = ''] = /^\/ip[46]\/([^/]+)\/tcp\/\d+(?=\/p2p\/|$)/.exec(address.toString()) ?? []
  const target = socket === undefined || allows?.(ip) === false ? undefined : multiaddr(`${socket}/p2p/${remotePeer}`)
  const transport = target && transportManager.dialTransportForMultiaddr(target)
  if (target === undefined || transport === undefined) throw new Error(`cannot punch a hole to ${address}`)
  holes.add(target)
  // The socket keeps its signal and is destroyed when that fires, so the timer must end with the dial.
  const dialing = new AbortController()
  const timer = clock.schedule(TIMEOUT_MS, () => dialing.abort())
  const options = {
    localPort,
    initiator,
    signal: dialing.signal,
    upgrader: withMethods(upgrader, {
      upgradeOutbound(connection, given) {
        // Both sides have dialed, but yamux needs one of them to be the server.
        if (!initiator) connection.direction = 'inbound'
        return upgrader.upgradeOutbound(connection, given)
      },
    }),
  }
  return transport.dial(target, options).finally(() => timer.cancel())
}

async function freePort(): Promise<number> {
  const server = createServer((socket) => socket.destroy()).listen(0)
  await once(server, 'listening')
  const address = server.address()
  server.close()
  if (address === null || typeof address === 'string') throw new Error('expected a TCP address')
  return address.port
}
