import { ipfsPortOf } from '@cluster/peer-kit/ipfs'
import { FakeIpfs } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { spaceOf } from '../../src/capacity/space.ts'

const ownerOf = async () => 'user' as const
const freeBytes = async () => 2n

it.each([
  ['custom', {}, { isShared: false, isInProcess: false }],
  ['kubo', { ownerOf }, { isShared: true, isInProcess: false }],
  ['embedded', { isEmbedded: true }, { isShared: false, isInProcess: true }],
  ['shared embedded', { ownerOf, isEmbedded: true }, { isShared: true, isInProcess: true }],
])('the kind of a %s node decides what limits and reserves its space', async (_, kind, { isShared, isInProcess }) => {
  const fake = new FakeIpfs()
  const ipfs = ipfsPortOf(fake)
  Object.assign(fake, kind, { freeBytes })
  expect(ipfs.spaceLimit({ free: 1n, freeOnDisk: 2n })).toBe(isShared ? 2n : 1n)
  expect(ipfs.diskAdvice() === '').toBe(isInProcess)
  fake.repo = { repoSize: 998n, storageMax: 10_000n }
  const { reserve } = await spaceOf({ ipfs, freeBytes }, undefined, {})
  expect(reserve).toBe(isInProcess ? 500n : 50n)
})
