import { topicOf } from '@cluster/crdt'
import type { Clock, PeerId } from '@cluster/interface'
import { systemClock } from '@cluster/runtime'
import type { GossipHost } from './libp2p-transport.ts'

/** The topic of a cluster is the MD5 multihash of its name, in base58. All such hashes begin alike. */
const CLUSTER_TOPIC = /^fzh\w{23}$/
/** A peer sends its subscriptions as soon as it is connected. */
const SUBSCRIPTIONS_MS = 2_000

/**
 * Returns a function that tells whether a connected peer has this `cluster_name`, from the gossipsub topics that it
 * subscribes to. That works with Go peers too. The result is undefined if the peer names no cluster's topic in time.
 * Call this before `libp2p` connects to the peer.
 */
export function watchClusterName(
  libp2p: GossipHost,
  name: string,
  clock: Clock = systemClock,
): (peer: PeerId) => Promise<boolean | undefined> {
  const own = topicOf(name)
  const answers = new Map<PeerId, PromiseWithResolvers<boolean | undefined>>()
  const answerOf = (peer: PeerId) => answers.getOrInsertComputed(peer, () => Promise.withResolvers())
  libp2p.services.pubsub.addEventListener('subscription-change', ({ detail: { peerId, subscriptions } }) => {
    const topics = subscriptions.filter(({ subscribe, topic }) => subscribe && CLUSTER_TOPIC.test(topic))
    if (topics.length > 0) answerOf(`${peerId}`).resolve(topics.some(({ topic }) => topic === own))
  })
  return (peer) => {
    const { promise, resolve } = answerOf(peer)
    const timer = clock.schedule(SUBSCRIPTIONS_MS, () => resolve(undefined), { ref: true })
    return promise.finally(() => timer.cancel())
  }
}
