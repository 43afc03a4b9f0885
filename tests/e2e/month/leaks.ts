import { readdir, stat } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { eventually } from '@cluster/testkit'
import type { LabPeer } from '../lab/cluster.ts'
import { isHere, type PinLine } from '../soak/pinset.ts'
import { type Blocks, storedBlocks, walk } from '../src/stored-blocks.ts'
import { pathsIn } from './files.ts'
import type { Machines, Memory } from './machines.ts'

const MB = 1_000_000
/** The node compacts a pack once a quarter of it is unused. The month has released more than that. */
const PACKS_PER_CONTENT = 4 / 3
/** Generous for the header of a block in its pack. */
const HEADER_BYTES = 100
/** Databases, the raft log and settings, without the ballast. A peer that kept two days' changes there would exceed it. */
const STATE_BYTES = 5 * MB
/** Bounded caches still fill after a week. A peer that kept two days' changes would exceed it. */
const GROWTH_BYTES = 8 * MB
/** docs/operations/sizing.md#memory: twice the 0.2 GB of a small pinset. */
const RESIDENT_BYTES = 400 * MB
/** Connections come and go. One file or socket left open each day would exceed it. */
const GROWTH_FILES = 10

const inMb = (bytes: number) => `${(bytes / MB).toFixed(1)} MB`

export interface Usage extends Memory {
  readonly files: number
}

export async function usageOf(machines: Machines, peer: LabPeer): Promise<Usage> {
  return { ...(await machines.memoryOf(peer)), files: (await readdir(`/proc/${peer.pid}/fd`)).length }
}

function neededBlocks(peer: LabPeer, blocks: Blocks, pinset: readonly PinLine[]): ReadonlySet<string> {
  return new Set(pinset.filter((pin) => isHere(pin, { peer })).flatMap(({ cid }) => [...walk(blocks, cid)]))
}

async function diskOf(peer: LabPeer, pinset: readonly PinLine[]) {
  const blocks = await storedBlocks({ peer })
  const disk = { needed: 0, packs: 0, state: 0 }
  for (const cid of neededBlocks(peer, blocks, pinset)) disk.needed += (blocks.get(cid)?.length ?? 0) + HEADER_BYTES
  for (const path of await pathsIn(peer.setup.folder)) {
    const { size } = await stat(join(peer.setup.folder, path))
    if (basename(path) !== 'ballast') disk[path.endsWith('.pack') ? 'packs' : 'state'] += size
  }
  return disk
}

/** Call this once all grace periods have ended. No command has collected garbage before. */
export async function checkDisks(machines: Machines, pinset: readonly PinLine[], log: (text: string) => void) {
  for (const peer of machines.members) {
    const assertSmall = async () => {
      const { needed, packs, state } = await diskOf(peer, pinset)
      const text = `${peer.name} has ${inMb(packs)} of packs and ${inMb(state)} of state for ${inMb(needed)} of content`
      if (packs > needed * PACKS_PER_CONTENT || state > STATE_BYTES) throw new Error(`disk leak: ${text}`)
      return text
    }
    log(await eventually(assertSmall, { intervalMs: 1_000 }))
  }
  // A small leak hides within the bound above. Either a collection finds it, or it survives even a forced one.
  const { stderr } = await machines.tryCtl(machines.steady, ['ipfs', 'gc'])
  if (stderr.match(/: freed 0 B \(0 blocks\)/g)?.length !== machines.members.length)
    throw new Error(`disk leak: the automatic collections have left garbage: ${stderr}`)
  await machines.ctl(machines.steady, 'ipfs', 'gc', '--force')
  for (const peer of machines.members) {
    const blocks = await storedBlocks({ peer })
    const needed = neededBlocks(peer, blocks, pinset)
    const left = [...blocks.keys()].filter((cid) => !needed.has(cid))
    if (left.length > 0)
      throw new Error(`disk leak: ${peer.name} keeps ${left.length} blocks without a pin: ${left[0]}`)
  }
}

/** `before` is the usage of the steady peer when it already kept as much content as now. */
export async function checkMemory(machines: Machines, before: Usage, log: (text: string) => void): Promise<void> {
  for (const peer of machines.members) {
    const { liveBytes, residentBytes, files } = await usageOf(machines, peer)
    const text = `${peer.name} has ${inMb(liveBytes)} live, ${inMb(residentBytes)} resident and ${files} open files`
    const baseline = `${machines.steady.name} had ${inMb(before.liveBytes)} live and ${before.files} open files`
    if (liveBytes > before.liveBytes + GROWTH_BYTES || files > before.files + GROWTH_FILES)
      throw new Error(`memory leak: ${text}, and ${baseline}`)
    if (residentBytes > RESIDENT_BYTES) throw new Error(`too much memory: ${text}`)
    log(peer === machines.steady ? `${text}; ${baseline}` : text)
  }
}
