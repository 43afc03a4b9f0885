export interface TrackerConfig {
  /** Maximum entries per queue and account. */
  maxPinQueueSize: number
  /** The age after which a queued pin loses its priority. */
  priorityPinMaxAgeMs: number
  priorityPinMaxRetries: number
  /**
   * Maximum number of concurrent pins, not counting stalled ones. The limit applies separately to three kinds of
   * content: stored locally, held by another member, and to be searched for in the IPFS network.
   */
  concurrentPins: number
  /** Set if no Go peer can have run here, so that all unnamed IPFS pins are the user's, even at the first start. */
  keepsUnnamedPins?: boolean
  /**
   * When a Go peer last ran with this IPFS node, in Unix milliseconds. Pins up to that time were in Go's pinset. If it is
   * unknown, that is assumed of the pins that this peer finds at its first start.
   */
  goStoppedAt?: number | undefined
}

export const defaultTrackerConfig: TrackerConfig = {
  maxPinQueueSize: 1_000_000,
  concurrentPins: 10,
  priorityPinMaxAgeMs: 24 * 3_600_000,
  priorityPinMaxRetries: 5,
}
