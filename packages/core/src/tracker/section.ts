import { formatGoDuration, positiveDuration } from '@cluster/interface'
import { about, orDefault, positiveInt } from '@cluster/interface/settings'
import * as z from 'zod'
import { defaultTrackerConfig as defaults, type TrackerConfig } from './config.ts'

/** The section `pin_tracker.stateless` of service.json. */
export const trackerSection = about(
  z.strictObject({
    max_pin_queue_size: about(
      positiveInt.meta({ hidden: true }).prefault(defaults.maxPinQueueSize),
      'How many pins, and how many unpins, may wait. Those beyond fail, and are tried again later.',
      'More: more memory, if so many come.',
    ),
    concurrent_pins: about(
      orDefault(defaults.concurrentPins)
        .refine((n) => n > 0, { error: 'must be larger than 0' })
        .prefault(defaults.concurrentPins),
      'How many pins make progress at the same time, counted apart for content that is local, that a member holds, and that must be searched for.',
      'More: many small pins are done sooner, with more load on IPFS. Fewer: slow ones hold up the others. 0: the default.',
    ),
    priority_pin_max_age: about(
      positiveDuration.prefault(formatGoDuration(defaults.priorityPinMaxAgeMs)),
      'Pins that are younger go before all others.',
      'Longer: a backlog of old pins is worked off together with new ones. Shorter: old pins wait while new ones come.',
    ),
    priority_pin_max_retries: about(
      positiveInt.prefault(defaults.priorityPinMaxRetries),
      'Pins that have failed more often go after all others.',
      'More: pins whose content cannot be found delay the others for longer.',
    ),
  }),
  'How this peer has its IPFS pin what the pinset wants of it.',
)

export const trackerConfigOf = (section: z.output<typeof trackerSection>): TrackerConfig => ({
  maxPinQueueSize: section.max_pin_queue_size,
  concurrentPins: section.concurrent_pins,
  priorityPinMaxAgeMs: section.priority_pin_max_age,
  priorityPinMaxRetries: section.priority_pin_max_retries,
})
