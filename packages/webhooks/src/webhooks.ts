import { join } from 'node:path'
import type { Peer } from '@cluster/core'
import type { PeerHealthFacts } from '@cluster/interface'
import { depsOf } from './deps.ts'
import { Dispatcher, type DispatcherDeps, type WebhookCounts } from './dispatcher.ts'
import type { WebhookSettings } from './section.ts'
import { noStore, openStore } from './store.ts'

export interface WebhooksOptions {
  /** Parsed by `webhookKeys`. Default: no endpoints. */
  readonly settings?: WebhookSettings
  /** The directory for the queues. Default: `webhooks` in the peer's `folder`. With neither, they are only in memory. */
  readonly folder?: string
}

export interface Webhooks {
  /**
   * Replaces the settings, and enables the endpoints that status 410 has disabled. An endpoint that is no longer listed
   * loses its queues. Throws DISK_FAILED.
   */
  configure(settings: WebhookSettings): Promise<void>
  counts(): readonly WebhookCounts[]
}

/**
 * Starts the webhooks of a peer (docs/operations/webhooks.md), which stop with it. The peer need not be ready, because
 * one without a leader never is. Throws DISK_FAILED, and BAD_REQUEST if the peer already has webhooks.
 */
export async function startWebhooks(peer: Peer, options: WebhooksOptions = {}): Promise<Webhooks> {
  const { context } = peer
  const { settings, folder = context.folder && join(context.folder, 'webhooks') } = options
  const webhooks = new PeerWebhooks(peer.session, depsOf(peer, context), folder)
  const detach = context.webhooks.attach(webhooks)
  try {
    if (settings !== undefined) await webhooks.configure(settings)
  } catch (err) {
    await webhooks.close().finally(detach)
    throw err
  }
  return webhooks
}

/** Runs a dispatcher while there are endpoints. Until then, nothing runs and no file exists. */
class PeerWebhooks implements Webhooks {
  readonly #session: Peer['session']
  readonly #deps: Omit<DispatcherDeps, 'store'>
  readonly #folder: string | undefined
  #running: { readonly dispatcher: Dispatcher; close(): Promise<void> } | undefined
  #latest = Promise.resolve()
  #isStopped = false

  constructor(session: Peer['session'], deps: Omit<DispatcherDeps, 'store'>, folder: string | undefined) {
    this.#session = session
    this.#deps = deps
    this.#folder = folder
  }

  configure(settings: WebhookSettings): Promise<void> {
    const configured = this.#latest.then(() => this.#configure(settings))
    // Only the caller gets the error: later calls just wait for their turn.
    this.#latest = configured.catch(() => undefined)
    return configured
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#latest
    await this.#running?.dispatcher.stop()
  }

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

  async healthFacts(): Promise<Partial<PeerHealthFacts>> {
    const disabledWebhooks = this.counts().flatMap(({ endpoint, isDisabled }) => (isDisabled ? endpoint : []))
    return { disabledWebhooks }
  }

  async #configure(settings: WebhookSettings): Promise<void> {
    if (this.#isStopped) return
    if (settings.webhooks.length > 0) this.#running ??= await this.#open()
    const running = this.#running
    await running?.dispatcher.configure(settings)
    if (settings.webhooks.length > 0) return
    this.#running = undefined
    await running?.dispatcher.stop()
    await running?.close()
  }

  async #open() {
    const store = this.#folder === undefined ? noStore : await openStore(this.#folder, this.#deps.logger)
    const dispatcher = await Dispatcher.open({ ...this.#deps, store }).catch(async (err: unknown) => {
      await store.close()
      throw err
    })
    const unsubscribes = [
      this.#session.pinset.onChange((changes) => dispatcher.onChanges(changes)),
      this.#session.accountLog?.onRows((writes) => dispatcher.onRows(writes)),
    ]
    const close = () => {
      for (const unsubscribe of unsubscribes) unsubscribe?.()
      return store.close()
    }
    return { dispatcher, close }
  }
}
