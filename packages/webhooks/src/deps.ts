import type { Peer, PeerContext } from '@cluster/core'
import type { PeerId } from '@cluster/interface'
import { type ConditionsDeps, conditionsOf } from './conditions.ts'
import type { DispatcherDeps } from './dispatcher.ts'
import { observePins, type PinsDeps } from './pins.ts'
import { post } from './post.ts'

/** Derives from a peer everything that the dispatcher needs to know about the cluster. */
export function depsOf(peer: Peer, context: PeerContext): Omit<DispatcherDeps, 'store'> {
  const { cluster, session } = peer
  const { self, network, remote, version, clock, random } = context
  const logger = context.logger.child('cluster')
  const isTrusted = (member: PeerId) => member === self || session.peers.isTrusted(member)
  const pingedPeers = () => new Set(cluster.metrics('ping').map((ping) => ping.peer))
  const live = () => {
    const pinged = pingedPeers()
    const isUp = (member: PeerId) => member === self || pinged.has(member) || network.connections.isConnected(member)
    return session.peers.storagePeers().filter(isUp)
  }
  const pins: PinsDeps = { pinset: session.pinset, cluster, clock, logger }
  const conditions: ConditionsDeps = { cluster, startedAt: clock.now() }
  return {
    self,
    clock,
    logger,
    random,
    workers: context.workers,
    senders() {
      const { leader } = session.status()
      const rank = (member: PeerId) => Number(member !== leader)
      return [...new Set([self, ...live().filter(isTrusted)])].sort().sort((a, b) => rank(a) - rank(b))
    },
    call: (member, text, options) => remote.webhooks(member, text, options),
    post: (endpoint, event, options) => post(endpoint, event, { ...options, clock, version }),
    isReady: () => session.status().ready,
    observe: (watches, options) => observePins(pins, watches, options),
    conditions: (options) => conditionsOf(conditions, options),
  }
}
