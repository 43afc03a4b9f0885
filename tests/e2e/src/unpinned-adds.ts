import type { Kubo } from '@cluster/testkit'
import { expect } from 'vitest'
import { within } from './checks.ts'
import type { Peer } from './peer.ts'
import type { PeerWithKubo } from './peer-with-kubo.ts'
import { allocations } from './pins.ts'

/** Enough files that Kubo can be stopped before it has pinned them all. */
export const FILES = 1_000

/** Adds many small files in one request, each with its own pin. Returns their CIDs once all are acknowledged. */
async function addMany(peer: Peer, count: number, query = ''): Promise<string[]> {
  const form = new FormData()
  for (let i = 0; i < count; i++) form.append('file', new Blob([`the only copy of ${i}`]), `${i}.txt`)
  const response = await fetch(`${peer.restUrl}/add?stream-channels=false&raw-leaves=true&cid-version=1${query}`, {
    method: 'POST',
    body: form,
  })
  const body = await response.text()
  expect(response.status, body).toBe(200)
  return JSON.parse(body).map(({ cid }: { cid: string }) => cid)
}

/** Returns the CIDs whose blocks this Kubo does not have. */
export async function goneFrom(kubo: Kubo, cids: readonly string[]): Promise<string[]> {
  const here = new Set((await kubo.ipfs('refs', 'local')).split('\n'))
  return cids.filter((cid) => !here.has(cid))
}

/** Retries garbage collection until it succeeds, like a boot script that frees disk space. */
export const collect = (peer: Peer) =>
  within(60_000, [peer], async () => {
    const { code, stdout, stderr } = await peer.ctl('ipfs', 'gc', '--local')
    expect(`${code} ${stdout}${stderr}`).toMatch(/^0 /)
    expect(stdout).not.toContain('ERROR')
  })

/**
 * Adds files and kills Kubo as soon as it has stored their blocks. The cluster acknowledges the files, but Kubo has not
 * pinned them yet.
 */
export async function addWithoutPins(
  { kubo, peer }: Pick<PeerWithKubo, 'kubo' | 'peer'>,
  query = '',
): Promise<string[]> {
  const adding = addMany(peer, FILES, query)
  // Wait for the first pin in the pinset: an add stores all of its blocks before it writes any pin.
  await within(30_000, [peer], async () => expect((await allocations(peer)).size).toBeGreaterThan(0))
  await kubo.kill()
  return adding
}
