import { settle } from '@cluster/testkit'
import { describe, expect, test } from 'vitest'
import { CallLimiter, GO_CONCURRENCY } from '../src/call-limiter.ts'

const never = new AbortController().signal
const toGo = (): CallLimiter => new CallLimiter(32, () => false)

describe('concurrent calls to one peer', () => {
  test('total at most the 64 streams that Go allows', () => {
    const { unary, list, upload } = GO_CONCURRENCY
    expect(unary + list + upload).toBeLessThanOrEqual(64)
  })

  test('run up to the limit, and the rest follow in order', async () => {
    const limiter = toGo()
    const held: (() => void)[] = []
    const order: number[] = []
    for (let i = 0; i < 100; i++) {
      void limiter.take('a', never).then((giveBack) => {
        order.push(i)
        held.push(giveBack)
      })
    }
    await settle()
    expect(order.length).toBe(32)
    while (held.length > 0) {
      held.shift()?.()
      await settle()
    }
    expect(order).toEqual(Array.from({ length: 100 }, (_, i) => i))
  })

  test('have a higher limit for TypeScript peers', async () => {
    const limiter = new CallLimiter(32, (peer) => peer === 'a')
    for (let i = 0; i < 256; i++) await limiter.take('a', never)
    let isNext = false
    void limiter.take('a', never).then(() => {
      isNext = true
    })
    await settle()
    expect(isNext).toBe(false)
  })

  test('do not wait for calls to another peer', async () => {
    const limiter = toGo()
    for (let i = 0; i < 40; i++) void limiter.take('a', never)
    await expect(limiter.take('b', never)).resolves.toBeTypeOf('function')
  })

  test('leave the queue when their signal aborts', async () => {
    const limiter = toGo()
    const first = await limiter.take('a', never)
    for (let i = 1; i < 32; i++) await limiter.take('a', never)
    const abort = new AbortController()
    const gone = limiter.take('a', abort.signal)
    const next = limiter.take('a', never)
    abort.abort(new Error('enough'))
    await expect(gone).rejects.toThrow('enough')
    first()
    await expect(next).resolves.toBeTypeOf('function')
  })

  test('release a slot only once', async () => {
    const limiter = toGo()
    const held = await Promise.all(Array.from({ length: 32 }, () => limiter.take('a', never)))
    let more = 0
    for (let i = 0; i < 3; i++) void limiter.take('a', never).then(() => more++)
    held[0]?.()
    held[0]?.()
    await settle()
    expect(more).toBe(1)
  })

  test('are rejected when the queue is full', async () => {
    const limiter = toGo()
    for (let i = 0; i < 32 + 4_096; i++) void limiter.take('a', never)
    await expect(limiter.take('a', never)).rejects.toMatchObject({ code: 'BUSY' })
  })
})
