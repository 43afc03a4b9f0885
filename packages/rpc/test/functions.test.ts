import { empty, int, text } from '@cluster/msgpack'
import { describe, expect, test } from 'vitest'
import { answers, callers, defineMethods, unary } from '../src/index.ts'

const methods = defineMethods({
  'Math.Double': unary({ as: 'double', arg: int(), reply: int(), access: 'open' }),
  'Math.Name': unary({ as: 'name', arg: empty(), reply: text(), access: 'open' }),
  'Math.Nameless': unary({ arg: int(), reply: int(), access: 'open' }),
})
const { signal } = new AbortController()

describe('a method with a function name', () => {
  test('has a stub that takes an argument only if the method does', async () => {
    const calls: unknown[] = []
    const remote = callers<typeof methods>(
      {
        call: async (...call) => {
          calls.push(call)
          return undefined as never // the replies are not used
        },
      },
      methods,
    )
    expect(Object.keys(remote)).toEqual(['double', 'name'])
    await remote.double('peer', 21, { signal })
    await remote.name('peer', { signal })
    expect(calls).toEqual([
      ['peer', 'Math.Double', 21, { signal }],
      ['peer', 'Math.Name', undefined, { signal }],
    ])
  })

  test('is handled by a function that receives the caller', async () => {
    const local = {
      factor: 2,
      async double(n: number) {
        return n * this.factor
      },
      name: async ({ from }: { from: string }) => `for ${from}`,
    }
    const handlers = answers(methods, () => local)
    expect(Object.keys(handlers)).toEqual(['Math.Double', 'Math.Name'])
    const context = { from: 'peer', signal }
    expect(await handlers['Math.Double'](21, context)).toBe(42)
    expect(await handlers['Math.Name'](undefined, context)).toBe('for peer')
  })

  test('fails while the local implementation is unavailable', async () => {
    const handlers = answers(methods, () => {
      throw new Error('starting')
    })
    await expect(handlers['Math.Double'](1, { from: 'peer', signal })).rejects.toThrow('starting')
  })
})
