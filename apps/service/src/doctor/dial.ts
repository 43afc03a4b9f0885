import { watchClusterName } from '@cluster/consensus-crdt'
import { createRemotePeers, peerMethods } from '@cluster/core'
import { createHost, defaultPubSubConfig } from '@cluster/host'
import { isClusterError, type Logger, type PeerId } from '@cluster/interface'
import { AddressBook, dialCause, explainDialError } from '@cluster/peerstore'
import { CLUSTER_RPC_PROTOCOL, RpcClient, streamOpener } from '@cluster/rpc'
import { multiaddr } from '@multiformats/multiaddr'
import type { ServiceConfig } from '../config/schema.ts'
import { generateIdentity } from '../identity.ts'

const RPC_TIMEOUT_MS = 5_000

/** What a running raft peer says about its cluster. */
export interface PeerView {
  /** Empty if the peer has no log, or has not opened it yet. */
  readonly members: readonly PeerId[]
  readonly cluster: string | undefined
}

/** The result of dialing one address of another peer. */
export interface DialResult {
  address: string
  peer: string
  error: string | undefined
  /** How to fix the error, if its cause is known. */
  fix: string | undefined
  /** Undefined if the peer did not tell. */
  view?: PeerView | undefined
  /** With crdt, whether the peer has the same `cluster_name`. Undefined if it did not tell. */
  hasSameName?: boolean | undefined
}

/**
 * Dials the other peers, using the cluster secret. The connections use a throwaway identity, so that the other peers do
 * not mistake the caller for the local daemon.
 */
export async function dialPeers(
  addresses: readonly string[],
  { cluster, consensus }: ServiceConfig,
  logger: Logger,
): Promise<readonly DialResult[]> {
  const { privateKey, id } = await generateIdentity()
  const dialTimeoutMs = cluster.dial_peer_timeout
  const host = await createHost(
    { privateKey, book: new AddressBook({ file: undefined, self: id, logger }), logger, agentVersion: 'doctor' },
    {
      listen: [],
      announce: [],
      noAnnounce: [],
      secret: cluster.secret,
      mdns: false,
      dialTimeoutMs,
      connectionsMax: 100,
      pubsub: defaultPubSubConfig,
    },
  )
  const openStream = streamOpener({ libp2p: host })
  const remote = createRemotePeers(new RpcClient({ methods: peerMethods, protocol: CLUSTER_RPC_PROTOCOL, openStream }))
  const viewOf = async (peer: PeerId): Promise<PeerView | undefined> => {
    const call = { signal: AbortSignal.timeout(RPC_TIMEOUT_MS) }
    try {
      const { clusterPeers } = await remote.id(peer, call)
      // Go peers have no cluster ID.
      return { members: clusterPeers, cluster: await remote.clusterId(peer, call).catch(() => undefined) }
    } catch (err) {
      return isClusterError(err, 'STARTING') ? { members: [], cluster: undefined } : undefined
    }
  }
  const hasSameName = consensus.crdt && watchClusterName(host, consensus.crdt.cluster_name)
  await host.start()
  try {
    return await Promise.all(
      addresses.map(async (address) => {
        const peer = address.slice(address.lastIndexOf('/') + 1)
        try {
          await host.dial(multiaddr(address), { signal: AbortSignal.timeout(dialTimeoutMs) })
          const told = { view: consensus.raft && (await viewOf(peer)), hasSameName: await hasSameName?.(peer) }
          return { address, peer, error: undefined, fix: undefined, ...told }
        } catch (err) {
          const cause = dialCause(err)
          const fix = isClusterError(cause) ? cause.fix : undefined
          return { address, peer, error: await explainDialError(err, address, dialTimeoutMs), fix }
        }
      }),
    )
  } finally {
    await host.stop()
  }
}
