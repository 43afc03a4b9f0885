import type { CidText } from '@cluster/interface'
import type { Dag } from './dag.ts'
import { type Environment, type Machine, namesOf } from './environment.ts'
import type { MoveOracle } from './move-oracle.ts'
import { neededSince, type Oracle, RACE_MS, SUSPECT_MS } from './oracle.ts'

interface GcEnvironment extends Environment {
  readonly oracle: Oracle
  readonly moves: MoveOracle
}

/** Called before `host` deletes `garbage`. Checks that no pin without a confirmed replica needs one of these blocks. */
export function checkCollection(world: GcEnvironment, host: Machine, garbage: ReadonlySet<CidText>): void {
  const { oracle, now } = world
  if (!world.isMember(host)) return
  const mayBeAutomatic = oracle.gcCommandsUntil < now || host.ipfs.hasBeenFull
  for (const content of oracle.pinned) {
    const { dag } = content
    // Without the root, a peer cannot tell which blocks belong to the pin.
    if (!garbage.has(dag.cid) || !host.ipfs.isIntact(dag.cid) || neededSince(content) > now - RACE_MS) continue
    if (world.hosts.some((other) => mayBeConfirmed(other, dag, now - SUSPECT_MS))) continue
    const others = world.members.filter((other) => other !== host)
    const listing = others.filter(({ ipfs }) => ipfs.pins.has(dag.cid))
    const deleted = dag.blocks.filter(({ cid }) => garbage.has(cid) && host.ipfs.isIntact(cid))
    const isElsewhere = (cid: CidText) =>
      others.some(({ ipfs }) => (ipfs.isUp || ipfs.downSince >= now - SUSPECT_MS) && ipfs.isIntact(cid))
    // A full disk must get rid of a pin that is too large for it. If every complete replica has been wiped, the cluster
    // cannot tell that there ever was one.
    const wasNeverComplete = listing.length === 0 && deleted.length < dag.blocks.length
    if (mayBeAutomatic && (wasNeverComplete || deleted.every(({ cid }) => isElsewhere(cid)))) continue
    const what = `${deleted.length} of the ${dag.blocks.length} blocks of ${dag.cid}, which has no confirmed replica`
    const how = mayBeAutomatic ? 'perhaps because its disk is full' : 'on request'
    world.violate(
      'gc',
      `${host.name} collects ${what}, ${how}; pinned on ${namesOf(listing)}; ${world.describeFaults()}`,
    )
  }
}

/** Whether the peer may have confirmed a replica at some point since `time`. */
function mayBeConfirmed(host: Machine, { cid }: Dag, time: number): boolean {
  const { ipfs } = host
  const wasIpfsUp = ipfs.isUp || ipfs.downSince >= time
  return (
    host.wasUpSince(time) && wasIpfsUp && ipfs.hasPinnedSince(cid, time) && (ipfs.detectedAt.get(cid) ?? time) >= time
  )
}
