import { formatGoDuration, positiveDuration } from '@cluster/interface'
import { about, orDefault, positiveInt } from '@cluster/interface/settings'
import * as z from 'zod'
import { defaultTrackerConfig as defaults, type TrackerConfig } from './config.ts'

/** The section `pin_tracker.stateless` of service.json. */
export const trackerSection = about(
  z.strictObject({
    max_pin_queue_size: about(
      positiveInt.meta({ hidden: true }).prefault(defaults.maxPinQueueSize),
      'Maximum length of the pin queue, and of the unpin queue. Each account has a pin queue of its own. If a queue is full, a single pin or unpin fails and is retried later. Bulk changes have queues of their own, and the rest of them waits in the pinset.',
      'A larger value lets the queues use more memory.',
    ),
    concurrent_pins: about(
      orDefault(defaults.concurrentPins)
        .refine((n) => n > 0, { error: 'must be larger than 0' })
        .prefault(defaults.concurrentPins),
      'Maximum number of pins that run concurrently, not counting stalled ones. The limit applies separately to three kinds of content: stored locally, held by another cluster peer, and to be searched for in the IPFS network.',
      'A larger value speeds up small pins, but puts more load on IPFS. With a smaller value, slow pins block the others. 0 selects the default.',
    ),
    priority_pin_max_age: about(
      positiveDuration.prefault(formatGoDuration(defaults.priorityPinMaxAgeMs)),
      'Pins younger than this have priority in the queue.',
      'With a higher value, new pins wait behind more old ones. With a lower value, old pins wait while new ones keep arriving.',
    ),
    priority_pin_max_retries: about(
      positiveInt.prefault(defaults.priorityPinMaxRetries),
      'Pins that have failed more often than this lose their priority in the queue.',
      'With a larger value, pins whose content cannot be found delay the other pins for longer.',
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
