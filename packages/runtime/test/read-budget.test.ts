import { expect, it } from 'vitest'
import { systemClock } from '../src/index.ts'
import { Priority, ReadBudget } from '../src/read-budget.ts'

const MIB = 1 << 20
const CHUNK = new Uint8Array(256 << 10)

function setUp(budgetBytes = 512 * MIB) {
  const time = { now: 0 }
  const budget = new ReadBudget({ ...systemClock, monotonic: () => time.now })
  const open = () => {
    const control = new AbortController()
    const source = async (cid: string) => (cid === 'page' ? CHUNK.subarray(0, 100) : CHUNK)
    const buffer = { bytes: 0, release: () => void Object.assign(buffer, { bytes: 0 }) }
    return { read: budget.open(source, { signal: control.signal, budgetBytes }), buffer, control }
  }
  /** Starts downloads that read up to 8 MiB ahead, and whose clients take no more than the first chunk. */
  const play = async (count: number) => {
    const players = []
    while (players.length < count) {
      const player = open()
      await player.read('0')
      player.read.reserve?.(2)
      player.buffer.bytes = Math.min(8 * MIB, player.read.readAhead.allow(player.buffer))
      players.push(player)
    }
    return players
  }
  return { budget, time, open, play }
}

it('admits hundreds of slow downloads, which share 32 MiB of read-ahead', async () => {
  const players = await setUp().play(600)
  expect(players.reduce((sum, { buffer }) => sum + buffer.bytes, 0)).toBeCloseTo(32 * MIB)
})

it('shares the read-ahead equally, and leaves room for one more download', async () => {
  const { play } = setUp()
  const players = await play(4)
  for (const { read, buffer } of players) buffer.bytes = read.readAhead.allow(buffer)
  const sizes = [...players, ...(await play(1))].map(({ buffer }) => Math.round(buffer.bytes / MIB))
  expect(sizes).toEqual([6, 6, 6, 6, 5])
})

it('refuses only new long downloads when it is used up', async () => {
  const { open, play } = setUp(2.5 * 2 ** 20)
  const [first] = await play(3)
  await expect(play(1)).rejects.toMatchObject({ code: 'BUSY' })
  for (let i = 0; i < 100; i++) await open().read('page')
  await expect(first?.read('9')).resolves.toBe(CHUNK)
})

it('refuses no download because of those that have no limit', async () => {
  const { budget, play } = setUp(2.5 * 2 ** 20)
  for (let i = 0; i < 10; i++) await budget.open(async () => CHUNK, new AbortController())('0')
  await expect(play(3)).resolves.toHaveLength(3)
})

it('limits small downloads too', () => {
  expect(() => Array.from({ length: 5_000 }, setUp(1 << 20).open)).toThrow('queue is full')
})

it('takes back all that a download held when it ends', async () => {
  const { play } = setUp(20 * MIB)
  for (let i = 0; i < 50; i++) {
    const [player] = await play(1)
    expect(player?.buffer.bytes).toBe(8 * MIB)
    player?.control.abort()
  }
})

it('gives the read-ahead of paused downloads to another', async () => {
  const { play, time } = setUp()
  const paused = await play(8)
  expect((await play(1))[0]?.buffer.bytes).toBe(0)
  time.now += 2_000
  expect((await play(1))[0]?.buffer.bytes).toBeGreaterThan(6 * MIB)
  expect(paused[0]?.buffer.bytes).toBe(0)
})

it('raises the priority of a run once its download waits for it', async () => {
  const request = { bytesMax: MIB, isNeeded: false }
  const priorities: unknown[] = []
  const { readAhead } = new ReadBudget(systemClock).open(async () => CHUNK, {
    signal: new AbortController().signal,
    async pull(_cids, _bytesMax, demand) {
      priorities.push(demand.priority)
      request.isNeeded = true
      priorities.push(demand.priority)
      return [CHUNK]
    },
  })
  for (const _ of [0, 1]) await readAhead.pull(['0'], Object.assign(request, { isNeeded: false }))
  expect(priorities).toEqual([Priority.ahead, Priority.small, Priority.ahead, Priority.needed])
})
