import { SeededRandom, VirtualClock } from '@cluster/testkit'
import { MemoryLevel } from 'memory-level'
import { type Change, type CrdtConfig, CrdtStore, type CrdtTransport, type Level, MerkleCrdt } from '../src/index.ts'

export const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)
export const text = (value: Uint8Array | undefined): string | undefined => value && new TextDecoder().decode(value)
export const newLevel = (): Level => new MemoryLevel<string, Uint8Array>({ valueEncoding: 'view' })

export async function contentOf(store: CrdtStore): Promise<Record<string, string | undefined>> {
  const entries = (await Array.fromAsync(store.entries())).flat()
  return Object.fromEntries(entries.map(([key, value]) => [key, text(value)]))
}

export interface Member {
  readonly name: string
  readonly level: Level
  readonly store: CrdtStore
  readonly replica: MerkleCrdt
  readonly changes: Change[]
}

/** Replicas in virtual time, on a network that delays, reorders, duplicates and loses messages. */
export class World {
  readonly clock = new VirtualClock()
  readonly random: SeededRandom
  readonly members = new Map<string, Member>()
  /** Members reach each other only within the same partition. The default is 0. */
  readonly partitions = new Map<string, number>()
  /** CIDs that nobody delivers. */
  readonly withheld = new Set<string>()
  lossRate = 0
  delayMs: readonly [number, number] = [10, 10]

  constructor(seed = 1) {
    this.random = new SeededRandom(seed)
  }

  async start(name: string, config: Partial<CrdtConfig> = {}, level = newLevel()): Promise<Member> {
    const store = await CrdtStore.open(level)
    const changes: Change[] = []
    const { clock, random } = this
    const onFatal = (err: unknown) => {
      throw err
    }
    const transport = this.#transport(() => member)
    const onChange = (some: readonly Change[]) => void changes.push(...some)
    const replica = new MerkleCrdt({ store, transport, onChange, onFatal, clock, random, ...config })
    const member: Member = { name, level, store, replica, changes }
    this.members.set(name, member)
    return member
  }

  /** Cuts a member off in the middle of whatever it is doing, and returns what its disk holds at that moment. */
  async crash({ name, level, replica }: Member): Promise<Level> {
    this.members.delete(name)
    const entries = await level.iterator().all()
    await replica.stop()
    const disk = newLevel()
    await disk.batch(entries.map(([key, value]) => ({ type: 'put', key, value })))
    return disk
  }

  /** Advances the clock until `holds`, and returns the milliseconds that took. */
  async until(holds: () => boolean, limitMs = 600_000, stepMs = 20): Promise<number> {
    for (let ms = 0; ms <= limitMs; ms += stepMs) {
      if (holds()) return ms
      await this.clock.advance(stepMs)
    }
    throw new Error(`the condition is still false after ${limitMs} ms`)
  }

  #reachableFrom(member: Member): readonly Member[] {
    const partitionOf = ({ name }: Member) => this.partitions.get(name) ?? 0
    if (this.members.get(member.name) !== member) return []
    return [...this.members.values()].filter((other) => other !== member && partitionOf(other) === partitionOf(member))
  }

  #later(run: () => void): void {
    this.clock.schedule(this.random.int(...this.delayMs), run)
  }

  #transport(self: () => Member): CrdtTransport {
    return {
      broadcast: async (message) => {
        for (const { replica } of this.#reachableFrom(self())) {
          if (!this.random.chance(this.lossRate)) this.#later(() => replica.receive(message))
          if (this.random.chance(this.lossRate)) this.#later(() => replica.receive(message))
        }
      },
      fetch: (cid, signal) =>
        new Promise((resolve, reject) => {
          signal.addEventListener('abort', () => reject(signal.reason))
          const attempt = async () => {
            if (signal.aborted) return
            const sources = this.withheld.has(String(cid)) ? [] : this.#reachableFrom(self())
            const found = (await Promise.all(sources.map(({ replica }) => replica.block(cid)))).find(Boolean)
            if (found) resolve(found)
            else this.clock.schedule(2_000, attempt)
          }
          this.#later(attempt)
        }),
    }
  }
}
