import type { AbortOptions, CidText, PeerId, Pin, WriteOptions } from '@cluster/interface'
import { ClusterError } from '@cluster/interface'
import { missingCapability, readModifyWrite } from '@cluster/peer-kit'
import { needsOf } from '@cluster/pinset'
import type { WriteDeps } from '../deps.ts'

/** The names of the add operations (uploads) that are running in this process. */
const running = new Set<string>()
let count = 0

/**
 * Roots share shards, so a shard may only be unpinned by a peer that sees every concurrent change. Adding is refused
 * too, since the content could never be removed. Throws CONSENSUS_UNSUPPORTED.
 *
 * Without a leader, the content of Go peers can be unpinned all the same. A peer that adds or restores a root
 * writes all of its shards, and such a write wins over a concurrent unpin.
 */
export function assertCanShard({ consensus, policy }: WriteDeps, verb: 'add' | 'unpin'): void {
  if (verb === 'unpin' && policy.pinWinsOverUnpin) return
  const capability = missingCapability(consensus)
  if (capability !== undefined)
    throw new ClusterError('CONSENSUS_UNSUPPORTED', { what: `${verb} sharded content`, capability })
}

/** Registers a new add. Returns its name and a function to call when it finishes. */
export function beginAdd({ self, clock }: WriteDeps): { name: string; end: () => void } {
  const name = `${self}/${clock.now()}-${++count}`
  running.add(name)
  return { name, end: () => void running.delete(name) }
}

/**
 * Whether an add may still be running. Only the peer that started the add knows for sure; other peers assume that the
 * add is running as long as that peer is a member.
 */
const mayRun = (add: string, self: PeerId, members: readonly PeerId[]): boolean => {
  const peer = add.slice(0, add.indexOf('/'))
  return peer === self ? running.has(add) : members.includes(peer)
}

/** Returns the adds (uploads) that need `part`, a shard or cluster DAG node, and that may still be running. */
export const liveAddsOf = ({ self, peerSet }: WriteDeps, part: Pin): readonly string[] =>
  needsOf(part).adds.filter((add) => mayRun(add, self, peerSet.storagePeers()))

export const hasKilledAdd = (deps: WriteDeps, part: Pin): boolean =>
  liveAddsOf(deps, part).length < needsOf(part).adds.length

/** A change to the pin of a shard or cluster DAG node; undefined leaves it unchanged. */
export type PartChange = { readonly type: 'pin' | 'unpin'; readonly pin: Pin } | undefined
type Decide = (stored: Pin | undefined, options: AbortOptions) => PartChange | Promise<PartChange>

/**
 * Read-modify-write of the pin of a shard or cluster DAG node. Before each attempt, `decide` gets the current pin and
 * returns the change.
 */
export async function changePart(deps: WriteDeps, cid: CidText, decide: Decide, options: WriteOptions): Promise<void> {
  const { state } = deps
  let next: 'pin' | 'unpin' | undefined = 'pin'
  while (next !== undefined) {
    const type: 'pin' | 'unpin' = next
    const write = async (to: AbortOptions): Promise<Pin | undefined> => {
      await deps.policy.catchUp(to)
      const change = await decide(await state.get(cid), to)
      next = change?.type === type ? undefined : change?.type
      return change?.type === type ? change.pin : undefined
    }
    await readModifyWrite(deps, type === 'pin' ? 'logPin' : 'logUnpin', write, options)
  }
}
