import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import {
  type Clock,
  errorText,
  type Logger,
  type MultiaddrText,
  type PeerId,
  type Random,
  type Startable,
} from '@cluster/interface'
import { createRemotePeers, peerMethods } from '@cluster/peer-kit/rpc'
import {
  AddressBook,
  type ConnectionsDeps,
  defaultConnectionsConfig,
  PeerConnections,
  parsePeerstore,
  usableFrom,
  withPeerId,
} from '@cluster/peerstore'
import { Libp2pTransport } from '@cluster/raft'
import { type Carrier, CLUSTER_RPC_PROTOCOL, RpcClient, RpcServer, streamOpener } from '@cluster/rpc'
import { within } from '@cluster/runtime'
import type { Libp2p } from '@libp2p/interface'
import type { ClusterNetwork } from './network.ts'

const ID_TIMEOUT_MS = 5_000

export interface Libp2pNetworkOptions {
  readonly libp2p: Libp2p
  /** The peerstore file. Without it, addresses are only kept in memory. */
  readonly peerstore: string | undefined
  /** Addresses to know in addition to those in the file. Ignored if `managed` is given. */
  readonly addresses?: readonly MultiaddrText[]
  /**
   * For a libp2p node that exists only for this peer, and is started and stopped with it. Such a node is dialed through
   * `book`, which must have been loaded. Any other node must be running, and also finds peers by its own means.
   */
  readonly managed?: Startable & { readonly book: AddressBook; readonly dialTimeoutMs: number }
  /** Reaches members that cannot be dialed. */
  readonly relays?: ConnectionsDeps['relays']
  /** Carries blocks beside the libp2p connections, as `services.carrier` of a host from `@cluster/host` does. */
  readonly carrier?: Carrier
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}

/** Connects a peer to other peers through a libp2p node. Throws if the peerstore file is unreadable. */
export async function libp2pNetwork(options: Libp2pNetworkOptions): Promise<ClusterNetwork> {
  const { libp2p, peerstore, managed, clock, random } = options
  const self = libp2p.peerId.toString()
  const logger = options.logger.child('pstoremgr')
  const logError = (err: unknown) => logger.error(errorText(err))
  const book = managed?.book ?? new AddressBook({ file: peerstore, self, logger })
  if (managed === undefined) await book.load(options.addresses)
  const knownPeers = await peersIn(peerstore, self)
  // Restrict the peerstore file to the peers that it already lists. If peers found through mDNS were written to it, the
  // next start would mistake them for members.
  await book.setMembers(knownPeers).catch(logError)
  const connections = new PeerConnections(
    { libp2p, book, clock, random, logger, relays: options.relays },
    { ...defaultConnectionsConfig, ...(managed ? { dialTimeoutMs: managed.dialTimeoutMs } : { dialsByPeerId: true }) },
  )
  const openStream = managed
    ? connections.openStream.bind(connections)
    : streamOpener({ libp2p, addressesOf: (peer) => book.addressesOf(peer) })
  const stopping = new AbortController()
  const rpc = { methods: peerMethods, protocol: CLUSTER_RPC_PROTOCOL, carrier: options.carrier, clock }
  const client = new RpcClient({ ...rpc, openStream, speaks: protocolsOf(libp2p, stopping.signal) })
  const idOf = (peer: PeerId) =>
    within(clock, ID_TIMEOUT_MS, { signal: stopping.signal }, (call) => createRemotePeers(client).id(peer, call))
  const isOurs = whileConnected(libp2p, client.isOurs, stopping.signal)
  let guard: ((peer: PeerId, signal: AbortSignal) => Promise<void>) | undefined
  const beforeReplication = async (peer: PeerId, signal: AbortSignal) => {
    // A starting Go peer serves Raft before RPC, and panics if it applies a log entry in between.
    if (!isOurs(peer)) await (await openStream(peer, CLUSTER_RPC_PROTOCOL, { signal })).close()
    await guard?.(peer, signal)
  }
  return {
    self,
    knownPeers,
    book: managed ? book : learningBook(book, libp2p, idOf),
    connections,
    client,
    raftTransport: new Libp2pTransport({
      libp2p,
      openStream,
      beforeReplication,
      clock,
      logger: logger.child('raftlib'),
    }),
    addresses: () => libp2p.getMultiaddrs().map((address) => withPeerId(address.toString(), self)),
    guardReplication(check) {
      guard = check
    },
    serve: (service) => new RpcServer({ ...rpc, ...service, libp2p, logger: logger.child('p2p-gorpc') }),
    async start() {
      await managed?.start()
      await connections.start()
    },
    async stop() {
      stopping.abort()
      await connections.stop()
      await managed?.stop()
      await book.save().catch(logError)
    },
  }
}

