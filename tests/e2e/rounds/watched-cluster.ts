import { expect } from 'vitest'
import { within } from '../src/checks.ts'
import { Elections } from '../src/elections.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf, expectPins, pin, SteadyWriter } from '../src/pins.ts'
import type { Tally } from './tally.ts'

const CLIENTS = 32
/** Timeout for each step of a scenario, generous enough for a busy machine. */
const TIMEOUT_MS = 60_000

/** Tracks a cluster during a scenario: its members, acknowledged pins and leaders. */
export class WatchedCluster {
  readonly #name: string
  readonly #pinsPerSecond: number
  /** For each member, the length that its log output had when it joined this cluster. */
  readonly #members = new Map<Peer, number>()
  readonly #acknowledged = new Set<string>()
  readonly #elections = new Elections()
  /** For each starting peer, the pins that were acknowledged before it started. */
  readonly #starting = new Map<Peer, ReadonlySet<string>>()
  #writer: SteadyWriter | undefined
  #slowestMs = 0

  constructor(name: string, pinsPerSecond: number) {
    this.#name = name
    this.#pinsPerSecond = pinsPerSecond
  }

  get members(): Peer[] {
    return [...this.#members.keys()]
  }

  /** All pins that were acknowledged so far. */
  get acknowledged(): Set<string> {
    return new Set([...this.#acknowledged, ...(this.#writer?.acknowledged ?? [])])
  }

  /** Starts tracking a peer as a member. Log output that the peer wrote earlier is ignored. */
  enter(peer: Peer): void {
    this.#members.set(peer, peer.log.length)
  }

  leave(peer: Peer): void {
    this.#elections.read(peer.log.slice(this.#members.get(peer)))
    this.#members.delete(peer)
  }

  /** Writes pins as fast as the peer accepts them. */
  async pinMany(peer: Peer, count: number): Promise<void> {
    const cids = Array.from({ length: count }, (_, n) => cidOf(`${this.#name}, early ${n}`)).values()
    const client = async () => {
      for (const cid of cids) {
        await pin(peer, cid)
        this.#acknowledged.add(cid)
      }
    }
    await Promise.all(Array.from({ length: CLIENTS }, client))
  }

  /** Starts writing pins continuously through all running members. */
  startWriting(): void {
    this.#writer = new SteadyWriter(() => this.members.filter((peer) => peer.running), this.#name, this.#pinsPerSecond)
  }

  /** Waits until some more pins are acknowledged. */
  async makesProgress(): Promise<void> {
    const before = this.acknowledged.size
    await within(TIMEOUT_MS, this.members, async () =>
      expect(this.acknowledged.size, `pins acknowledged by ${this.#name}`).toBeGreaterThan(before + 10),
    )
  }

  start(peer: Peer, ...args: readonly string[]): void {
    this.#starting.set(peer, this.acknowledged)
    peer.start({ args, isSupervised: true })
  }

  /** Waits until the peers are READY, and checks that each has every pin acknowledged before it started. */
  async ready(...peers: readonly Peer[]): Promise<void> {
    const from = performance.now()
    const check = async (peer: Peer) => {
      await peer.ready(TIMEOUT_MS)
      await expectPins(peer, this.#starting.get(peer) ?? [])
      this.#starting.delete(peer)
    }
    await Promise.all(peers.map(check))
    this.#slowestMs = Math.max(this.#slowestMs, performance.now() - from)
  }

  /** Waits until all members have the same peerset, with exactly these peers. */
  async agreesOnPeerset(): Promise<void> {
    const ids = this.members.map(({ id }) => id).sort()
    await within(TIMEOUT_MS, this.members, async () => {
      for (const peer of this.members) {
        const { cluster_peers: known }: { cluster_peers: string[] } = JSON.parse(await read(peer, '/id'))
        expect(known.sort(), `members of ${this.#name} by ${peer.name}`).toEqual(ids)
      }
    })
  }

  /** Stops writing and waits until all members have the same pinset. */
  async close(): Promise<Tally> {
    await this.#writer?.stop()
    const acknowledged = [...this.acknowledged]
    let lost: readonly string[] = []
    let isEqual = false
    const compare = async () => {
      const texts = await Promise.all(this.members.map((peer) => read(peer, '/allocations').catch(String)))
      const lists = texts.map((text) => new Set(text.match(/\bbaf\w+/g)))
      lost = acknowledged.filter((cid) => lists.some((list) => !list.has(cid)))
      isEqual = new Set(texts).size === 1
      expect({ lost: lost.length, isEqual }).toEqual({ lost: 0, isEqual: true })
    }
    await within(TIMEOUT_MS / 2, this.members, compare).catch(() => undefined)
    for (const peer of this.members) this.leave(peer)
    return {
      acknowledged: acknowledged.length,
      lost: lost.length,
      unequal: isEqual ? 0 : 1,
      leadersPerTerm: this.#elections.leadersPerTerm,
      elections: this.#elections.count,
      restarts: 0,
      slowestMs: this.#slowestMs,
    }
  }
}

async function read(peer: Peer, path: string): Promise<string> {
  const response = await fetch(`${peer.restUrl}${path}`, { signal: AbortSignal.timeout(30_000) })
  const text = await response.text()
  if (!response.ok) throw new Error(`${path} on ${peer.name}: ${response.status} ${text}`)
  return text
}
