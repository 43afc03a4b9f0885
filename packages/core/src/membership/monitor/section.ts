import { formatGoDuration, positiveDuration } from '@cluster/interface'
import { about } from '@cluster/interface/settings'
import * as z from 'zod'

export const DEFAULT_CHECK_INTERVAL_MS = 15_000

/** The section `monitor.pubsubmon` of service.json. */
export const monitorSection = about(
  z.strictObject({
    check_interval: about(
      positiveDuration,
      'How often to check for expired peer metrics. `ipfs-cluster-ctl health alerts` lists the resulting alerts.',
      'With a longer interval, alerts are raised later. This does not affect when the pins of a failed peer are reallocated.',
    ),
  }),
  'Monitors the metrics of the other peers.',
)

export const monitorInit = {
  check_interval: formatGoDuration(DEFAULT_CHECK_INTERVAL_MS),
} satisfies z.input<typeof monitorSection>
