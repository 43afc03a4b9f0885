import type { GossipsubOpts, Message } from '@libp2p/gossipsub'
import type { PubSubConfig } from './config.ts'

/**
 * Maximum bytes buffered for one subscriber. In a large cluster, this is enough for a few minutes of metrics. If the
 * buffer overflows, the subscriber gets no further messages on that connection.
 */
const UNREAD_BYTES_MAX = 4 * 1024 * 1024

/**
 * Returns gossipsub options with the same parameters and message ids as Go peers use (docs/internals/go/network.md#gossip). Go
 * peers do not score each other, but js-libp2p cannot turn scoring off. The score thresholds are therefore set so low
 * that no peer reaches them. Peers are not penalized for sharing an IP address, because many cluster peers may do so.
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
    fastMsgIdFn: duplicateKey,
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

/**
 * Identifies a duplicate before its signature is verified. A message arrives once from each mesh peer, and gossipsub
 * would otherwise verify every copy. It stores the key only after a verification, so a forgery cannot suppress a message.
 */
const duplicateKey: GossipsubOpts['fastMsgIdFn'] = ({ from = NO_BYTES, seqno = NO_BYTES }) =>
  Buffer.concat([from, seqno]).toString('latin1')

const NO_BYTES = new Uint8Array()
