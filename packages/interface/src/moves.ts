/** How much is left to copy. Pins of unknown size count with the average size of the others. */
export interface MoveProgress {
  /** A pin counts in full until its new replica is complete. */
  bytesLeft: number
  /** The recent rate. Missing until a pin has been copied. */
  bytesPerSecond?: number
  /** Missing while moves are paused, and while neither a rate nor a limit is known. */
  secondsLeft?: number
  /** No further copies start until `movesResume`. */
  isPaused: boolean
}

export interface MoveCount {
  pins: number
  bytes: number
}

/** The background copying of the cluster: repairs, drains, removals and rebalancing. */
export interface Moves extends MoveProgress {
  /** The pins that one peer has, and that another allocated peer is fetching. This includes new pins. */
  copying: MoveCount
  /** The pins that are to get another peer, but have not been reallocated yet. */
  waiting: MoveCount
  /** The limit in bytes per second. Missing if there is none. */
  limit?: number
}
