import type { QueueConfig } from './queue.ts'

export interface TrackerConfig extends QueueConfig {
  /**
   * Maximum pins making progress concurrently. The limit applies separately to content that is stored locally, content
   * that another member holds, and content that IPFS has to search for.
   */
  concurrentPins: number
}

export const defaultTrackerConfig: TrackerConfig = {
  maxPinQueueSize: 1_000_000,
  concurrentPins: 10,
  priorityPinMaxAgeMs: 24 * 3_600_000,
  priorityPinMaxRetries: 5,
}
