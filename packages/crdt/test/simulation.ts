import assert from 'node:assert/strict'
import { decodeNode, type Level } from '../src/index.ts'
import { contentInGo, expectedContent } from './model.ts'
import { bytes, contentOf, type Member, text, World } from './world.ts'

const MOVED = ' moved at '
const NAMES = ['a', 'b', 'c', 'd']
const CONTESTED = ['/x', '/y', '/xy']

/** A consumer of a replica's changes that, like a pin store, loses the latest ones in a crash. */
const mirrorOf = (changes: Member['changes']) => {
  const mirror = new Map(changes.map(({ key, value }) => [key, text(value)]))
  return Object.fromEntries([...mirror].filter(([, value]) => value !== undefined))
}

/** Runs random writes, moves, partitions and crashes, heals everything, and checks the outcome. Returns the acknowledged writes. */
export async function simulate(seed: number, steps: number): Promise<number> {
  const world = new World(seed)
  const { random, members } = world
  world.lossRate = random.pick([0, 0.1, 0.5])
  world.delayMs = [1, random.pick([5, 300])]
  const down = new Map<string, { disk?: Level; changes: Member['changes'] }>(
    NAMES.map((name) => [name, { changes: [] }]),
  )
  const acknowledged = new Map<string, string | undefined>()
  const start = async (name: string) => {
    const { disk, changes = [] } = down.get(name) ?? {}
    down.delete(name)
    const batching = random.chance(0.4) ? { maxBatchSize: 3, maxBatchAgeMs: 2_000 } : {}
    const member = await world.start(name, { rebroadcastIntervalMs: 3_000, ...batching }, disk)
    const replayed = await member.store.changesAfter(changes.length)
    assert.ok(replayed)
    member.changes.unshift(
      ...changes,
      ...replayed.filter(({ sequence }) => !member.changes.some((one) => one.sequence === sequence)),
    )
  }
  const write = (member: Member, key: string, value: string | undefined, onDone = () => {}) =>
    member.replica.write([{ key, value: value === undefined ? undefined : bytes(value) }]).then(() => {
      if (members.get(member.name) === member) onDone()
    })
  const move = ({ store, replica }: Member, key: string, step: number) => {
    const replaces = store.get(key)
    if (replaces !== undefined) void replica.write([{ key, value: bytes(text(replaces) + MOVED + step), replaces }])
  }
  for (let step = 0; step < steps; step++) {
    const name = random.pick(NAMES)
    const member = members.get(name)
    const choice = random.next()
    const value = `${step}`
    if (member === undefined) await start(name)
    else if (choice < 0.3) void write(member, random.pick(CONTESTED), value)
    else if (choice < 0.45) void write(member, random.pick(CONTESTED), undefined)
    else if (choice < 0.7) void write(member, `/kept/${step}`, value, () => acknowledged.set(`/kept/${step}`, value))
    else if (choice < 0.75) {
      await write(member, `/removed/${step}`, value)
      void write(member, `/removed/${step}`, undefined, () => acknowledged.set(`/removed/${step}`, undefined))
    } else if (choice < 0.9) world.partitions.set(name, random.int(0, 1))
    else {
      void write(member, `/kept/${step}`, value, () => acknowledged.set(`/kept/${step}`, value))
      for (let turns = random.int(0, 60); turns > 0; turns--) await undefined
      const changes = member.changes.slice(0, Math.max(0, member.changes.length - random.int(0, 5)))
      down.set(name, { changes, disk: await world.crash(member) })
    }
    const mover = members.get(random.pick(NAMES))
    if (mover !== undefined) move(mover, random.pick(CONTESTED), step)
    if (random.chance(0.6)) await world.clock.advance(random.int(0, 400))
  }
  world.partitions.clear()
  for (const name of [...down.keys()]) await start(name)
  await world.clock.advance(3_000)
  const all = [...members.values()]
  const headsOf = ({ store }: Member) => store.dag.state.heads.toSorted().join()
  const isIdle = ({ replica, store }: Member) => replica.isSynced && !store.isCorrectionDue
  await world.until(() => all.every(isIdle) && new Set(all.map(headsOf)).size === 1, 600_000, 500)
  for (const member of all) await check(member, acknowledged)
  await Promise.all(all.map(({ replica }) => replica.stop()))
  return acknowledged.size
}

async function check({ store, changes }: Member, acknowledged: ReadonlyMap<string, string | undefined>): Promise<void> {
  const nodes = (await Array.fromAsync(store.dag.nodes())).flat().map(([, node]) => decodeNode(node))
  const content = await contentOf(store)
  assert.deepEqual(content, expectedContent(nodes))
  assert.deepEqual(content, contentInGo(nodes), 'a Go peer has other content')
  const withoutMoves = nodes.map(({ delta, ...node }) => ({
    ...node,
    delta: {
      ...delta,
      elements: delta.elements.filter(({ value, origin }) => !origin && !text(value)?.includes(MOVED)),
    },
  }))
  const unmoved = Object.fromEntries(Object.entries(content).map(([key, value]) => [key, value?.split(MOVED)[0]]))
  assert.deepEqual(unmoved, contentInGo(withoutMoves), 'a move has changed the outcome of the other writes')
  assert.deepEqual(mirrorOf(changes), content, 'the changes do not add up to the content')
  assert.deepEqual(
    changes.map(({ sequence }) => sequence),
    changes.map((_, i) => i + 1),
  )
  for (const [key, value] of acknowledged) assert.equal(content[key], value, `the acknowledged write of ${key} is lost`)
  const linked = new Set(nodes.flatMap(({ links }) => links))
  assert.deepEqual(
    store.dag.state.heads.toSorted(),
    nodes.flatMap(({ id }) => (linked.has(id) ? [] : id)),
  )
}
