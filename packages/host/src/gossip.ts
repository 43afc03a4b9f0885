import type { GossipsubOpts, Message } from '@libp2p/gossipsub'
import type { PubSubConfig } from './config.ts'

/**
 * Maximum bytes buffered per subscriber: a few minutes of metrics in a large cluster. A subscriber that exceeds it gets
 * no further messages on this connection.
 */
const UNREAD_BYTES_MAX = 4 * 1024 * 1024

/**
 * Go's gossipsub parameters and message ids (docs/go/network.md#gossip). Go peers do not score each other, but
 * js-libp2p always does, so the thresholds are set too low to ever be reached. IP colocation is not penalized, because
 * many peers may share an address.
 */
export function gossipOptions(config: PubSubConfig): Partial<GossipsubOpts> {
  const f = config.dFactor
  const never = -1e6
  return {
    D: 6 * f,
    Dlo: 5 * f,
    Dhi: 12 * f,
    Dscore: 4 * f,
    Dout: 2 * f,
    Dlazy: 6 * f,
    heartbeatInterval: config.heartbeatIntervalMs,
    mcacheLength: config.historyLength,
    mcacheGossip: config.historyGossip,
    seenTTL: config.seenMessagesTtlMs,
    floodPublish: config.floodPublish,
    doPX: true,
    emitSelf: false,
    maxOutboundBufferSize: UNREAD_BYTES_MAX,
    allowPublishToZeroTopicPeers: true,
    msgIdFn: messageId,
    // gossipsub recomputes all peer scores periodically, at an interval of at least one second. The scores have no
    // effect, because the score thresholds are set so low that no peer can reach them.
    scoreParams: {
      IPColocationFactorWeight: 0,
      topics: {},
      decayInterval: Math.max(1_000, config.heartbeatIntervalMs),
    },
    scoreThresholds: {
      gossipThreshold: never,
      publishThreshold: 2 * never,
      graylistThreshold: 3 * never,
      acceptPXThreshold: 0,
      opportunisticGraftThreshold: 0,
    },
  }
}

/**
 * Computes a message id as Go does: the first 16 bytes of the sender's peer id, followed by the sequence number. Two
 * senders whose peer ids share those 16 bytes can produce the same message id, as they can in Go.
 */
function messageId(message: Message): Uint8Array {
  if (message.type !== 'signed') throw new Error('unsigned messages are never accepted')
  const id = new Uint8Array(24)
  id.set(message.from.toMultihash().bytes.subarray(0, 16))
  new DataView(id.buffer).setBigUint64(16, message.sequenceNumber)
  return id
}
