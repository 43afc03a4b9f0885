import { setTimeout as sleep } from 'node:timers/promises'
import type { Kubo } from '@cluster/testkit'
import { GONE, type Item, isOnly, type UserPin } from './items.ts'
import type { Soak } from './model.ts'
import { expiryOf, isHere, isPart, type PinLine, pinsetOf, unsettled } from './pinset.ts'
import { readAll, type Wanted } from './reader.ts'
import { send } from './requests.ts'
import type { Site } from './site.ts'

/** Time allowed for the cluster to converge. Failed pins are retried after about ten seconds. */
const SETTLE_MS = 90_000
const POLL_MS = 500
/** If a pin expires within this time, the check waits until the pin is gone. */
const SOON_MS = 5_000

/** A violated invariant. */
export interface Fault {
  readonly cid: string
  readonly why: string
  readonly item: Item | undefined
}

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
  const { sites, log } = soak
  const { pinset, unavailable, faults } = await settle(soak)
  if (faults.length > 0) return faults
  log(`settled, with ${pinset.length} pins`)
  const gcFault = await collect(sites)
  if (gcFault !== undefined) return [gcFault]
  log('garbage collection finished')
  const found = [...(await missingPins(soak, pinset, unavailable)), ...(await missingUserPins(soak))]
  if (found.length === 0) await adopt(soak, pinset, unavailable)
  return found
}

async function settle(soak: Soak): Promise<Settled> {
  const end = performance.now() + SETTLE_MS
  const [site] = soak.sites
  if (site === undefined) throw new RangeError('a soak without peers')
  await send('POST', `${site.peer.restUrl}/pins/recover`)
  for (;;) {
    const settled = await poll(soak, site)
    if (settled.faults.length === 0 || performance.now() > end) return settled
    await sleep(POLL_MS)
  }
}

async function poll(soak: Soak, site: Site): Promise<Settled> {
  const pinset = await pinsetOf(soak.sites)
  if (pinset === undefined)
    return {
      pinset: [],
      unavailable: new Set(),
      faults: [{ cid: '', why: 'the peers have different pinsets', item: undefined }],
    }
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

/** Collects garbage on all peers. */
async function collect([site]: readonly Site[]): Promise<Fault | undefined> {
  const { answer, body } = await send('POST', `${site?.peer.restUrl}/ipfs/gc`)
  const errors = answer === 'done' ? [...body.matchAll(/"error":"([^"]+)"/g)].map(([, text]) => text) : [body]
  return errors.length === 0 ? undefined : { cid: '', why: `garbage collection failed: ${errors}`, item: undefined }
}

/**
 * Finds pins with missing blocks. Each IPFS node must hold all blocks of the pins that are allocated to its peer. For
 * sharded content, the nodes together must hold all blocks.
 */
async function missingPins(
  soak: Soak,
  pinset: readonly PinLine[],
  unavailable: Set<string>,
): Promise<readonly Fault[]> {
  const wanted = pinset.filter(({ cid }) => !unavailable.has(cid))
  const faults: Fault[] = []
  const readFrom = async (sites: readonly Site[], pins: readonly PinLine[], depth?: number) => {
    const missing = await readAll(
      sites,
      pins.map((pin): Wanted => ({ cid: pin.cid, depth: depth ?? pin.max_depth })),
    )
    const names = sites.map(({ name }) => name).join(', ')
    for (const pin of pins) {
      const why = missing.get(pin.cid)
      const item = soak.itemOf(pin)
      // The pin may have expired meanwhile.
      if (why === undefined || expiryOf(pin) < Date.now()) continue
      // The root of sharded content has no pin status of its own (only its shards do), so missing content is first
      // detected here.
      if (pin.type === 'meta-pin' && !item?.isSolid) unavailable.add(pin.cid)
      else faults.push({ cid: pin.cid, why: `incomplete on ${names}: ${why}`, item })
    }
  }
  for (const site of soak.sites)
    await readFrom(
      [site],
      wanted.filter((pin) => isHere(pin, site)),
    )
  await readFrom(
    soak.sites,
    wanted.filter(({ type }) => type === 'meta-pin'),
    -1,
  )
  if (faults.length === 0) return []
  // Ignore faults of shards and cluster DAGs that are no longer pinned. If an add was killed, the cluster may unpin its
  // shards and cluster DAG at any time.
  const parts = new Set(pinset.filter(isPart).map(({ cid }) => cid))
  const left = new Set((await pinsetOf(soak.sites))?.map(({ cid }) => cid))
  return faults.filter(({ cid }) => left.has(cid) || !parts.has(cid))
}

async function missingUserPins({ sites, items }: Soak): Promise<readonly Fault[]> {
  const faults: Fault[] = []
  for (const site of sites) {
    const { kubo } = site
    if (kubo === undefined) continue
    const pins = await usersPins(kubo)
    const wanted: Wanted[] = []
    for (const item of items) {
      const { possible } = item.userPin(site)
      const cid = item.cid ?? ''
      const is = pins.get(cid) ?? 'none'
      const isGood = possible.includes('none') || possible.includes(is)
      if (isGood) item.userPin(site).know(is)
      if (!isGood)
        faults.push({ cid, why: `a user's pin on ${site.name} is ${is}, not ${possible.join(' or ')}`, item })
      else if (isOnly(possible, 'recursive')) wanted.push({ cid, depth: -1 })
    }
    for (const [cid, why] of await readAll([site], wanted))
      faults.push({
        cid,
        why: `pinned by a user on ${site.name}, but incomplete: ${why}`,
        item: items.find((item) => item.cid === cid),
      })
  }
  return faults
}

/**
 * Returns the pins that users created in Kubo themselves. Pins that the cluster created are recognized by their name.
 * The name also shows whether the cluster replaced a user's direct pin. If so, the direct pin still counts as a user's
 * pin.
 */
async function usersPins(kubo: Kubo): Promise<ReadonlyMap<string, UserPin>> {
  const pins = new Map<string, UserPin>()
  for (const type of ['direct', 'recursive'] as const) {
    for (const line of (await kubo.ipfs('pin', 'ls', `--type=${type}`, '--names')).split('\n')) {
      const [cid = '', , ...words] = line.split(' ')
      const name = words.join(' ')
      if (name.startsWith('ipfs-cluster, over')) pins.set(cid, 'direct')
      else if (name !== 'ipfs-cluster') pins.set(cid, type)
    }
  }
  return pins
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
    const isGone =
      unavailable.has(pin.cid) && (await send('DELETE', `${site?.peer.restUrl}/pins/${pin.cid}`)).answer === 'done'
    if (!isGone) roots.set(item, pin)
  }
  for (const item of soak.items) {
    const pin = roots.get(item)
    item.pin.know(pin === undefined ? GONE : expiryOf(pin))
    item.isSolid = pin !== undefined && !unavailable.has(pin.cid)
  }
  soak.forget()
}
