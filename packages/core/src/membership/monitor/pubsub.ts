import type { PeerId } from '@cluster/interface'

/** Broadcasts messages to all subscribed peers except this one. */
export interface PubSub {
  publish(topic: string, data: Uint8Array): Promise<void>
  /** `from` is the peer that signed the message. */
  subscribe(topic: string, handler: (data: Uint8Array, from: PeerId) => void): void
}
