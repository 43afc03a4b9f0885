import { join } from 'node:path'
import { createRemotePeers, type Peer } from '@cluster/core'
import type { Clock, Logger, PeerId } from '@cluster/interface'
import { systemRandom } from '@cluster/runtime'
import type { ServiceConfig } from '../config/schema.ts'
import type { DaemonFacts } from '../metrics/facts.ts'
import type { Network } from '../peer/network.ts'
import type { LiveConfig } from '../reload/live-config.ts'
import { type ConditionsDeps, conditionsOf } from './conditions.ts'
import { Dispatcher, type WebhookCounts } from './dispatcher.ts'
import { observePins, type PinsDeps } from './pins.ts'
import { post } from './post.ts'
import { openStore } from './store.ts'

export interface WebhooksOptions {
  readonly configFolder: string
  readonly config: ServiceConfig
  readonly live?: LiveConfig
  readonly network: Pick<Network, 'self' | 'client' | 'connections'>
  readonly facts: DaemonFacts
  readonly clock: Clock
  readonly logger: Logger
}

/** The webhooks of a daemon (docs/operations/webhooks.md). Nothing runs and no file exists until one is configured. */
export class Webhooks {
  readonly #options: WebhooksOptions
  readonly #logger: Logger
  readonly #startedAt: number
  #running: { readonly dispatcher: Dispatcher; close(): Promise<void> } | undefined
  #latest = Promise.resolve()
  #isStopped = false

  constructor(options: WebhooksOptions) {
    this.#options = options
    this.#startedAt = options.clock.now()
    this.#logger = options.logger.child('cluster')
  }

  /** Does not wait for the peer to be ready, because a peer without a leader never is. */
  start(peer: Peer): Promise<void> {
    const { live, config } = this.#options
    const configure = (next: ServiceConfig) => {
      this.#latest = this.#latest
        .then(() => this.#configure(peer, next))
        .catch((err: unknown) => this.#logger.error('cannot start webhooks: fix the cause, then reload', { err }))
      return this.#latest
    }
    live?.onChange((next) => configure(next).then(() => []))
    return configure(live?.config ?? config)
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#latest
    await this.#running?.dispatcher.stop()
  }

  /** Call this after the peer has stopped, so that its last changes are noted. */
  async close(): Promise<void> {
    await this.stop()
    await this.#running?.close()
  }

  answer(question: string): string {
    return this.#running?.dispatcher.answer(question) ?? ''
  }

  counts(): readonly WebhookCounts[] {
    return this.#running?.dispatcher.counts() ?? []
  }

  async #configure(peer: Peer, { cluster: settings }: ServiceConfig): Promise<void> {
    if (this.#isStopped) return
    if (settings.webhooks.length > 0) this.#running ??= await this.#open(peer)
    const running = this.#running
    await running?.dispatcher.configure(settings)
    if (settings.webhooks.length > 0) return
    this.#running = undefined
    await running?.dispatcher.stop()
    await running?.close()
  }

  async #open(peer: Peer) {
    const { configFolder, config, network, facts, clock } = this.#options
    const { cluster, session } = peer
    const { self, client, connections } = network
    const logger = this.#logger
    const isTrusted = (member: PeerId) => member === self || session.peers.isTrusted(member)
    const pingedPeers = () => new Set(cluster.metrics('ping').map((ping) => ping.peer))
    const live = () => {
      const pinged = pingedPeers()
      const isUp = (member: PeerId) => member === self || pinged.has(member) || connections.isConnected(member)
      return session.peers.storagePeers().filter(isUp)
    }
    const pins = { pinset: session.pinset, cluster, remote: trackersOf(peer, network), live, isTrusted, clock, logger }
    // A crdt cluster has no list of members.
    const isMember = (member: PeerId) =>
      cluster.peerStatus().sync === undefined ? session.peers.storagePeers().includes(member) : isTrusted(member)
    const judged: ConditionsDeps = {
      ...{ self, peername: config.cluster.peername, cluster, facts, clock, startedAt: this.#startedAt },
      memberCount: () => session.peers.storagePeers().length,
      isSilent: (member) => isMember(member) && !pingedPeers().has(member),
    }
    const store = await openStore(join(configFolder, 'webhooks'), logger)
    const dispatcher = await Dispatcher.open({
      ...{ self, store, post, clock, logger, random: systemRandom },
      senders() {
        const { leader } = session.status()
        const rank = (member: PeerId) => Number(member !== leader)
        return [...new Set([self, ...live().filter(isTrusted)])].sort().sort((a, b) => rank(a) - rank(b))
      },
      call: (member, text, options) => client.call(member, 'Cluster.Webhooks', text, options),
      isReady: () => session.status().ready,
      observe: (watches, options) => observePins(pins, watches, options),
      conditions: () => conditionsOf(judged),
    }).catch(async (err: unknown) => {
      await store.close()
      throw err
    })
    const unsubscribes = [
      session.pinset.onChange((changes) => dispatcher.onChanges(changes)),
      session.accountLog?.onRows((writes) => dispatcher.onRows(writes)),
    ]
    const close = () => {
      for (const unsubscribe of unsubscribes) unsubscribe?.()
      return store.close()
    }
    return { dispatcher, close }
  }
}

/** Asks the tracker of any member, including this peer's. */
function trackersOf({ local }: Peer, { self, client }: WebhooksOptions['network']): PinsDeps['remote'] {
  const remote = createRemotePeers(client)
  return {
    status: remote.status,
    progress: (member, questions, { signal = new AbortController().signal } = {}) =>
      member === self
        ? local.progress(questions, { from: self, signal })
        : remote.progress(member, questions, { signal }),
  }
}
