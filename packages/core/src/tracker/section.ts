import { formatGoDuration, positiveDuration } from '@cluster/interface'
import { about, orDefault, positiveInt } from '@cluster/interface/settings'
import * as z from 'zod'
import { defaultTrackerConfig as defaults, type TrackerConfig } from './config.ts'

/** The section `pin_tracker.stateless` of service.json. */
export const trackerSection = about(
  z.strictObject({
    max_pin_queue_size: about(
      positiveInt.meta({ hidden: true }).prefault(defaults.maxPinQueueSize),
      'Maximum length of the pin queue, and of the unpin queue. Operations beyond it fail and are retried later.',
      'Larger: a long queue uses more memory.',
    ),
    concurrent_pins: about(
      orDefault(defaults.concurrentPins)
        .refine((n) => n > 0, { error: 'must be larger than 0' })
        .prefault(defaults.concurrentPins),
      'Maximum concurrent pins, not counting stalled ones. The limit applies separately to content that is local, that a member holds, and that must be searched for.',
      'Larger: higher throughput for small pins, with more load on IPFS. Smaller: slow pins block the others. 0: the default.',
    ),
    priority_pin_max_age: about(
      positiveDuration.prefault(formatGoDuration(defaults.priorityPinMaxAgeMs)),
      'Pins younger than this have priority in the queue.',
      'Longer: new pins compete with a backlog of old ones. Shorter: old pins wait while new ones keep arriving.',
    ),
    priority_pin_max_retries: about(
      positiveInt.prefault(defaults.priorityPinMaxRetries),
      'Pins that have failed more often than this lose their priority in the queue.',
      'Larger: pins whose content cannot be found delay the others for longer.',
    ),
  }),
  'The pin tracker, which pins and unpins content in IPFS to match the allocations of this peer.',
)

export const trackerConfigOf = (section: z.output<typeof trackerSection>): TrackerConfig => ({
  maxPinQueueSize: section.max_pin_queue_size,
  concurrentPins: section.concurrent_pins,
  priorityPinMaxAgeMs: section.priority_pin_max_age,
  priorityPinMaxRetries: section.priority_pin_max_retries,
})
