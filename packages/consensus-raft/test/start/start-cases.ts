import { errorText, type PeerId } from '@cluster/interface'
import { expect } from 'vitest'
import { MemoryFolder } from '../../src/storage/memory-folder.ts'
import { addressOf, copyOf, type Flags, type Machine, Machines } from './machines.ts'

/** The peers start in this order. Each gets every disk and flag, so the cases include every other order. */
export const PEERS = [
  '12D3KooWQcJtDGpmFM4EnUWEV4A2aLxEMjYzDTN9k9NkQtCo2CAj',
  '12D3KooWGHTKzeT4KaLGLrbKKyT8zKrBPXAUBRzCAN6ZMDMo4M6M',
  '12D3KooWHaCsu45XBNmuvLXWVTrLRWwPgkh6wKsHpvyuEEVgdEDS',
] as const

/**
 * - `stale`: an old copy. `early`: a copy of the founder from before the others joined.
 * - `foreign`: from another cluster of the same peers. `alone`: a new volume that has run alone and taken a write.
 */
const DISKS = ['intact', 'empty', 'stale', 'early', 'foreign', 'alone'] as const
type Disk = (typeof DISKS)[number]
/** A number is the index of the `--bootstrap` target. */
type Flag = 'none' | 'peerset' | number
export type Case = readonly (readonly [Disk, Flag])[]

const PINS = ['early', 'stale', 'latest']

/** A peer with a log ignores `init_peerset` and its own address, so one of the three flags stands for all. */
const choicesOf = (at: number): Case =>
  DISKS.flatMap((disk, n) => {
    const ignored: readonly Flag[] = ['none', 'peerset', at]
    const own = disk === 'empty' ? ignored : ignored.filter((_, i) => i === (n + at) % 3)
    return [...own, (at + 1) % 3, (at + 2) % 3].map((flag) => [disk, flag] as const)
  })

const count = (peers: Case, ...disks: Disk[]) => peers.filter(([disk]) => disks.includes(disk)).length

/** Without an intact log there is nothing to lose, and there is only one founder. */
export const ALL_CASES: readonly Case[] = choicesOf(0)
  .flatMap((a) => choicesOf(1).flatMap((b) => choicesOf(2).map((c) => [a, b, c])))
  .filter((peers) => count(peers, 'intact') > 0 && count(peers, 'early') <= 1)

export const titleOf = (peers: Case): string => peers.map(([disk, flag]) => `${disk}/${flag}`).join(' ')

const flagsOf = (flag: Flag): Flags =>
  flag === 'none' ? {} : flag === 'peerset' ? { initPeerset: PEERS } : { bootstrap: [addressOf(PEERS[flag] ?? '')] }

type Disks = ReadonlyMap<string, MemoryFolder>

/** Lets `founder` start a cluster and the others join. Returns a copy of each folder after each of the three pins. */
async function historyOf(founder: PeerId, names: readonly string[], seed: number): Promise<Disks> {
  const world = new Machines()
  world.seed = seed
  const first = world.add(founder)
  const copies = new Map<string, MemoryFolder>()
  for (const [step, name] of names.entries()) {
    if (step === 1) for (const id of PEERS) if (id !== founder) world.add(id)
    const machines = [...world.all.values()]
    for (const machine of machines) machine.start(machine === first ? {} : { bootstrap: [addressOf(founder)] })
    expect(await world.until(() => machines.every(({ isReady }) => isReady))).toBe(true)
    await first.pin(name)
    await world.clock.advance(2_000)
    await world.stop()
    for (const { id, folder } of machines) copies.set(`${id} ${step}`, await copyOf(folder))
  }
  return copies
}

const histories = new Map<string, Disks>()

export async function folderOf(id: PeerId, disk: Disk, founder: PeerId = PEERS[0]): Promise<MemoryFolder> {
  if (disk === 'empty') return new MemoryFolder()
  const [first, names, step] =
    disk === 'alone'
      ? [id, ['alone'], 0]
      : disk === 'foreign'
        ? [founder, ['foreign', 'foreign'], 1]
        : [founder, PINS, { early: 0, stale: 1, intact: 2 }[disk]]
  const key = `${first} ${names}`
  const history = histories.get(key) ?? (await historyOf(first, names, 1_000 * (1 + names.length)))
  histories.set(key, history)
  const folder = history.get(`${id} ${step}`)
  if (folder === undefined) throw new RangeError(`${id} has no ${disk} disk`)
  return copyOf(folder)
}

/** Long enough for an empty peer to start a cluster, with a majority of `init_peerset` or after listening for members. */
const GAP_MS = 8_000

/** Starts the peers one after another, and checks how they end. */
export async function checkCase(peers: Case): Promise<void> {
  const early = peers.findIndex(([disk]) => disk === 'early')
  const founder = PEERS[early >= 0 ? early : titleOf(peers).length % 3]
  const world = new Machines()
  const machines: (Machine & { disk: Disk })[] = []
  for (const [at, [disk]] of peers.entries()) {
    const id = PEERS[at] ?? ''
    machines.push(Object.assign(world.add(id, await folderOf(id, disk, founder)), { disk }))
  }
  const logs = machines.map(({ folder }) => folder.disk)
  try {
    for (const [at, machine] of machines.entries()) {
      if (at > 0) await world.clock.advance(GAP_MS)
      machine.start(flagsOf(peers[at]?.[1] ?? 'none'))
    }
    await world.clock.advance(2_000)
    // A majority that was rolled back together, or belongs to another cluster, is a cluster in its own right. So is
    // a rolled-back founder once a peer has joined it: it then looks like a cluster that has removed the third peer.
    const hasJoinedEarly =
      early >= 0 &&
      peers[2]?.[0] === 'intact' &&
      peers.slice(0, 2).some(([disk, flag]) => flag === early && (disk === 'empty' || disk === 'alone'))
    const hasOtherQuorum = count(peers, 'stale', 'early') > 1 || count(peers, 'foreign') > 1 || hasJoinedEarly
    const expectNoneLacksPins = async () => {
      for (const machine of machines)
        if (machine.isReady && !hasOtherQuorum) expect(await machine.pinsAmong(PINS), machine.disk).toEqual(PINS)
    }
    await expectNoneLacksPins()
    await world.until(() => machines.every(({ isReady }) => isReady), 16_000)
    await expectNoneLacksPins()
    for (const [at, { disk, folder, isReady, error, logged }] of machines.entries()) {
      const why = `peer ${at}: ${error === undefined ? '' : errorText(error)}\n${logged}`
      if (disk === 'intact' || disk === 'foreign') expect(folder.disk, why).toBe(logs[at])
      if (disk === 'intact' && count(peers, 'intact') > 1) expect(isReady, why).toBe(true)
      if (disk === 'empty' && count(peers, 'intact') > 1) expect(isReady, why).toBe(true)
      // Only `--bootstrap` moves a log with writes aside. These folders keep no backup.
      if (disk === 'alone' && typeof peers[at]?.[1] !== 'number') expect(folder.disk, why).toBe(logs[at])
      if (!isReady && error === undefined) expect(logged, why).toMatch(/waiting|retrying|state (recover|cleanup)/)
    }
  } finally {
    await world.stop()
  }
}
