import type { ControlledTracker } from '@cluster/replica'
import type { ReadGate } from './read-gate.ts'

/**
 * Wraps the tracker for requests from users and other peers. A pin's status is derived from the pinset. So, like a read
 * of the pinset, a status request waits at the `ReadGate` until this peer has caught up.
 */
export const trackerBehind = (gate: ReadGate, tracker: ControlledTracker): ControlledTracker => ({
  async status(cid, options) {
    await gate.pass(options)
    return tracker.status(cid, options)
  },
  async *statusAll(filter, options) {
    await gate.pass(options)
    yield* tracker.statusAll(filter, options)
  },
  async recover(cid, options) {
    await gate.pass(options)
    return tracker.recover(cid, options)
  },
  async *recoverAll(options) {
    await gate.pass(options)
    yield* tracker.recoverAll(options)
  },
  repair: (cid) => tracker.repair(cid),
  holding: (cid, options) => tracker.holding(cid, options),
  released: tracker.released,
  pinQueueSize: () => tracker.pinQueueSize(),
  get pinsCompleted() {
    return tracker.pinsCompleted
  },
  work: () => tracker.work(),
  explain: (cid) => tracker.explain(cid),
  isRepairing: (cid) => tracker.isRepairing(cid),
  awaitRunning: (kind, options) => tracker.awaitRunning(kind, options),
  awaitUnpins: (options) => tracker.awaitUnpins(options),
  pause: (options) => tracker.pause(options),
  pinLocalContent: (options) => tracker.pinLocalContent(options),
})