/**
 * Records an address for every member, also for those that dialed this peer. The peerstore file is what tells a peer
 * without a log that it had a cluster, so that it does not bootstrap a second one.
 */
function learningBook(
  book: AddressBook,
  libp2p: Libp2p,
  idOf: (peer: PeerId) => Promise<{ readonly addresses: readonly MultiaddrText[] }>,
): ClusterNetwork['book'] {
  const addressesOf = async (member: PeerId): Promise<readonly MultiaddrText[]> => {
    const connection = libp2p.getConnections().find(({ remotePeer }) => remotePeer.toString() === member)
    if (connection === undefined) return []
    const connectedAt = connection.remoteAddr.toString()
    // Ask the member, since the node may lack the identify service. The address of an inbound connection accepts no
    // dials, but still records the member.
    const announced = await idOf(member).then(
      ({ addresses }) => usableFrom(addresses, connectedAt),
      () => [],
    )
    return announced.length > 0 ? announced : [withPeerId(connectedAt, member)]
  }
  return {
    addressesOf: (peer) => book.addressesOf(peer),
    learn: (addresses) => book.learn(addresses),
    forget: (peer) => book.forget(peer),
    async setMembers(members) {
      await book.setMembers(members)
      const unknown = members.filter((member) => book.addressesOf(member).length === 0)
      await book.learn((await Promise.all(unknown.map(addressesOf))).flat())
    },
  }
}

/** Returns a function that tells whether a connected peer has announced a protocol, once it is identified. */
function protocolsOf(libp2p: Libp2p, signal: AbortSignal): (peer: PeerId, protocol: string) => boolean | undefined {
  const protocols = new Map<PeerId, readonly string[]>()
  libp2p.addEventListener('peer:identify', ({ detail }) => void protocols.set(`${detail.peerId}`, detail.protocols), {
    signal,
  })
  libp2p.addEventListener('peer:disconnect', ({ detail }) => void protocols.delete(`${detail}`), { signal })
  return (peer, protocol) => protocols.get(peer)?.includes(protocol)
}

/** Remembers that `test` was true of a peer until it disconnects, since a stopping peer withdraws its protocols. */
function whileConnected(libp2p: Libp2p, test: (peer: PeerId) => boolean, signal: AbortSignal): typeof test {
  const peers = new Set<PeerId>()
  const record = (peer: PeerId) => test(peer) && peers.add(peer)
  libp2p.addEventListener('peer:identify', ({ detail }) => void record(`${detail.peerId}`), { signal })
  libp2p.addEventListener('peer:disconnect', ({ detail }) => void peers.delete(`${detail}`), { signal })
  return (peer) => peers.has(peer)
}

async function peersIn(peerstore: string | undefined, self: PeerId): Promise<readonly PeerId[]> {
  // A missing peerstore file counts as empty, but a read error is thrown. If an unreadable file counted as empty too,
  // the peer would assume that it is alone and might bootstrap a new cluster.
  const text = peerstore !== undefined && existsSync(peerstore) ? await readFile(peerstore) : ''
  const peers = new Set(parsePeerstore(text).addresses.map(({ peer }) => peer))
  peers.delete(self)
  return [...peers]
}
