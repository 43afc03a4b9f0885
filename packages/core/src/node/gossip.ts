import type { Libp2p } from '@libp2p/interface'
import type { PubSub } from '../membership/monitor/pubsub.ts'

interface Message {
  readonly type: string
  readonly topic: string
  readonly data: Uint8Array
  readonly from?: { toString(): string }
}

/** The part of gossipsub that metrics need. */
interface Gossipsub {
  publish(topic: string, data: Uint8Array): Promise<unknown>
  subscribe(topic: string): void
  addEventListener(type: 'message', listener: (event: { readonly detail: Message }) => void): void
}

/** The `pubsub` service of a libp2p node, if it has one. */
export function gossipOf(libp2p: Libp2p | undefined): PubSub | undefined {
  const service = libp2p?.services.pubsub as Gossipsub | undefined // libp2p does not type its services
  return (
    service && {
      publish: async (topic, data) => void (await service.publish(topic, data)),
      subscribe(topic, handler) {
        service.addEventListener('message', ({ detail }) => {
          if (detail.topic === topic && detail.type === 'signed') handler(detail.data, `${detail.from}`)
        })
        service.subscribe(topic)
      },
    }
  )
}
