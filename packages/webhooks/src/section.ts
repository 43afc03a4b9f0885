import { goDuration } from '@cluster/interface'
import { about } from '@cluster/interface/settings'
import * as z from 'zod'
import { EVENT_TYPES } from './events.ts'

const ENDPOINTS_MAX = 16

const endpoint = z.strictObject({
  url: z
    .string()
    .refine((url) => /^https?:$/.test(URL.parse(url)?.protocol ?? ''), {
      error: 'must be a URL that starts with http:// or https://',
    })
    .refine((url) => !/^[^/]*\/\/[^/@]*%(?![0-9a-f]{2})[^/@]*@/i.test(url), {
      error: 'has a % in its user or password: write it as %25',
    }),
  secret: z.string().regex(/^whsec_[A-Za-z0-9+/]{32,86}={0,2}$/, {
    error: 'must be whsec_ and 24 to 64 bytes in base64. Create one with: echo whsec_$(openssl rand -base64 32)',
  }),
  events: z.array(z.enum(EVENT_TYPES)).min(1, { error: 'is empty: omit it to get all events' }).optional(),
})
export type Endpoint = z.output<typeof endpoint>

/** The settings of webhooks. In service.json, they are keys of the `cluster` section. */
export const webhookKeys = z.object({
  webhooks: about(
    z
      .array(endpoint)
      .max(ENDPOINTS_MAX, { error: `has more than ${ENDPOINTS_MAX} endpoints` })
      .refine((all) => new Set(all.map(({ url }) => url)).size === all.length, {
        error: 'has the same URL twice: list all of its events in one entry',
      })
      // The whole list is secret, because many services put their token in the path of the URL.
      .meta({ hidden: true, secret: true })
      .prefault([]),
    'The endpoints that are notified of alerts and of finished pins. Each has a `url`, a `secret` (`whsec_…`) and optionally a list of `events`. Set the same list on every peer, since each sends its own alerts.',
  ),
  webhook_alert_delay: about(
    goDuration.meta({ hidden: true }).prefault('1m'),
    'How long a failure must last before webhooks report it, and how long it must be over before they report that. A larger value hides restarts and flapping.',
  ),
})
export type WebhookSettings = z.output<typeof webhookKeys>
