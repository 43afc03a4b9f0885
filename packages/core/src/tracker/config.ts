import type { QueueConfig } from './queue.ts'

export interface TrackerConfig extends QueueConfig {
  /** Maximum pins making progress concurrently, per kind of slot. */
  concurrentPins: number
}

export const defaultTrackerConfig: TrackerConfig = {
  maxPinQueueSize: 1_000_000,
  concurrentPins: 10,
  priorityPinMaxAgeMs: 24 * 3_600_000,
  priorityPinMaxRetries: 5,
}
