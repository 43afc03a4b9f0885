/** A peer that runs a release before 2.0.0 counts as down (docs/internals/architecture.md#mixed-releases). */

import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type AbortOptions, ClusterError, type DataFolder, isObject, type PeerId } from '@cluster/interface'
import { type MemberReleases, RELEASES_FILE } from '@cluster/peer-kit/rpc'
import type { RaftTransport, Request, Response } from '@cluster/raft'
import { lacksMethod } from '@cluster/rpc'
import { withMethods } from '@cluster/runtime'
import type { PubSub } from '../membership/monitor/pubsub.ts'
import type { ClusterNetwork } from './network.ts'

type Message = Request | Response
type Releases = Pick<MemberReleases, 'ask' | 'current' | 'isOld' | 'mayVote' | 'refuseIfOld' | 'askWhetherOld'>

/** Neither side of a join is a member of the other's cluster yet, so neither has been asked for its release. */
const JOIN = 'Cluster.PeerAdd'
const VOTES: ReadonlySet<Message['type']> = new Set(['pre-vote', 'vote', 'pre-vote-response', 'vote-response'])

/** Makes an old peer look like one that is down. Calls to it and from it fail with OLD_RELEASE. */
export function withoutOldPeers(network: ClusterNetwork, releases: Releases): ClusterNetwork {
  const { client, raftTransport } = network
  /** Callers would take a peer that lacks a method for a Go peer, and believe it. */
  const rethrow = async (peer: PeerId, err: unknown, options: AbortOptions | undefined): Promise<never> => {
    if (lacksMethod(err)) await releases.askWhetherOld(peer, options)
    throw err
  }
  return withMethods(network, {
    client: withMethods(client, {
      async call(peer, name, arg, options) {
        if (name === JOIN) await releases.askWhetherOld(peer, options)
        releases.refuseIfOld(peer)
        return client.call(peer, name, arg, options).catch((err: unknown) => rethrow(peer, err, options))
      },
      async *stream(peer, name, args, options) {
        releases.refuseIfOld(peer)
        try {
          yield* client.stream(peer, name, args, options)
        } catch (err) {
          await rethrow(peer, err, options)
        }
      },
    }),
    serve: (service) =>
      network.serve({
        ...service,
        beforeCall(call) {
          if (call.name === JOIN) return releases.askWhetherOld(call.from).then(() => service.beforeCall?.(call))
          releases.refuseIfOld(call.from)
          return service.beforeCall?.(call)
        },
      }),
    raftTransport: withoutOldVoters(raftTransport, releases),
  })
}

/** An old peer can neither lead nor elect a leader. `replicationGuard` keeps the log from it until it has answered. */
function withoutOldVoters(transport: RaftTransport, releases: Releases): RaftTransport {
  let stops = 0
  /** An election can be over before a peer that has just connected has told its release. */
  const mustWait = ({ type, from }: Message) => VOTES.has(type) && releases.current(from) === undefined
  const whenAsked = async <T>({ from }: Message, deliver: () => T | Promise<T>): Promise<T | undefined> => {
    const before = stops
    return (await releases.mayVote(from)) && stops === before ? deliver() : undefined
  }
  return withMethods(transport, {
    send(request) {
      if (!releases.isOld(request.to)) transport.send(request)
    },
    onRequest: (handle) =>
      transport.onRequest((request, payload) => {
        if (mustWait(request)) return whenAsked(request, () => handle(request, payload))
        return releases.isOld(request.from) ? Promise.resolve(undefined) : handle(request, payload)
      }),
    onResponse: (listener) =>
      transport.onResponse((response) => {
        if (mustWait(response)) void whenAsked(response, () => listener(response))
        else if (!releases.isOld(response.from)) listener(response)
      }),
    stop() {
      stops++
      return transport.stop()
    },
  })
}

/** Without its metrics, an old peer gets no pins. */
export const withoutOldSenders = (pubsub: PubSub, releases: Releases): PubSub => ({
  publish: (topic, data) => pubsub.publish(topic, data),
  subscribe: (topic, handle) =>
    pubsub.subscribe(topic, (data, from) => {
      if (!releases.isOld(from)) handle(data, from)
    }),
})

/**
 * Releases before 1.3.0 write no records. Those of 1.3.0 and 2.0.0 name an old member's release by its number, and a
 * successful start of this release drops such names.
 */
const mayHaveOldMembers = (folder: DataFolder): Promise<boolean> =>
  readFile(join(folder.path, RELEASES_FILE), 'utf8').then(
    (records) => /"[01]\./.test(records),
    (err: unknown) => isObject(err) && err.code === 'ENOENT',
  )

/**
 * Fails the first start after an upgrade while an old member runs, before any data is converted. Later
 * starts do not ask, so that an old peer that is started again cannot stop an upgraded cluster. Throws OLD_RELEASE.
 */
export async function refuseOldCluster(
  folder: DataFolder | undefined,
  members: readonly PeerId[],
  releases: Releases,
  options: AbortOptions,
): Promise<void> {
  if (folder === undefined || !(await mayHaveOldMembers(folder)) || !(await folder.hasContent?.())) return
  // A member that does not answer is off, and is upgraded before it takes part again.
  const answers = await Promise.allSettled(members.map((peer) => releases.ask(peer, options)))
  options.signal?.throwIfAborted()
  const peers = members.filter((_, i) => answers[i]?.status === 'fulfilled' && answers[i].value === 'old')
  if (peers.length > 0) throw new ClusterError('OLD_RELEASE', { peers })
}
