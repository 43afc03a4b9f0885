import type { WebhookCounts } from '@cluster/webhooks'
import { Counter, type Registry } from 'prom-client'
import { gaugesIn } from './gauges.ts'

/** Registers the metrics of each webhook endpoint. */
export function registerWebhookMetrics(registry: Registry, counts: () => readonly WebhookCounts[]): void {
  gaugesIn(registry)(
    'webhook_queue_length',
    'Events and unfinished pins that are queued for a webhook endpoint',
    () => counts().map(({ endpoint, queued }) => [queued, { endpoint }]),
    ['endpoint'],
  )
  gaugesIn(registry)(
    'webhook_disabled',
    'Whether a webhook endpoint is disabled because it responded with status 410',
    () => counts().map(({ endpoint, isDisabled }) => [isDisabled ? 1 : 0, { endpoint }]),
    ['endpoint'],
  )
  const counter = (name: string, help: string, key: 'delivered' | 'failed' | 'dropped') =>
    new Counter({
      name: `ipfscluster_webhook_${name}_total`,
      help,
      labelNames: ['endpoint'],
      registers: [registry],
      collect() {
        this.reset()
        for (const each of counts()) this.inc({ endpoint: each.endpoint }, each[key])
      },
    })
  counter('deliveries', 'Events that this peer has delivered to a webhook endpoint', 'delivered')
  counter('failures', 'Failed attempts to deliver an event', 'failed')
  counter('dropped', 'Events dropped because the queue was full or they were too old', 'dropped')
}
