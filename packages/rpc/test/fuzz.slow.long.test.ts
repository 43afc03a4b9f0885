import { int, text } from '@cluster/msgpack'
import { misuse, SeededRandom, usedMemory, withDamagedTail } from '@cluster/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { keptProtocol, keptStreamingProtocol, serviceIdCodec } from '../src/header.ts'
import { collect, echoes, PROTOCOL } from './echo.ts'

const ROUNDS = 80
/** Number of concurrent corrupt calls from one caller. */
const STREAMS = 12
const TIMEOUTS = { argMs: 2_000, stallMs: 2_000, pauseMs: 2_000, lingerMs: 1_000 }
const MEMORY_MORE_MAX = 32 << 20

const call = (service: string, method: string, ...args: Uint8Array[]): Uint8Array =>
  Buffer.concat([serviceIdCodec.encode({ service, method }), ...args])

const valid = [
  call('Echo', 'Upper', text().encode('hello')),
  call('Echo', 'Secret', text().encode('hello')),
  call('Echo', 'Fail', text().encode('no')),
  call('Echo', 'Slow', Uint8Array.of(0x80)),
  call('Echo', 'Double', int().encode(1), int().encode(300), int().encode(70_000)),
  call('Echo', 'Count', int().encode(1_000)),
  call('Echo', 'Blocks', text().encode('x'.repeat(50_000)), text().encode('def')),
  call('Echo', 'Local'),
  call('Echo', 'Nope', text().encode('x')),
]

test('corrupt calls do not crash the server, exhaust its memory or block other callers', async () => {
  const echo = await echoes(3, { timeouts: TIMEOUTS })
  onTestFinished(() => echo.stop())
  const [, target, rogue] = echo.hosts
  if (target === undefined || rogue === undefined) throw new Error('three nodes')
  const before = await usedMemory()
  for (let round = 1; round <= ROUNDS; round++) {
    const attack = async (n: number): Promise<void> => {
      const random = new SeededRandom(round * 1_000 + n)
      const message = random.pick(valid)
      const corrupt = random.chance(0.2) ? message : withDamagedTail(random, message, valid)
      const protocol = random.pick([PROTOCOL, keptProtocol(PROTOCOL), keptStreamingProtocol(PROTOCOL)])
      const bytes = random.chance(0.2) ? Buffer.concat([random.pick(valid), corrupt]) : corrupt
      await misuse(await rogue.dialProtocol(target.peerId, protocol), bytes, random, { mayPause: true })
    }
    // A stream that the server has already reset may fail to open or to accept writes.
    const attacks = Array.from({ length: STREAMS }, (_, n) => attack(n).catch(() => {}))
    const others = [
      echo.client.call(echo.peer, 'Echo.Upper', `${round}`, { timeoutMs: 2_000 }),
      collect(echo.client.stream(echo.peer, 'Echo.Double', [round, 2], { timeoutMs: 2_000 })),
    ]
    expect(await Promise.all(others), `round ${round}`).toEqual([`${round}`, [2 * round, 4]])
    await Promise.all(attacks)
  }
  expect((await usedMemory()) - before).toBeLessThan(MEMORY_MORE_MAX)
  // Calls without a timeout end when their caller disconnects.
  await rogue.stop()
  await echo.noCalls()
})
