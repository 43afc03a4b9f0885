import { expect, it } from 'vitest'
import { State } from './state.ts'

const idOf = (n: number) => `${n}`.padStart(16, '0')

it('an issued token can have 10,000 descendants, and purging one makes room', () => {
  const state = new State()
  const create = (n: number, ...ancestors: number[]) => {
    const token = { id: idOf(n), account: 'alice', label: '', scopes: [], createdAt: 1, hash: '0'.repeat(64) }
    const origin = ancestors.length > 0 && { ancestors: ancestors.map(idOf) }
    return state.apply({ type: 'token', token: { ...token, ...origin } }).refusal?.code
  }
  state.apply({ type: 'account', account: { name: 'alice', createdAt: 1, quota: {} } })
  for (const root of [0, 1]) create(root)
  for (let n = 2; n < 10_002; n++) create(n, 0)
  expect([create(20_000, 0, 2), create(20_001, 1)]).toEqual(['ACCESS_DENIED', undefined])
  state.apply({ type: 'purge', ids: [idOf(0), idOf(3)] })
  expect([...state.stored.keys()].filter((key) => key.endsWith(idOf(3)))).toEqual([])
  expect(create(20_000, 0, 2)).toBeUndefined()
})
