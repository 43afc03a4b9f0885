import type { Clock, MultiaddrText, PeerId } from '@cluster/interface'
import { AddressBook, defaultConnectionsConfig, PeerConnections } from '@cluster/peerstore'
import { systemClock } from '@cluster/runtime'
import { MemoryLogger, SeededRandom } from '@cluster/testkit'
import { generateKeyPair } from '@libp2p/crypto/keys'
import type { PrivateKey } from '@libp2p/interface'
import {
  BandwidthCounter,
  createHost,
  defaultPubSubConfig,
  type Host,
  type HostConfig,
  type HostDeps,
  type RelayOptions,
  Relays,
  startHost,
} from '../src/index.ts'

export interface TestPeer extends AsyncDisposable {
  id: PeerId
  host: Host
  book: AddressBook
  connections: PeerConnections
  addresses(): readonly MultiaddrText[]
  bandwidth: BandwidthCounter
  logger: MemoryLogger
  relays: Relays | undefined
}

export const SECRET = new Uint8Array(32).fill(7)

export interface TestPeerExtras {
  privateKey?: PrivateKey
  agentVersion?: string
  relay?: RelayOptions
  dns?: HostDeps['dns']
  /** The clock for `PeerConnections`. */
  clock?: Clock
}

/** Starts a host on loopback with its connection manager. Both stop when the scope ends. */
export async function startPeer(config: Partial<HostConfig> = {}, extras: TestPeerExtras = {}): Promise<TestPeer> {
  const privateKey = extras.privateKey ?? (await generateKeyPair('Ed25519'))
  const logger = new MemoryLogger()
  const self = (await import('@libp2p/peer-id')).peerIdFromPrivateKey(privateKey).toString()
  const book = new AddressBook({ file: undefined, self, logger })
  await book.load()
  const full: HostConfig = {
    listen: ['/ip4/127.0.0.1/tcp/0'],
    announce: [],
    noAnnounce: [],
    secret: SECRET,
    mdns: false,
    dialTimeoutMs: 2_000,
    connectionsMax: 100,
    pubsub: { ...defaultPubSubConfig, heartbeatIntervalMs: 1_000 },
    ...config,
  }
  const bandwidth = new BandwidthCounter(systemClock.monotonic)
  const agentVersion = extras.agentVersion ?? 'test/1'
  const dns = extras.dns ? { dns: extras.dns } : {}
  const addressesOf = (peer: PeerId) => book.addressesOf(peer)
  const relays = extras.relay && new Relays({ ...extras.relay, addressesOf, clock: systemClock, logger })
  const host = await createHost({ privateKey, book, logger, agentVersion, bandwidth, ...dns, relays }, full)
  await startHost(host, full)
  const connections = new PeerConnections(
    { libp2p: host, book, clock: extras.clock ?? systemClock, random: new SeededRandom(1), logger, relays },
    { ...defaultConnectionsConfig, dialTimeoutMs: full.dialTimeoutMs },
  )
  await connections.start()
  return {
    id: self,
    host,
    book,
    connections,
    bandwidth,
    logger,
    relays,
    addresses: () => host.getMultiaddrs().map(String),
    async [Symbol.asyncDispose]() {
      await connections.stop()
      await host.stop()
    },
  }
}
