import type { PeerHealthFacts } from '@cluster/interface'
import { ClusterError } from '@cluster/interface'
import type { LocalPeer } from '@cluster/peer-kit/rpc'

export interface AttachedWebhooks {
  /** Answers another peer's call of `Cluster.Webhooks`. */
  answer(question: string): string
  healthFacts?(): Promise<Partial<PeerHealthFacts>>
  /** Stops sending. Called before the peer's components stop, which would otherwise look like a failure. */
  stop(): Promise<void>
  /** Also stops. Called after the peer's components have stopped, so that their last changes are noted. */
  close(): Promise<void>
}

/** Lets webhooks that start after their peer answer its calls, and stop with it. */
export class WebhooksSlot {
  #webhooks: AttachedWebhooks | undefined
  #isStopped = false

  /** Returns a function that frees the slot. */
  attach(webhooks: AttachedWebhooks): () => void {
    if (this.#webhooks !== undefined)
      throw new ClusterError('BAD_REQUEST', { why: 'this peer already has webhooks: use `configure` to change them' })
    this.#webhooks = webhooks
    // The peer may have failed right after its start. Its own error says why.
    if (this.#isStopped) void webhooks.stop()
    return () => {
      this.#webhooks = undefined
    }
  }

  servedBy(local: LocalPeer): LocalPeer {
    return {
      ...local,
      webhooks: async (question, call) => this.#webhooks?.answer(question) ?? local.webhooks(question, call),
    }
  }

  async healthFacts(): Promise<Partial<PeerHealthFacts> | undefined> {
    return this.#webhooks?.healthFacts?.()
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#webhooks?.stop()
  }

  async close(): Promise<void> {
    await this.#webhooks?.close()
  }
}
