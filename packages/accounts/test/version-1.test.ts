import { createHash, hash } from 'node:crypto'
import { REQUEST_STATUSES } from '@cluster/interface'
import { expect, it } from 'vitest'
import type { Command } from '../src/index.ts'
import { State } from './state.ts'

/** What this test computes with the sources of release 8824fb13. It must never change. */
const DIGEST = 'af4629b92f1189142afd1ec099efade74b2f4906cf41794835145405793e31b9'
const operation = '0123456789ab pin 1 0 '

/** A pseudo-random command that depends on no library's generator. */
function commandAt(index: number): Command {
  const bytes = hash('sha256', `${index}`, 'buffer').values()
  const below = (n: number) => (bytes.next().value ?? 0) % n
  const pick = <T>(...values: readonly [T, ...T[]]): T => values[below(values.length)] ?? values[0]
  const [name, slot] = [pick('alice', 'bob'), below(9)]
  const target = { account: name, id: `${slot}`.repeat(12) }
  const known = { ...target, replicationFactorMin: -1, size: pick(undefined, below(12)) }
  const request = {
    ...known,
    cid: `bafkqaal${'bcd'[slot % 3]}`,
    metadata: {},
    origins: [],
    replicationFactorMax: -1,
    createdAt: index,
    ...(slot < 3 ? { name: 'site', keep: pick(1, 2) } : { name: '' }),
    mode: 'recursive' as const,
  }
  const put = { type: 'put', request, allocations: [], operation } as const
  const rare = pick<Command>(
    { type: 'account', account: { name, createdAt: 1, quota: { pins: 5, bytes: 20 } }, isRestore: true, operation },
    { type: 'quota', name, change: { pins: below(9), bytes: below(40) } },
    { type: 'token', token: { ...target, label: '', scopes: ['read'], createdAt: index, hash: '0'.repeat(64) } },
    { type: 'revoke', id: target.id, at: index },
  )
  return pick<Command>(
    { ...put, how: pick('create', 'update', 'extend', 'restore') },
    { ...put, how: 'create', replaces: `${below(9)}`.repeat(12) },
    { type: 'report', ...known, status: pick(...REQUEST_STATUSES) },
    { type: 'remove', ...target, operation },
    rare,
  )
}

it('a log of version 1 has the same outcomes and rows as in the release that wrote it', () => {
  const state = new State()
  const digest = createHash('sha256')
  for (let index = 1; index <= 5_000; index++) {
    digest.update(JSON.stringify(state.apply(commandAt(index))))
    if (index % 50 === 0) digest.update(JSON.stringify([...state.stored].sort()))
  }
  expect(digest.digest('hex')).toBe(DIGEST)
})
