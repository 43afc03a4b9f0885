import {
  type Entry,
  MemoryNetwork,
  MemoryStorage,
  RaftNode,
  type SnapshotMeta,
  type StateMachine,
  silentLogger,
  systemClock,
  systemRandom,
} from '@cluster/raft'

/** A replicated map. A command is `key=value` and returns the previous value. */
class ReplicatedMap implements StateMachine {
  readonly values = new Map<string, string>()
  #applied = 0

  appliedIndex(): number {
    return this.#applied
  }

  async apply(entries: readonly Entry[]): Promise<readonly (string | undefined)[]> {
    return entries.map(({ index, data }) => {
      this.#applied = index
      const [key = '', value = ''] = new TextDecoder().decode(data).split('=')
      const before = this.values.get(key)
      this.values.set(key, value)
      return before
    })
  }

  skipTo(index: number): void {
    this.#applied = index
  }

  async snapshot() {
    const bytes = new TextEncoder().encode(JSON.stringify([...this.values]))
    return {
      read: async function* () {
        yield bytes
      },
      close: async () => undefined,
    }
  }

  async restore(meta: SnapshotMeta, data: AsyncIterable<Uint8Array>): Promise<void> {
    const json = new TextDecoder().decode(Buffer.concat(await Array.fromAsync(data)))
    const values: [string, string][] = JSON.parse(json)
    this.values.clear()
    for (const [key, value] of values) this.values.set(key, value)
    this.#applied = meta.index
  }
}

const ids = ['anna', 'ben', 'cleo']
const network = new MemoryNetwork()
const nodes = ids.map((id) => {
  const map = new ReplicatedMap()
  const runtime = { clock: systemClock, random: systemRandom, logger: silentLogger }
  const deps = { storage: new MemoryStorage(), transport: network.transport(id), stateMachine: map, ...runtime }
  return { id, map, raft: new RaftNode(deps, { id }) }
})

// Each node of a new group writes the same first entry; after a restart `bootstrap` does nothing.
for (const { raft } of nodes) {
  await raft.bootstrap({ servers: ids.map((id) => ({ id, suffrage: 'voter' })) })
  await raft.start()
}

const leader = () => Promise.any(nodes.map((node) => node.raft.whenLeading().then(() => node)))

const write = async (text: string): Promise<unknown> => {
  const [replaced] = await (await leader()).raft.propose(new TextEncoder().encode(text))
  return replaced
}

await write('colour=red')
console.log('replaced', await write('colour=blue'))

// A linearizable read: a deposed leader cannot serve stale data.
const first = await leader()
await first.raft.readIndex()
console.log('colour is', first.map.values.get('colour'))

// A graceful stop transfers leadership, and the two remaining nodes continue.
await first.raft.stop()
nodes.splice(nodes.indexOf(first), 1)
console.log('replaced', await write('colour=green'))

const { commit } = (await leader()).raft.status()
for (const node of nodes) await node.raft.waitApplied(commit)
console.log('everywhere', nodes.map(({ map }) => map.values.get('colour')).join(', '))

for (const node of nodes) await node.raft.stop()
