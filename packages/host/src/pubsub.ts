import type { PeerId } from '@cluster/interface'
import type { Message } from '@libp2p/gossipsub'
import type { Host } from './services.ts'

/** Sends and receives signed messages over gossipsub. A peer does not receive its own messages. */
export class HostPubSub {
  readonly #host: Host

  constructor(host: Host) {
    this.#host = host
  }

  async publish(topic: string, data: Uint8Array): Promise<void> {
    await this.#host.services.pubsub.publish(topic, data)
  }

  /** Calls `handler` for each message on `topic`. `from` is the message's author, as verified by the signature. */
  subscribe(topic: string, handler: (data: Uint8Array, from: PeerId) => void): void {
    this.#host.services.pubsub.addEventListener('message', ({ detail }: CustomEvent<Message>) => {
      if (detail.topic === topic && detail.type === 'signed') handler(detail.data, detail.from.toString())
    })
    this.#host.services.pubsub.subscribe(topic)
  }
}
