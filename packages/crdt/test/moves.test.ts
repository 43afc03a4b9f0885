import { describe, expect, test } from 'vitest'
import { type Committed, CrdtStore, type DagNode, decodeNode, type Write } from '../src/index.ts'
import { fromJson, toJson } from '../src/level.ts'
import { contentInGo } from './model.ts'
import { bytes, contentOf, type Member, newLevel, text, World } from './world.ts'

const KEY = '/k'
const put = (value: string, note?: string): Write => ({ key: KEY, value: bytes(value), note })
const remove = (note?: string): Write => ({ key: KEY, value: undefined, note })
const move = (from: string, to: string): Write => ({ ...put(to), replaces: bytes(from) })
const newStore = () => CrdtStore.open(newLevel())
const seen = ({ changes }: Committed) => changes.map(({ value, note }) => [text(value), note])
const nodesOf = async ({ dag }: CrdtStore): Promise<DagNode[]> =>
  (await Array.fromAsync(dag.nodes())).flat().map(([, node]) => decodeNode(node))

/** Two stores that share a value. Then one moves it twice, while a user writes to the other. */
async function conflict(write: Write) {
  const [mover, user] = [await newStore(), await newStore()]
  await user.merge((await mover.write([put('old')])).nodes)
  await mover.write([move('old', 'moving')])
  await mover.write([move('moving', 'moved')])
  await user.write([write])
  return { mover, user }
}

describe.each([
  ['a deletion', remove('op'), undefined],
  ['a new value', put('new', 'op'), 'new'],
])('a move loses against %s that it has not seen', (_, write, value) => {
  test('and neither appears for a moment nor hides the note', async () => {
    const { mover, user } = await conflict(write)
    expect(seen(await user.merge(await nodesOf(mover)))).toEqual([])
    expect(seen(await mover.merge(await nodesOf(user)))).toEqual([[value, 'op']])
  })

  test('in Go too, after a correction that a restart does not forget', async () => {
    const { mover, user } = await conflict(write)
    const level = newLevel()
    const crashed = await CrdtStore.open(level)
    await crashed.write([{ key: '/own', value: bytes('') }])
    await crashed.merge([...(await nodesOf(mover)), ...(await nodesOf(user))])
    const store = await CrdtStore.open(level)
    expect(await contentOf(store)).toEqual({ '/own': '', [KEY]: value })

    const correction = await store.correct()
    expect([seen(correction), store.isCorrectionDue]).toEqual([[], false])
    expect(contentInGo(await nodesOf(store))[KEY]).toBe(value)
    // Go unpins from IPFS at any tombstone, even if the key keeps a value.
    expect(correction.nodes.some(({ delta }) => delta.tombstones.length > 0)).toBe(value === undefined)
    // The correction links the user's write, so it is fetched first.
    expect(seen(await mover.merge(correction.nodes))).toEqual([[value, value ? undefined : 'op']])
  })

  test('also if an earlier release has merged it', async () => {
    const { mover, user } = await conflict(write)
    const level = newLevel()
    await (await CrdtStore.open(level)).merge([...(await nodesOf(mover)), ...(await nodesOf(user))])
    for (const key of await level.keys().all()) if (/^[ov]/.test(key)) await level.del(key)
    const { heads, completeHeads, height, lastIndexed } = fromJson<CrdtStore['dag']['state']>(
      level.getSync('dag') ?? bytes(''),
    )
    await level.put('dag', toJson({ heads, completeHeads, height, lastIndexed }))
    const store = await CrdtStore.open(level)
    expect(text(store.get(KEY))).toBe(value)
    expect((await store.changesAfter(store.sequence - 1))?.map((change) => text(change.value))).toEqual([value])
  })

  test('in an open batch', async () => {
    const [mover, user] = [await newStore(), await newStore()]
    await user.merge((await mover.write([put('old')])).nodes)
    await user.write([write], 500)
    const { nodes } = await mover.write([move('old', 'moved')], 500)
    expect([nodes.length, seen(await user.merge(nodes))]).toEqual([1, []])
    await mover.merge((await user.write([])).nodes)
    for (const store of [mover, user]) expect(text(store.get(KEY))).toBe(value)
  })

  test('on its own replica', async () => {
    const store = await newStore()
    await store.write([put('old')])
    await store.write([write, move('old', 'moved')])
    await store.write([move('old', 'moved')])
    expect(text(store.get(KEY))).toBe(value)
  })
})

test('a value in the open batch can be moved', async () => {
  const store = await newStore()
  await store.write([put('old')], 500)
  expect(seen(await store.write([move('old', 'moved')], 500))).toEqual([['moved', undefined]])
  expect(contentInGo(await nodesOf(store))).toEqual({ [KEY]: 'moved' })
})

test('a move counts although the node of its origin is lost', async () => {
  const [mover, late] = [await newStore(), await newStore()]
  await mover.write([put('old')])
  await late.merge((await mover.write([move('old', 'moved')])).nodes)
  expect(await contentOf(late)).toEqual({ [KEY]: 'moved' })
})

test('one node corrects many moves, and a replica that has never written does not write it', async () => {
  const world = new World()
  const keys = Array.from({ length: 200 }, (_, n) => `/${n}`)
  const [mover, user, follower] = [await world.start('mover'), await world.start('user'), await world.start('follower')]
  const writeAll = ({ replica }: Member, write: Write) => replica.write(keys.map((key) => ({ ...write, key })))
  await writeAll(mover, put('old'))
  await world.clock.advance(1_000)
  world.partitions.set('user', 1)
  await writeAll(mover, move('old', 'moved'))
  await writeAll(user, remove())
  await follower.store.merge([...(await nodesOf(mover.store)), ...(await nodesOf(user.store))])
  await follower.replica.write([])
  await world.clock.advance(30_000)
  expect(await nodesOf(follower.store)).toHaveLength(3)

  world.partitions.clear()
  await world.clock.advance(300_000)
  for (const { store, replica } of world.members.values()) {
    const nodes = await nodesOf(store)
    expect([nodes.length, contentInGo(nodes), await contentOf(store)]).toEqual([4, {}, {}])
    await replica.stop()
  }
})
