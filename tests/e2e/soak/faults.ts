import { setTimeout as sleep } from 'node:timers/promises'
import type { SeededRandom } from '@cluster/testkit'
import { send } from './requests.ts'
import type { Site } from './site.ts'

const PAUSE_MAX_MS = 12_000
const DOWNTIME_MAX_MS = 4_000
const FROZEN_MAX_MS = 8_000
/** Timeout for a peer's startup, generous enough for a busy machine. */
const START_MS = 90_000

export interface FaultOptions {
  readonly sites: readonly Site[]
  readonly random: SeededRandom
  /** Multiplier for the pauses between faults. */
  readonly slower: number
  /** Stops the fault injection. */
  readonly signal: AbortSignal
}

/** Repeatedly restarts a random peer, sometimes after a crash. */
export async function restartPeers({ sites, random, slower, signal }: FaultOptions): Promise<void> {
  while (await pause(random, slower, signal)) {
    const { peer } = random.pick(sites)
    await (random.chance(0.6) ? peer.kill() : peer.stop())
    await sleep(random.int(0, DOWNTIME_MAX_MS))
    peer.start()
    await peer.ready(START_MS)
  }
}

/** Repeatedly freezes a peer for a few seconds, as happens on an overloaded or migrating machine. */
export async function freezePeers({ sites, random, slower, signal }: FaultOptions): Promise<void> {
  while (await pause(random, slower, signal)) {
    const { peer } = random.pick(sites)
    peer.signal('SIGSTOP')
    await sleep(random.int(0, FROZEN_MAX_MS))
    peer.signal('SIGCONT')
  }
}

/** Repeatedly restarts a random Kubo daemon, sometimes after a crash. */
export async function restartKubos({ sites, random, slower, signal }: FaultOptions): Promise<void> {
  while (await pause(random, slower, signal)) {
    const { kubo } = random.pick(sites)
    await kubo?.kill(random.chance(0.6) ? 'SIGKILL' : 'SIGTERM')
    await sleep(random.int(0, DOWNTIME_MAX_MS))
    await kubo?.restart()
  }
}

/**
 * Repeatedly runs garbage collection on one peer or on all peers. Garbage collection and add requests have to wait for
 * each other. A collection that is in progress when the test ends is cancelled.
 */
export async function collectGarbage({ sites, random, slower, signal }: FaultOptions): Promise<void> {
  while (await pause(random, slower, signal)) {
    await send('POST', `${random.pick(sites).peer.restUrl}/ipfs/gc?local=${random.chance(0.7)}`, signal)
  }
}

/** Kills and restarts all peers at once, as in a power loss. */
export async function restartAll(sites: readonly Site[]): Promise<void> {
  await Promise.all(sites.map(({ peer }) => peer.kill()))
  for (const { peer } of sites) peer.start()
  await Promise.all(sites.map(({ peer }) => peer.ready(START_MS)))
}

/** Waits for a random time. Returns false if the run has ended. */
async function pause(random: SeededRandom, slower: number, signal: AbortSignal): Promise<boolean> {
  await sleep(slower * random.int(PAUSE_MAX_MS / 6, PAUSE_MAX_MS), undefined, { signal }).catch(() => undefined)
  return !signal.aborted
}
