import { setTimeout as sleep } from 'node:timers/promises'
import { errorText } from '@cluster/interface'
import { type Blocks, damageOf, storedBlocks } from '../src/stored-blocks.ts'
import { readBack } from '../src/uploads.ts'
import { assertRunning } from './faults.ts'
import { GONE, type Item, isOnly } from './items.ts'
import type { Fault, Soak } from './model.ts'
import { expiryOf, isHere, type PinLine, pinsetOf, unsettled } from './pinset.ts'
import { forceCollection, send } from './requests.ts'
import type { Site } from './site.ts'
import { leftovers } from './space.ts'
import { discard } from './versions.ts'

/** Time allowed for the cluster to converge. Failed pins are retried after 10, 30 and 60 s. */
const SETTLE_MS = 180_000
const POLL_MS = 1_000
/** If a pin expires within this time, the check waits until the pin is gone. */
const SOON_MS = 5_000

type Disks = ReadonlyMap<Site, Blocks>

interface Settled {
  readonly pinset: readonly PinLine[]
  /**
   * The CIDs of pins whose content is missing from IPFS. This is not a violation, because their content may no longer
   * exist anywhere.
   */
  readonly unavailable: Set<string>
  readonly faults: readonly Fault[]
}

/**
 * Verifies the pinset and the content in IPFS against the model, while the cluster is idle. Afterwards the model knows
 * the exact state of every item.
 */
export async function check(soak: Soak): Promise<readonly Fault[]> {
  // The pins are verified twice, since a lease that is still open at first may hide that nothing else protects them.
  for (const step of [verify, leftovers, verify, unreadable]) {
    assertRunning(soak.sites)
    const faults = await step(soak)
    if (faults.length > 0) return faults
  }
  soak.log(`${soak.items.filter(({ isSolid }) => isSolid).length} pins read back, and all other space is free`)
  return []
}

async function verify(soak: Soak): Promise<readonly Fault[]> {
  const { pinset, unavailable, faults } = await settle(soak)
  if (faults.length > 0) return faults
  // Only a forced collection is sure to run, and to remove from the packs what an embedded node no longer has.
  await Promise.all(soak.sites.map(forceCollection))
  const disks = new Map(await Promise.all(soak.sites.map(async (site) => [site, await storedBlocks(site)] as const)))
  const found = await missingPins(soak, disks, pinset, unavailable)
  for (const [site, blocks] of disks) found.push(...(await missingUserPins(soak, site, blocks)))
  if (found.length === 0) await adopt(soak, pinset, unavailable)
  return found
}

/** Downloads each pin through one of the peers, whether or not that peer has a replica. */
async function unreadable({ sites, items }: Soak): Promise<readonly Fault[]> {
  const faults: Fault[] = []
  const queue = items.values().filter((item) => item.isSolid && item.mustBePinned)
  const readThrough = async ({ peer }: Site) => {
    for (const item of queue) {
      const { content, cid = '' } = item
      if (faults.length > 0) return
      await readBack(peer, { content, cid }).catch((err: unknown) => {
        // The pin may have expired during a slow download.
        if (item.mayBePinned) faults.push({ cid, why: `cannot be read through ${peer.name}: ${errorText(err)}`, item })
      })
    }
  }
  await Promise.all(sites.map(readThrough))
  return faults
}

async function settle(soak: Soak): Promise<Settled> {
  const end = performance.now() + SETTLE_MS
  const [site] = soak.sites
  if (site === undefined) throw new RangeError('a soak without peers')
  await send('POST', `${site.peer.restUrl}/pins/recover`)
  for (;;) {
    const isLast = performance.now() > end
    const settled = await poll(soak, site)
    if (settled.faults.length === 0 || isLast) return settled
    await sleep(POLL_MS)
  }
}

