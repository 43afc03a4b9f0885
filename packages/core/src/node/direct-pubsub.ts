import type { Clock, Logger, PeerId } from '@cluster/interface'
import type { PeerClient } from '@cluster/peer-kit/rpc'
import { callAll } from '@cluster/runtime'
import type { PubSub } from '../membership/monitor/pubsub.ts'

/** The subscriber of each topic. The RPC server, which exists first, delivers to them. */
export type Subscribers = Map<string, (data: Uint8Array, from: PeerId) => void>

export interface DirectPubSubDeps {
  readonly subscribers: Subscribers
  readonly client: PeerClient
  /** The other members that are connected. */
  readonly recipients: () => readonly PeerId[]
  readonly clock: Clock
  readonly logger: Logger
}

/** Pubsub for a libp2p node without gossipsub: sends each message to every connected member by RPC. */
export class DirectPubSub implements PubSub {
  readonly #deps: DirectPubSubDeps

  constructor(deps: DirectPubSubDeps) {
    this.#deps = deps
  }

  /** Like gossip, this neither waits for delivery nor guarantees it. */
  async publish(topic: string, data: Uint8Array): Promise<void> {
    void this.#send(topic, data)
  }

  subscribe(topic: string, handler: (data: Uint8Array, from: PeerId) => void): void {
    this.#deps.subscribers.set(topic, handler)
  }

  async #send(topic: string, data: Uint8Array): Promise<void> {
    const { client, recipients, clock, logger } = this.#deps
    const send = (peer: PeerId, call: { signal: AbortSignal }) =>
      client.call(peer, 'Cluster.Publish', { topic, data }, call)
    for await (const reply of callAll(recipients(), send, { clock }))
      if ('error' in reply) logger.debug(`cannot send a message to ${reply.peer}`, { topic, err: reply.error })
  }
}
