import { isClusterError } from '@cluster/interface'
import { MemoryLogger, SeededRandom } from '@cluster/testkit'
import { coreConfig, raftConfig } from '../../src/config.ts'
import { RaftCore } from '../../src/core/raft-core.ts'
import { FileStorage } from '../../src/storage/file-storage.ts'
import { after, draw, EMPTY, type Model, matching, prefixes, type StoredState } from './model.ts'
import { type Fault, type Lie, SimulatedDisk } from './simulated-disk.ts'
import { VERSION_1_CONTENT, VERSION_1_SEGMENT } from './version-1.ts'

export interface WorldOptions {
  readonly steps: number
  readonly lie?: Lie
  /** The initial log segment. */
  readonly segment?: Buffer
  readonly fault: (random: SeededRandom, call: number) => Fault
}

/** Runs random operations on a failing disk, and checks after each failure that all acknowledged writes survived. */
export async function runStorageWorld(seed: number, options: WorldOptions): Promise<{ crashes: number }> {
  const random = new SeededRandom(seed)
  const segmentBytes = random.pick([600, 2_000, 10_000])
  let disk = await diskWith(options.segment)
  let possible: readonly Model[] = [options.segment === VERSION_1_SEGMENT ? { ...EMPTY, ...VERSION_1_CONTENT } : EMPTY]
  let storage: FileStorage | undefined
  let crashes = 0
  for (let step = 0; step < options.steps; step++) {
    if (!storage) {
      const opening = new FileStorage({
        folder: '/raft',
        nodeId: 'a',
        segmentBytes,
        fs: disk,
        logger: new MemoryLogger(),
      })
      disk.lie = options.lie
      disk.fault = (call) => options.fault(random, call)
      try {
        const found = await opening.open()
        possible = [matching(possible, found, `seed ${seed}, step ${step}`)]
        startOn(found)
        storage = opening
      } catch (err) {
        rethrowDamage(err)
        disk = disk.restarted(random)
        crashes++
        continue
      }
    }
    const [model = EMPTY] = possible
    const operation = draw(random, model)
    try {
      await operation.run(storage)
      possible = [after(model, operation)]
    } catch (err) {
      rethrowDamage(err)
      possible = prefixes(model, operation)
      await storage.close()
      storage = undefined
      disk = disk.restarted(random)
      crashes++
    }
  }
  disk.fault = () => undefined
  await storage?.close()
  return { crashes }
}

async function diskWith(segment: Buffer | undefined): Promise<SimulatedDisk> {
  const disk = new SimulatedDisk()
  if (!segment) return disk
  const file = await disk.open('/raft/wal/000000000001.wal', 'create')
  await file.write(segment, 0)
  await file.datasync()
  await file.close()
  await disk.syncFolder('/raft/wal')
  return disk
}

/** Throws if a server cannot start from this log, snapshot and hard state. */
export function startOn(found: StoredState): void {
  const config = coreConfig(raftConfig.parse({ id: 'a' }), new SeededRandom(1))
  new RaftCore(config, { ...found, applied: found.snapshot?.index ?? 0 })
}

/**
 * Rethrows errors that indicate corruption or a violated invariant. Disk failures are injected on purpose, so they are
 * ignored.
 */
function rethrowDamage(err: unknown): void {
  if (!isClusterError(err, 'DISK_FAILED')) throw err
}
