import { formatGoDuration, positiveDuration } from '@cluster/interface'
import { about } from '@cluster/interface/settings'
import * as z from 'zod'

export const DEFAULT_CHECK_INTERVAL_MS = 15_000

/** The section `monitor.pubsubmon` of service.json. */
export const monitorSection = about(
  z.strictObject({
    check_interval: about(
      positiveDuration,
      'How often metrics are looked for that a peer has not published anew in time. `ipfs-cluster-ctl health alerts` lists them.',
      'Longer: alerts come later. When the pins of a failed peer are given to others does not depend on it.',
    ),
  }),
  'Watches the metrics of the other peers.',
)

export const monitorInit = {
  check_interval: formatGoDuration(DEFAULT_CHECK_INTERVAL_MS),
} satisfies z.input<typeof monitorSection>
