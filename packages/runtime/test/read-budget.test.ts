import { expect, it } from 'vitest'
import { systemClock } from '../src/index.ts'
import { ReadBudget } from '../src/read-budget.ts'

const CHUNK = new Uint8Array(256 << 10)
const NEXT = ['1', '2', '3', '4', '5', '6', '7', '8']

function setUp(budgetBytes = 512 << 20) {
  const time = { now: 0 }
  const budget = new ReadBudget({ ...systemClock, monotonic: () => time.now })
  const open = () => {
    const control = new AbortController()
    const reads: string[] = []
    const source = async (cid: string) => {
      reads.push(cid)
      return cid === 'page' ? CHUNK.subarray(0, 100) : CHUNK
    }
    return { read: budget.open(source, { signal: control.signal, budgetBytes }), reads, control }
  }
  /** Starts downloads whose clients take no more than the first chunk. */
  const play = async (count: number) => {
    const players = []
    while (players.length < count) {
      const player = open()
      await player.read('page')
      player.reads.length = 0
      player.read.prefetch?.(NEXT)
      await player.read('0')
      player.read.reserve?.(2)
      players.push(player)
    }
    return players
  }
  return { budget, time, open, play }
}

it('admits hundreds of slow downloads, which share 32 MiB of read-ahead', async () => {
  const players = await setUp().play(600)
  expect(players.flatMap(({ reads }) => reads)).toHaveLength(600 + 128)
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
  const { play } = setUp(4 << 20)
  for (let i = 0; i < 50; i++) {
    const [player] = await play(1)
    expect(player?.reads).toHaveLength(9)
    player?.control.abort()
  }
})

it('gives the read-ahead of a paused download to another, and then reads its blocks one at a time', async () => {
  const { play, time } = setUp()
  const [paused] = await play(16)
  time.now += 2_000
  expect((await play(1))[0]?.reads).toHaveLength(9)
  paused?.read.prefetch?.(NEXT)
  await paused?.read('1')
  expect(paused?.reads.slice(9)).toEqual(['1'])
})

it('reads a block again if reading it ahead has failed', async () => {
  const replies = [Promise.reject(new Error('down')), Promise.resolve(CHUNK)]
  const read = new ReadBudget(systemClock).open(async () => replies.shift() ?? CHUNK, new AbortController())
  read.prefetch?.(['1'])
  await read('0')
  await expect(read('1')).resolves.toBe(CHUNK)
})

it('reads ahead in runs of about half of the blocks that it is told of', async () => {
  const { read, reads } = setUp().open()
  const runs: number[] = []
  for (let next = 0; next < 9; next++) {
    read.prefetch?.(NEXT.map((_, i) => String(next + i)))
    runs.push(reads.splice(0).length)
    await read(String(next))
  }
  expect(runs).toEqual([8, 0, 0, 0, 4, 0, 0, 0, 4])
})
