/** Without a leader, a write is acknowledged while only one peer has it. It would be lost with that peer's disk. */

import { type AbortOptions, type Clock, errorText, type PeerId } from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import { callOrDefault } from '@cluster/peer-kit/rpc'
import { callAll, Deadline, pause, timedOutAfter, unlessAborted } from '@cluster/runtime'
import type { PlacementDeps } from './deps.ts'
import { moversOf } from './reconciler/coordinator.ts'

const WAIT_MS = 20_000
const POLL_MS = 100

/** Publishes this peer's open batch. Resolves to a version of the pinset with every write acknowledged so far. */
export async function sealBatch(
  { policy: { sync }, clock }: { readonly policy: ConsensusPolicy; readonly clock: Clock },
  { signal }: AbortOptions,
): Promise<string> {
  // A batch is sealed as a whole, and new writes may open the next one at once.
  const [first] = sync.unpublished()
  while (first !== undefined && sync.unpublished().includes(first)) {
    sync.publish()
    await pause(clock, POLL_MS, signal)
  }
  return sync.version()
}

/** Has the moves published, each step of which would otherwise wait for `max_batch_age`. A failure only delays them. */
export async function publishMoves(deps: PlacementDeps, options: AbortOptions): Promise<void> {
  const { self, policy, remote, clock } = deps
  const movers = moversOf(deps).filter((peer) => policy.mayHaveUnsharedWrites(peer))
  const seal = (peer: PeerId, to: AbortOptions) =>
    peer === self ? sealBatch(deps, to) : callOrDefault(remote, 'sealBatch', peer, to)
  for await (const _ of callAll(movers, seal, { ...options, clock }));
}

/**
 * Makes `peer` publish its writes, and waits until another peer has them: this one, unless it is `peer` itself. Returns
 * the reason if that fails. The peers in `departing` do not count as another peer.
 */
export async function shareWrites(
  deps: PlacementDeps,
  peer: PeerId,
  options: AbortOptions,
  departing: readonly PeerId[] = [peer],
): Promise<string | undefined> {
  const { self, policy, remote, clock } = deps
  if (!policy.mayHaveUnsharedWrites(peer)) return undefined
  using deadline = new Deadline(clock, WAIT_MS, { signal: options.signal, expired: () => timedOutAfter(WAIT_MS) })
  const to = { signal: deadline.signal }
  try {
    const sealing = peer === self ? sealBatch(deps, to) : unlessAborted(remote.sealBatch(peer, to), to.signal)
    const version = await sealing
    if (version === 'unsupported') return undefined
    while (!(await (peer === self ? isFetched(deps, departing, to) : policy.sync.includes(version))))
      await pause(clock, POLL_MS, to.signal)
    await deps.policy.catchUp(to)
    return undefined
  } catch (err) {
    options.signal?.throwIfAborted()
    return `only ${peer} may have its latest changes of the pinset (${errorText(err)}): check that it is connected to a trusted peer, and try again`
  }
}

/** Whether a trusted peer that stays has this peer's published writes, or else none is known. */
async function isFetched(
  { holdings, policy }: PlacementDeps,
  departing: readonly PeerId[],
  options: AbortOptions,
): Promise<boolean> {
  // A peer confirms replicas only once it has the caller's version of the pinset.
  using survey = await holdings.survey(options)
  const others = [...survey.reports.values()].filter(({ peer, isReliedOn }) => !departing.includes(peer) && isReliedOn)
  return others.some(({ confirms }) => confirms) || others.length + (policy.sync.offlinePeers?.().length ?? 0) === 0
}
