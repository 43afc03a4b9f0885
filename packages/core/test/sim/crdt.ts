import { type CrdtAdapters, CrdtProvider, type CrdtSession } from '@cluster/consensus-crdt/harness'
import type { PeerId } from '@cluster/interface'
import { memoryStores } from '@cluster/pinset'
import { pause } from '@cluster/runtime'
import { MemoryLevel } from 'memory-level'
import type { PubSub } from '../../src/membership/monitor/pubsub.ts'
import type { ConsensusFactory } from '../../src/node/peer-options.ts'
import type { Endpoint, Network } from './network.ts'

const SEARCH_MS = 1_000

/** What a crdt peer keeps on its disk. */
export const emptyCrdtDisk = () => ({
  dag: new MemoryLevel<string, Uint8Array>({ valueEncoding: 'view' }),
  stores: memoryStores(),
  hasBeenSynced: false,
})

interface Options {
  readonly links: Network
  readonly endpoint: Endpoint
  readonly pubsub: PubSub
  readonly memory: ReturnType<typeof emptyCrdtDisk>
  readonly bootstrap: readonly string[]
}

/** The real crdt provider, with the simulated network in place of gossipsub and bitswap. */
export function simulatedCrdt({ links, endpoint, pubsub, memory, bootstrap }: Options): ConsensusFactory<CrdtSession> {
  const { id, clock } = endpoint
  const transport: CrdtAdapters['transport'] = ({ topic }) => ({
    raftPeers: new Set<PeerId>(),
    start: async () => {},
    connectedPeers: () => links.neighboursOf(id).map((other) => other.id),
    attach(replica) {
      endpoint.crdtNode = (cid) => replica.block(cid)
      pubsub.subscribe(topic, (data) => endpoint.crdtNode && replica.receive(data))
      replica.announce()
    },
    broadcast: (message) => pubsub.publish(topic, message),
    async fetch(cid, signal) {
      for (;;) {
        await pause(clock, 2 * endpoint.latencyMs, signal)
        for (const other of links.neighboursOf(id)) {
          const bytes = await other.crdtNode?.(cid)
          if (bytes !== undefined) return bytes
        }
        await pause(clock, SEARCH_MS, signal)
      }
    },
    handOver: () => pause(clock, SEARCH_MS),
    async stop() {
      endpoint.crdtNode = undefined
    },
  })
  return (context) => new CrdtProvider({ bootstrap }, context, { transport, memory })
}
