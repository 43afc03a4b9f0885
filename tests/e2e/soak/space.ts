import { setTimeout as sleep } from 'node:timers/promises'
import { type Blocks, isLeaseNode, rawCid, storedBlocks, untilLeasesEnd, walk } from '../src/stored-blocks.ts'
import type { Fault, Soak } from './model.ts'
import { isHere, isPart, type PinLine, pinsetOf } from './pinset.ts'
import { forceCollection } from './requests.ts'
import type { Site } from './site.ts'

/** A forced collection spares a lease until it has been idle for a minute, and a surplus replica goes about as late. */
const FREE_MS = 180_000
const POLL_MS = 10_000
/** The root of Kubo's MFS. */
const EMPTY_DIRECTORY = 'QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn'

/** Forces collections until each disk has only the blocks of its pins. Returns what is left if that takes too long. */
export async function leftovers({ sites, log }: Soak): Promise<readonly Fault[]> {
  for (const end = performance.now() + FREE_MS; ; await sleep(POLL_MS)) {
    // Only a collection that began after the deadline counts, however long each takes.
    const isLast = performance.now() > end
    const pinset = await pinsetOf(sites)
    const faults = (await Promise.all(sites.map((site) => leftoversOn(site, pinset)))).flat()
    if (faults.length === 0) break
    if (isLast) return faults
    log(`waiting: ${faults[0]?.cid} ${faults[0]?.why}`)
  }
  // An inlined lease node takes no block.
  for (const { kubo } of sites) if (kubo !== undefined) await untilLeasesEnd(kubo)
  return []
}

async function leftoversOn(site: Site, pinset: readonly PinLine[]): Promise<readonly Fault[]> {
  await forceCollection(site)
  const blocks = await storedBlocks(site)
  const pins = pinset.filter((pin) => isHere(pin, site))
  const roots: (readonly [cid: string, depth: number])[] = [
    [EMPTY_DIRECTORY, 0],
    // Kubo has no pins of limited depth.
    ...pins.map(({ cid, max_depth }) => [cid, site.kubo && max_depth > 0 ? -1 : max_depth] as const),
    ...[...(await site.userPins())].map(([cid, type]) => [cid, type === 'direct' ? 0 : -1] as const),
  ]
  const needed = new Set(roots.flatMap(([cid, depth]) => [...walk(blocks, cid, depth)]))
  const left = [...blocks].filter(([cid]) => !needed.has(cid))
  const leases = left.filter(([, data]) => isLeaseNode(data))
  const [cid] = leases[0] ?? left[0] ?? []
  const why = `is one of ${left.length} blocks on ${site.name} that no pin needs, including ${leases.length} lease nodes`
  return [...(cid === undefined ? [] : [{ cid, why }]), ...rootlessParts(blocks, pinset, pins)]
}

function rootlessParts(blocks: Blocks, pinset: readonly PinLine[], pins: readonly PinLine[]): readonly Fault[] {
  const dags = pinset.flatMap(({ type, reference }) => (type === 'meta-pin' && reference ? reference : []))
  const rooted = new Set(dags.flatMap((cid) => [...walk(blocks, cid, 1)]))
  return pins
    .filter((pin) => isPart(pin) && !rooted.has(rawCid(pin.cid)))
    .map(({ cid, name }) => ({ cid, why: `(${name}) stays pinned without a root` }))
}
