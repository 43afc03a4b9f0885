import type { LogOptions, PeerCallers } from '@cluster/interface'
import { type AbortOptions, type Block, ClusterError, type PeerId, type Pin } from '@cluster/interface'
import { type Callers, callers, ifSupported, type RpcClient } from '@cluster/rpc'
import { oneByOne } from '@cluster/runtime'
import { type PeerMethods, peerMethods, UNCONDITIONAL } from './methods.ts'
import { accountsVersionOf, queryRelease } from './release.ts'
import type { RemotePeers } from './remote-peers.ts'

export type PeerClient = Pick<RpcClient<PeerMethods>, 'call' | 'stream' | 'isOurs'> &
  Partial<Pick<RpcClient<PeerMethods>, 'mayBeOurs'>>

/** Implements `RemotePeers` over the cluster RPC. */
export function createRemotePeers(client: PeerClient): RemotePeers {
  const releaseOf: RemotePeers['releaseOf'] = (peer, options) => queryRelease(remote, peer, options)
  const remote: RemotePeers = {
    ...(callers(client, peerMethods) as Callers<PeerMethods> & PeerCallers),
    accountsVersion: async (peer, options) => accountsVersionOf(await releaseOf(peer, options)),
    releaseOf,
    isGo: (peer) => !client.isOurs(peer),
    async info(peer, options) {
      if (!client.isOurs(peer)) return client.call(peer, 'Cluster.ID', undefined, options)
      const [info] = await Array.fromAsync(client.stream(peer, 'Cluster.IDStream', [], options))
      if (info === undefined) throw new ClusterError('RPC_LOST', { peer, method: 'Cluster.IDStream', why: 'no reply' })
      return info
    },
    peers: (peer, options) => client.stream(peer, 'Cluster.Peers', [], options),
    statusAll: (peer, filter, options) =>
      client.isOurs(peer)
        ? client.stream(peer, 'PinTracker.StatusLists', [filter], options)
        : oneByOne(client.stream(peer, 'PinTracker.StatusAll', [filter], options)),
    recoverAllLocal: (peer, options) => oneByOne(client.stream(peer, 'Cluster.RecoverAllLocal', [], options)),
    replicaReport: (peer, request, options) => client.stream(peer, 'PinTracker.ReplicaReport', [request], options),
    blockStream: (peer, blocks, options) => sendBlocks(client, peer, blocks, options),
    async storeBatch(peer, messages, options) {
      await Array.fromAsync(client.stream(peer, 'Upload.StoreBatch', messages, options))
    },
    async write(peer, { decidedAt = UNCONDITIONAL, ...write }, options) {
      if (!(client.mayBeOurs ?? client.isOurs)(peer)) return undefined
      return ifSupported(client.call(peer, 'Consensus.Write', { ...write, decidedAt }, options))
    },
    logPin: (peer, pin, options) => log(client, peer, 'pin', pin, options),
    logUnpin: (peer, pin, options) => log(client, peer, 'unpin', pin, options),
    // Go peers lack `LogEntries`, `LogCommands` and `Features`.
    logEntries: (peer, entries, options) => ifSupported(client.call(peer, 'Consensus.LogEntries', entries, options)),
    async logCommands(peer, commands, options) {
      const committed = await ifSupported(client.call(peer, 'Consensus.LogCommands', commands, options))
      if (committed !== undefined) return committed
      throw new ClusterError('ACCOUNTS_UNSUPPORTED', {
        why: `cannot use accounts or named pins: the leader ${peer} is a Go peer`,
      })
    },
    features: (peer, options) => client.call(peer, 'Consensus.Features', undefined, options),
  }
  return remote
}

async function log(
  client: PeerClient,
  peer: PeerId,
  type: 'pin' | 'unpin',
  pin: Pin,
  { decidedAt, trace, operation, ...options }: LogOptions = {},
): Promise<void> {
  // The plain call drops the condition and the grace period, so a leader that is not identified has to be asked.
  if ((decidedAt ?? trace ?? operation) !== undefined && (client.mayBeOurs ?? client.isOurs)(peer)) {
    const decision = { type, pin, decidedAt: decidedAt ?? UNCONDITIONAL, trace, operation }
    // Go peers lack `LogDecision`.
    if (await ifSupported(client.call(peer, 'Consensus.LogDecision', decision, options).then(() => true))) return
  }
  // A Go leader omits an empty expiry from its log, and Go peers then give the pin that of an earlier one, and unpin it
  // (docs/internals/go/raft.md#omitted-fields). The Unix epoch is not omitted, and every peer stores it as no expiry.
  const sent = client.isOurs(peer) ? pin : { ...pin, expireAt: pin.expireAt ?? 0n }
  await client.call(peer, type === 'pin' ? 'Consensus.LogPin' : 'Consensus.LogUnpin', sent, options)
}

async function sendBlocks(
  client: PeerClient,
  peer: PeerId,
  blocks: AsyncIterable<Block>,
  options: AbortOptions | undefined,
): Promise<void> {
  async function* sent() {
    // Send each block's own size as `cumulativeSize`. A Go peer needs the true cumulative size only to split content
    // into shards, and TypeScript peers do that themselves before sending.
    for await (const block of blocks) yield { ...block, cumulativeSize: BigInt(block.data.length) }
  }
  for await (const _ of client.stream(peer, 'IPFSConnector.BlockStream', sent(), options)) {
    // The stream has no replies. Its end means that all blocks are stored.
  }
}
