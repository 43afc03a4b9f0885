import { SeededRandom } from '@cluster/testkit'
import { HealthTracker } from '../../src/core/health.ts'
import type { NodeId } from '../../src/core/types.ts'
import type { nextVoterChange, VoterChange, VoterProfile, VotersInput } from '../../src/core/voters.ts'
import { mayChange } from './budget.ts'
import { electionStatesOf, type FaultTarget } from './chaos.ts'
import { Violation } from './checkers.ts'
import type { SimNode } from './sim-node.ts'
import { tick } from './time.ts'

export type ChooseVoters = typeof nextVoterChange

/** `voter_timeout`, in election timeouts. */
const timeoutElections = 2

/**
 * Lets leaders choose the voters with the decision of real cluster peers. A node that always votes stands for an earlier
 * release: as a leader, it promotes every non-voter instead.
 */
export class Autopilot {
  readonly counts = { replacements: 0, spreadings: 0, resignations: 0 }
  readonly #world: FaultTarget & { readonly isCalm: boolean }
  readonly #maxVoters: number
  readonly #choose: ChooseVoters
  readonly #random: SeededRandom
  readonly #profiles = new Map<NodeId, VoterProfile>()
  /** One for each process, keyed by its core. */
  readonly #trackers = new WeakMap<object, HealthTracker>()
  /** When each leader last wanted a change, or began to lead. */
  readonly #busy = new Map<SimNode, { readonly term: number; readonly at: number }>()

  constructor(
    world: FaultTarget & { readonly isCalm: boolean },
    maxVoters: number,
    seed: number,
    choose: ChooseVoters,
  ) {
    this.#world = world
    this.#maxVoters = maxVoters
    this.#choose = choose
    this.#random = new SeededRandom(seed)
  }

  runsOn({ id }: SimNode): boolean {
    return this.#profileOf(id).votes !== 'always'
  }

  /** Takes the leader's next step. */
  serve(leader: SimNode): void {
    const { now, nodes, isCalm, clients } = this.#world
    const input = this.#inputOf(leader)
    const change = input && this.#choose(input)
    const term = leader.core?.status().term ?? 0
    if (change !== undefined || this.#busy.get(leader)?.term !== term) this.#busy.set(leader, { term, at: now })
    if (input === undefined || change === undefined) return
    // A real leader waits for new responses before a change. Here, it waits until it has noticed who is gone for good.
    if (isCalm && input.members.some(({ id, isHealthy }) => isHealthy && nodes.get(id)?.hasLeft)) return
    this.#check(leader, change)
    const { type, id, reason } = change
    const context = clients.newContext()
    if (type === 'transfer') {
      leader.step({ type, context, to: id })
      return
    }
    if (type === 'add-voter' && nodes.get(id)?.hasLeft) return
    const group = [...nodes.values()].filter((node) => node.group === leader.group)
    if (type === 'demote' && !mayChange(leader.electionState, { type, id }, electionStatesOf(group))) return
    const before = leader.core?.status().configurationIndex
    leader.step({ type: 'conf-change', context, change: { type, id } })
    if (leader.core?.status().configurationIndex === before) return
    if (reason === 'failed') this.counts.replacements++
    if (reason === 'spread') this.counts.spreadings++
    if (reason === 'never-votes') this.counts.resignations++
  }

  /** Whether the leader has stopped changing the voters, and they are the right ones, given the members that run. */
  hasSettled(leader: SimNode, running: readonly NodeId[]): boolean {
    const status = leader.core?.status()
    const busy = this.#busy.get(leader)
    if (status === undefined || busy?.term !== status.term || this.#world.now - busy.at < 2 * this.#timeout)
      return false
    const { servers } = status.configuration
    const voters = servers.flatMap(({ id, suffrage }) => (suffrage === 'voter' ? id : []))
    const having = (votes: VoterProfile['votes'], ids: readonly NodeId[]) =>
      ids.filter((id) => this.#profileOf(id).votes === votes)
    const working = having('any', voters).filter((id) => running.includes(id)).length
    const free = this.#maxVoters - having('always', voters).length
    const areAllUp = voters.every((id) => running.includes(id))
    return (
      having('always', running).every((id) => voters.includes(id)) &&
      working >= Math.min(free, having('any', running).length) &&
      (!areAllUp || (working <= Math.max(1, free) && (working === 0 || having('never', voters).length === 0)))
    )
  }

  get #timeout(): number {
    return timeoutElections * this.#world.swarm.core.electionTicks * tick
  }

  #inputOf({ id, core }: SimNode): VotersInput | undefined {
    if (core === undefined) return undefined
    const { electionTicks } = this.#world.swarm.core
    const limits = { electionTicks, lagTimeout: electionTicks * tick, replacementTimeout: this.#timeout }
    const tracker = this.#trackers.get(core) ?? new HealthTracker(limits)
    this.#trackers.set(core, tracker)
    const members = tracker
      .observe(core.status(), this.#world.now)
      .map((one) => ({ ...one, ...this.#profileOf(one.id) }))
    return { leader: id, maxVoters: this.#maxVoters, members }
  }

  #check(leader: SimNode, { type, id }: VoterChange): void {
    const { votes } = this.#profileOf(id)
    if (votes === (type === 'demote' ? 'always' : 'never'))
      throw new Violation('a member that always or never votes is left that way', { type, id })
    if (type === 'transfer') return
    const others = leader.core?.status().progress ?? []
    const voters = others.filter((peer) => (peer.id === id ? type === 'add-voter' : peer.suffrage === 'voter'))
    const own = leader.electionState.configuration.servers.filter((s) => s.id === leader.id && s.suffrage === 'voter')
    const heard = voters.filter(({ silentTicks }) => silentTicks < this.#world.swarm.core.electionTicks)
    if (2 * (heard.length + own.length) <= voters.length + own.length)
      throw new Violation('a change of the voters leaves a quorum that responds', { type, id, leader: leader.id })
  }

  #profileOf(id: NodeId): VoterProfile {
    const random = this.#random
    const profile = this.#profiles.get(id) ?? {
      votes: random.pick(['any', 'any', 'any', 'any', 'any', 'always', 'never'] as const),
      tags: { zone: random.pick(['x', 'y', 'z']), rack: random.pick(['1', '2']) },
    }
    this.#profiles.set(id, profile)
    return profile
  }
}
