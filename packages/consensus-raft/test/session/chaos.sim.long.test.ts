import { type CidText, isClusterError, pinOf } from '@cluster/interface'
import { stateHash } from '@cluster/pinset'
import { SeededRandom } from '@cluster/testkit'
import { describe, expect, test } from 'vitest'
import { cidOf } from '../commands.ts'
import { Group, type Peer } from './group.ts'

/** To run more seeds: `SEEDS=500 npx pnpm exec vitest run session/chaos`. */
const SEEDS = Number(process.env.SEEDS ?? 25)
const STEPS = 60
const ids = ['a', 'b', 'c', 'd', 'e']

type Outcome = 'pending' | 'done' | 'not done' | 'unknown'

/** Sends writes through all peers while randomly partitioning and restarting peers, and forcing leader changes. */
class Chaos {
  readonly random: SeededRandom
  readonly group: Group
  /** Each CID is written once. This map holds the outcome that was reported to the caller of that write. */
  readonly outcomes = new Map<CidText, Outcome>()
  readonly #writes: Promise<void>[] = []
  #next = 0

  constructor(seed: number, group: Group) {
    this.random = new SeededRandom(seed)
    this.group = group
  }

  async step(): Promise<void> {
    const { random, group } = this
    const dice = random.next()
    if (dice < 0.6) for (let n = random.int(1, 5); n > 0; n--) this.#write(this.#randomPeer())
    else if (dice < 0.76) group.isolate(random.pick(ids))
    else if (dice < 0.84) await this.#cutWhileWriting()
    else if (dice < 0.88) group.heal()
    else if (dice < 0.94) await this.#restart(random.pick(ids))
    else
      void group
        .at(this.#randomPeer().id)
        .raft.transferLeadership()
        .catch(() => undefined)
    await group.advance(random.int(0, 400))
  }

  async end(): Promise<void> {
    this.group.heal()
    await this.group.outcome(Promise.all(this.#writes))
    await this.group.untilLeader()
    // Leadership may change once more before it is stable.
    await this.group.advance(5_000)
    await this.group.outcome(this.#randomPeer().consensus.logPin(pinOf(cidOf(1_000_000))))
    const peers = [...this.group.peers.values()]
    await this.group.until(() => {
      const last = Math.max(...peers.map(({ raft }) => raft.status().lastIndex))
      return peers.every(({ raft }) => raft.appliedIndex === last)
    })
  }

  /** Partitions the leader at some stage of a write: appended, replicated, committed or acknowledged. */
  async #cutWhileWriting(): Promise<void> {
    const leader = [...this.group.peers.values()].find(({ raft }) => raft.isLeader)
    if (leader === undefined) return
    for (let n = 0; n < 4; n++) this.#write(this.#randomPeer())
    for (let turns = this.random.int(0, 60); turns > 0; turns--) await undefined
    this.group.isolate(leader.id)
    await this.group.advance(this.random.int(0, 1_500))
  }

  #randomPeer(): Peer {
    return this.group.at(this.random.pick(ids))
  }

  #write(by: Peer): void {
    const cid = cidOf(this.#next++)
    this.outcomes.set(cid, 'pending')
    const reported = (fate: Outcome) => void this.outcomes.set(cid, fate)
    const failed = (err: unknown) =>
      reported(isClusterError(err) && err.code !== 'UNKNOWN_OUTCOME' ? 'not done' : 'unknown')
    this.#writes.push(by.consensus.logPin(pinOf(cid)).then(() => reported('done'), failed))
  }

  async #restart(id: string): Promise<void> {
    await this.group.stop(id)
    await this.group.advance(this.random.int(0, 3_000))
    await this.group.add(id)
  }
}

describe('writes under random faults', () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    test(`seed ${seed}: all peers have every acknowledged write, and no write that was reported as not applied`, async () => {
      const group = await Group.start(ids, { seed, waitForLeaderMs: 700 })
      const chaos = new Chaos(seed, group)
      for (let step = 0; step < STEPS; step++) await chaos.step()
      await chaos.end()
      const hashes = await Promise.all([...group.peers.values()].map(({ state }) => stateHash(state)))
      expect(new Set(hashes).size).toBe(1)
      const { state } = group.at('a')
      for (const [cid, fate] of chaos.outcomes) {
        const isThere = (await state.get(cid)) !== undefined
        if (fate === 'done') expect(isThere, cid).toBe(true)
        if (fate === 'not done') expect(isThere, cid).toBe(false)
        expect(fate).not.toBe('pending')
      }
    })
  }
})
