import type { QueueConfig } from './queue.ts'

export interface TrackerConfig extends QueueConfig {
  /** Pins that make progress at the same time, in each kind of slot. */
  concurrentPins: number
}

export const defaultTrackerConfig: TrackerConfig = {
  maxPinQueueSize: 1_000_000,
  concurrentPins: 10,
  priorityPinMaxAgeMs: 24 * 3_600_000,
  priorityPinMaxRetries: 5,
}
