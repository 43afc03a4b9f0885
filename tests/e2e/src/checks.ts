import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from 'vitest'
import type { Peer } from './peer.ts'

/**
 * Runs the manual's check "Verifying a good start": on every peer, `peers ls` lists all peers, and each listed peer
 * sees all the others.
 */
export async function expectGoodStart(peers: readonly Peer[]): Promise<void> {
  for (const peer of peers) {
    const listing = await peer.ctlOk('peers', 'ls')
    for (const { id } of peers) expect(listing, `peers ls on ${peer.name}`).toContain(`${id} |`)
    const seen = [...listing.matchAll(/Sees (\d+) other peers/g)].map((match) => Number(match[1]))
    expect(seen, `peers ls on ${peer.name}:\n${listing}`).toEqual(peers.map(() => peers.length - 1))
  }
}

/** Returns the ID of the cluster that a running peer belongs to. */
export async function clusterOf(peer: Peer): Promise<string> {
  return JSON.parse(await (await fetch(`${peer.restUrl}/health/ready`)).text()).cluster
}

/** Returns the leader, according to the first running peer. */
export async function leaderOf(peers: readonly Peer[]): Promise<Peer> {
  const asked = peers.find(({ running }) => running)
  const { leader } = JSON.parse(await (await fetch(`${asked?.restUrl}/health/ready`)).text())
  const found = peers.find(({ id }) => id === leader)
  if (found === undefined) throw new Error(`${leader} is the leader, but not one of this test's peers`)
  return found
}

/**
 * Prefixes an error's message with the location in the test where the error was thrown. The stack trace is not enough,
 * because a test report may keep only the first lines of an error.
 */
function summaryOf(err: unknown): string {
  if (!(err instanceof Error)) return String(err)
  const frames = err.stack?.split('\n').filter((line) => /^\s+at /.test(line)) ?? []
  const site = frames.map((frame) => /[^/]+\.test\.ts:\d+/.exec(frame)?.[0]).find((found) => found !== undefined)
  return site === undefined ? err.message : `${site}: ${err.message}`
}

/** Polls until `check` passes. On timeout, throws its last failure along with the tails of the peers' logs. */
export async function within<T>(
  timeoutMs: number,
  peers: readonly Pick<Peer, 'tail'>[],
  check: () => Promise<T>,
): Promise<T> {
  const start = performance.now()
  const end = start + timeoutMs
  for (;;) {
    try {
      return await check()
    } catch (err) {
      if (performance.now() >= end) {
        const tails = peers.map((peer) => peer.tail())
        throw new Error([`timed out after ${timeoutMs} ms: ${summaryOf(err)}`, ...tails].join('\n'), { cause: err })
      }
    }
    // Back off, because many checks start a process, which takes the CPU from the peers that they wait for.
    await sleep(Math.min(1_000, 50 + (performance.now() - start) / 4))
  }
}
