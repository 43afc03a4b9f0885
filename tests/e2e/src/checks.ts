import { expect } from 'vitest'
import type { Peer } from './peer.ts'

/** "Verifying a good start": `peers ls` on every peer lists all peers, each seeing the same number of others. */
export async function expectGoodStart(peers: readonly Peer[]): Promise<void> {
  for (const peer of peers) {
    const listing = await peer.ctlOk('peers', 'ls')
    for (const { id } of peers) expect(listing, `peers ls on ${peer.name}`).toContain(`${id} |`)
    const seen = [...listing.matchAll(/Sees (\d+) other peers/g)].map((match) => Number(match[1]))
    expect(seen, `peers ls on ${peer.name}:\n${listing}`).toEqual(peers.map(() => peers.length - 1))
  }
}

/** The message of an error, with the line of the test that caused it in front: a report may keep only the first lines. */
function summaryOf(err: unknown): string {
  if (!(err instanceof Error)) return String(err)
  const frames = err.stack?.split('\n').filter((line) => /^\s+at /.test(line)) ?? []
  const site = frames.map((frame) => /[^/]+\.test\.ts:\d+/.exec(frame)?.[0]).find((found) => found !== undefined)
  return site === undefined ? err.message : `${site}: ${err.message}`
}

/** Polls until `check` holds; at the limit throws its last failure with the ends of the logs. */
export async function within<T>(
  timeoutMs: number,
  peers: readonly Pick<Peer, 'tail'>[],
  check: () => Promise<T>,
): Promise<T> {
  const end = performance.now() + timeoutMs
  for (;;) {
    try {
      return await check()
    } catch (err) {
      if (performance.now() >= end) {
        const tails = peers.map((peer) => peer.tail())
        throw new Error([`not within ${timeoutMs} ms: ${summaryOf(err)}`, ...tails].join('\n'), { cause: err })
      }
    }
    await new Promise((resolve) => setTimeout(resolve, 50))
  }
}
