import { setTimeout as sleep } from 'node:timers/promises'
import type { SeededRandom } from '@cluster/testkit'
import type { Soak } from './model.ts'
import { send } from './requests.ts'
import type { Site } from './site.ts'

const PAUSE_MAX_MS = 12_000
const GC_PAUSE_MAX_MS = 3_000
const DOWNTIME_MAX_MS = 4_000
const FROZEN_MAX_MS = 8_000
/** Timeout for a peer's startup, generous enough for a busy machine and for a mutant, which runs from the sources. */
export const START_MS = 180_000

export interface FaultOptions {
  readonly soak: Soak
  readonly sites: readonly Site[]
  readonly random: SeededRandom
  /** Stops the fault injection. */
  readonly signal: AbortSignal
}

/** Repeatedly restarts a random peer, sometimes after a crash. */
export async function restartPeers({ soak, sites, random, signal }: FaultOptions): Promise<void> {
  while (await pause(random, signal)) {
    const { peer } = random.pick(sites)
    assertRunning(sites)
    await (random.chance(0.6) ? peer.kill() : peer.stop())
    await sleep(random.int(0, DOWNTIME_MAX_MS))
    peer.start()
    await peer.ready(START_MS)
    soak.count('restart')
  }
}

/** Repeatedly freezes a peer for a few seconds, as happens on an overloaded or migrating machine. */
export async function freezePeers({ soak, sites, random, signal }: FaultOptions): Promise<void> {
  while (await pause(random, signal)) {
    const { peer } = random.pick(sites)
    peer.signal('SIGSTOP')
    await sleep(random.int(0, FROZEN_MAX_MS))
    peer.signal('SIGCONT')
    soak.count('freeze')
  }
}

/** Repeatedly restarts a random Kubo daemon, sometimes after a crash. */
export async function restartKubos({ soak, sites, random, signal }: FaultOptions): Promise<void> {
  while (await pause(random, signal)) {
    const { kubo } = random.pick(sites)
    await kubo?.kill(random.chance(0.6) ? 'SIGKILL' : 'SIGTERM')
    await sleep(random.int(0, DOWNTIME_MAX_MS))
    await kubo?.restart()
    soak.count("Kubo's restart")
  }
}

/** Repeatedly collects garbage on one peer or on all. A collection that is running when the round ends is cancelled. */
export async function collectGarbage({ soak, sites, random, signal }: FaultOptions): Promise<void> {
  while (await pause(random, signal, GC_PAUSE_MAX_MS)) {
    const isForced = random.chance(0.3)
    const [{ peer }, isLocal] = [random.pick(sites), random.chance(0.9)]
    const url = `${peer.restUrl}/ipfs/gc?local=${isLocal}&force=${isForced}`
    const what = `${isForced ? 'forced gc' : 'gc'} on ${isLocal ? peer.name : 'all'}`
    const started = performance.now()
    const { answer, body } = await send('POST', url, signal)
    const seconds = Math.round((performance.now() - started) / 1000)
    const error = answer === 'done' ? /"error":"([^"]+)/.exec(body)?.[1] : body
    soak.count(what, error === undefined)
    // Faults can explain a failed or slow collection, so it is left to the reader.
    if (error !== undefined || seconds > 10) soak.log(`${what} took ${seconds} s: ${error?.slice(0, 300) ?? 'done'}`)
  }
}

/** Repeatedly runs Kubo's own garbage collection, which does not consult the peer. */
export async function collectInKubo({ soak, sites, random, signal }: FaultOptions): Promise<void> {
  while (await pause(random, signal, GC_PAUSE_MAX_MS)) {
    const { answer } = await send('POST', `${random.pick(sites).kubo?.url}/repo/gc`, signal)
    soak.count("Kubo's gc", answer === 'done')
  }
}

/** Kills and restarts all peers at once, as in a power loss. */
export async function restartAll(sites: readonly Site[]): Promise<void> {
  assertRunning(sites)
  await Promise.all(sites.map(({ peer }) => peer.kill()))
  for (const { peer } of sites) peer.start()
  await Promise.all(sites.map(({ peer }) => peer.ready(START_MS)))
}

/** A restart would hide that a peer has crashed. */
export function assertRunning(sites: readonly Site[]): void {
  for (const { peer } of sites) if (!peer.running) throw new Error(`${peer.name} has exited by itself\n${peer.tail()}`)
}

/** Waits for a random time. Returns false if the run has ended. */
async function pause(random: SeededRandom, signal: AbortSignal, maxMs = PAUSE_MAX_MS): Promise<boolean> {
  await sleep(random.int(maxMs / 6, maxMs), undefined, { signal }).catch(() => undefined)
  return !signal.aborted
}
