/** The part of the testkit that needs a running Vitest test. Programs also load the main entry, so it is not there. */
export { clockOffBy, now, pass, randomOfNextPeer, run, testClock, until } from './test-clock.ts'