async function poll(soak: Soak, site: Site): Promise<Settled> {
  const pinset = await pinsetOf(soak.sites)
  const faults: Fault[] = []
  const unavailable = new Set<string>()
  const pinned = new Set(pinset.map(({ cid }) => cid))
  for (const item of soak.items) {
    if (item.mustBePinned && !pinned.has(item.cid ?? ''))
      faults.push({ cid: item.cid ?? '', why: 'not in the pinset', item })
  }
  const statuses = await unsettled(site)
  for (const pin of pinset) {
    const { cid } = pin
    const item = soak.itemOf(pin)
    const isRoot = pin.type === 'pin' || pin.type === 'meta-pin'
    const status = statuses.get(cid)
    if (isRoot && item !== undefined && !item.mayBePinned) faults.push({ cid, why: 'still pinned', item })
    else if (expiryOf(pin) < Date.now() + SOON_MS) faults.push({ cid, why: 'about to expire', item })
    else if (status !== undefined && item?.isSomewhere) faults.push({ cid, why: status, item })
    else if (status !== undefined) unavailable.add(cid)
  }
  return { pinset, unavailable, faults }
}

/**
 * Finds pins with missing blocks. Each IPFS node must hold all blocks of the pins that are allocated to its peer. For
 * sharded content, the nodes together must hold all blocks.
 */
async function missingPins(
  soak: Soak,
  disks: Disks,
  pinset: readonly PinLine[],
  unavailable: Set<string>,
): Promise<Fault[]> {
  // A pin may have expired or moved meanwhile, and the shards of a killed add may be unpinned at any time.
  const current = new Map((await pinsetOf(soak.sites)).map((pin) => [pin.cid, `${pin.allocations}`]))
  const wanted = pinset.filter(({ cid, allocations }) => !unavailable.has(cid) && current.get(cid) === `${allocations}`)
  const together = new Map(disks.values().flatMap((blocks) => blocks.entries()))
  const faults: Fault[] = []
  for (const pin of wanted) {
    const { cid } = pin
    const item = soak.itemOf(pin)
    for (const [site, blocks] of disks) {
      const damage = isHere(pin, site) && damageOf(blocks, cid, pin.max_depth)
      if (damage) faults.push({ cid, why: `incomplete on ${site.name}: ${damage}`, item })
    }
    // Only the shards of sharded content have a pin status, so a root without content is first detected here.
    const damage = pin.type === 'meta-pin' && damageOf(together, cid)
    if (damage && item?.isSolid) faults.push({ cid, why: `incomplete: ${damage}`, item })
    else if (damage) unavailable.add(cid)
  }
  return faults
}

async function missingUserPins({ items }: Soak, site: Site, blocks: Blocks): Promise<readonly Fault[]> {
  const faults: Fault[] = []
  const pins = await site.userPins()
  for (const item of items) {
    const { possible } = item.userPin(site)
    const cid = item.cid ?? ''
    const is = pins.get(cid) ?? 'none'
    if (possible.includes('none') || possible.includes(is)) item.userPin(site).know(is)
    else faults.push({ cid, why: `a user's pin on ${site.name} is ${is}, not ${possible.join(' or ')}`, item })
    const damage = isOnly(possible, 'recursive') && damageOf(blocks, cid)
    if (damage) faults.push({ cid, why: `pinned by a user on ${site.name}, but ${damage}`, item })
  }
  return faults
}

/** Records the actual state of items whose outcome was uncertain, and removes pins whose content is gone. */
async function adopt(soak: Soak, pinset: readonly PinLine[], unavailable: ReadonlySet<string>): Promise<void> {
  const [site] = soak.sites
  const roots = new Map<Item, PinLine>()
  for (const pin of pinset) {
    const item = soak.itemOf(pin)
    if (pin.type !== 'pin' && pin.type !== 'meta-pin') continue
    if (item === undefined) throw new Error(`unexpected pin ${JSON.stringify(pin)}`)
    item.cid = pin.cid
    const isGone = unavailable.has(pin.cid) && site !== undefined && (await remove(site, item))
    if (!isGone) roots.set(item, pin)
  }
  for (const item of soak.items) {
    const pin = roots.get(item)
    if (pin !== undefined && item.mayBeReleased) continue
    item.pin.know(pin === undefined ? GONE : expiryOf(pin))
    item.isSolid = pin !== undefined && !unavailable.has(pin.cid)
  }
  soak.forget()
}

async function remove({ peer }: Site, item: Item): Promise<boolean> {
  if (item.isVersion) return discard(peer, item)
  return (await send('DELETE', `${peer.restUrl}/pins/${item.cid}`)).answer === 'done'
}
