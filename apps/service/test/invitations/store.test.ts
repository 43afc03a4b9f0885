import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isClusterError } from '@cluster/interface'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { INVITATIONS_MAX, InvitationStore } from '../../src/invitations/store.ts'
import { hashOf, idOf } from '../../src/invitations/token.ts'
import { temporaryFolder } from '../folder.ts'

const DAY_MS = 86_400_000

function storage() {
  const file = join(temporaryFolder(), 'invitations.json')
  const time = { ms: 0 }
  const damage: unknown[] = []
  const deps = { file, self: 'self', clock: { now: () => time.ms }, scope: () => 'scope' }
  return { file, time, damage, open: () => InvitationStore.open(deps, (err) => void damage.push(err)) }
}

const outcomeOf = (redeeming: Promise<unknown>): Promise<unknown> =>
  redeeming.then(
    () => 'ok',
    (err: unknown) => (isClusterError(err, 'TOKEN_REFUSED') ? err.data.reason : err),
  )

it('across restarts and concurrent requests, a token admits its first peers until it ends, and no others', async () => {
  const peers = fc.array(fc.constantFrom('a', 'b', 'c', 'd'), { minLength: 1, maxLength: 4 })
  const step = fc.oneof({ arbitrary: peers, weight: 3 }, fc.constantFrom('restart', 'restart', 'revoke', 'expire'))
  const property = fc.property(fc.integer({ min: 1, max: 3 }), fc.array(step), async (uses, steps) => {
    const { open, time } = storage()
    let store = await open()
    const { id } = await store.add('token', { expiresAt: 10, uses })
    const admitted = new Set<string>()
    let isRevoked = false
    const expected = (peer: string) => {
      if (isRevoked) return 'revoked'
      if (admitted.size === uses && !admitted.has(peer)) return 'used'
      if (time.ms === 10) return 'expired'
      admitted.add(peer)
      return 'ok'
    }
    for (const each of steps) {
      if (each === 'restart') store = await open()
      else if (each === 'expire') time.ms = 10
      else if (each === 'revoke') isRevoked = (await store.revoke(id)) !== undefined
      else
        expect(await Promise.all(each.map((peer) => outcomeOf(store.redeem('token', peer))))).toEqual(
          each.map(expected),
        )
    }
    expect(store.list()).toMatchObject([{ usedBy: [...admitted] }])
  })
  await fc.assert(property, { numRuns: 15 })
})

it('knowing the ID of an invitation is not enough', async () => {
  const { open, file } = storage()
  const hash = idOf(hashOf('guess')).padEnd(64, '0')
  const stored = { hash, scope: 'scope', expiresAt: 10, uses: 1, usedBy: [], isRevoked: false }
  writeFileSync(file, JSON.stringify({ format: 1, invitations: [stored] }))
  const store = await open()
  expect(store.has(idOf(hash))).toBe(true)
  expect(await outcomeOf(store.redeem('guess', 'a'))).toBe('unknown')
})

it('a use or a revocation that cannot be stored fails', async () => {
  const { open, file } = storage()
  const store = await open()
  const { id } = await store.add('token', { expiresAt: 10, uses: 1 })
  mkdirSync(`${file}.tmp`)
  await expect(store.redeem('token', 'a')).rejects.toMatchObject({ code: 'DISK_FAILED' })
  await expect(store.revoke(id)).rejects.toMatchObject({ code: 'DISK_FAILED' })
  expect(store.list()).toMatchObject([{ state: 'open', usedBy: [] }])
})

it('an invitation is forgotten a day after its expiry, and a corrupt file voids all', async () => {
  const { open, file, time, damage } = storage()
  const store = await open()
  const { id } = await store.add('token', { expiresAt: 10, uses: 1 })
  time.ms = DAY_MS
  expect(store.list()).toMatchObject([{ state: 'expired' }])
  time.ms += 10
  expect([store.has(id), store.list()]).toEqual([false, []])
  writeFileSync(file, '{')
  expect((await open()).list()).toEqual([])
  expect(damage).toMatchObject([{ code: 'DATA_DAMAGED' }])
})

it('a full store drops a closed invitation for a new one, but never an open one', async () => {
  const { open, file } = storage()
  const invitations = Array.from({ length: INVITATIONS_MAX }, (_, n) => ({
    hash: hashOf(String(n)),
    scope: 'scope',
    expiresAt: 10,
    uses: 1,
    usedBy: [],
    isRevoked: n === 7,
  }))
  writeFileSync(file, JSON.stringify({ format: 1, invitations }))
  const store = await open()
  await store.add('one', { expiresAt: 10, uses: 1 })
  expect(store.list().filter(({ state }) => state === 'open')).toHaveLength(INVITATIONS_MAX)
  await expect(store.add('two', { expiresAt: 10, uses: 1 })).rejects.toMatchObject({ code: 'BUSY' })
})
