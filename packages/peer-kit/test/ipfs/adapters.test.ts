import { type IpfsConnector, pinOf } from '@cluster/interface'
import { cidOf, FakeIpfs } from '@cluster/testkit'
import { describe, expect, it, vi } from 'vitest'
import { ipfsPortOf } from '../../src/ipfs/adapt.ts'

const a = cidOf('a')
const ownerOf = async () => 'user' as const
const KINDS = {
  custom: {},
  kubo: { ownerOf },
  embedded: { isEmbedded: true },
  'shared embedded': { ownerOf, isEmbedded: true },
}

function nodeOf(kind: keyof typeof KINDS, members: Partial<IpfsConnector> = {}) {
  const fake = new FakeIpfs()
  const ipfs = ipfsPortOf(fake)
  // Afterwards, as `start` would.
  Object.assign(fake, KINDS[kind], members)
  return { fake, ipfs }
}

describe.each([
  ['custom', { isShared: false, isInProcess: false }],
  ['kubo', { isShared: true, isInProcess: false }],
  ['embedded', { isShared: false, isInProcess: true }],
  ['shared embedded', { isShared: true, isInProcess: true }],
] as const)('the adapter of a %s node', (kind, { isShared, isInProcess }) => {
  it('claims unnamed pins only if nobody else can pin', async () => {
    const { ipfs } = nodeOf(kind)
    await ipfs.pin(pinOf(a))
    expect(await Array.fromAsync(ipfs.namedPins())).toHaveLength(isShared ? 0 : 1)
  })

  it('takes an orphan without a pin for lost only if nobody else can unpin', async () => {
    const { fake, ipfs } = nodeOf(kind)
    fake.blocks.set(a, Buffer.from('a'))
    expect(await ipfs.holdsOrphan(a, {})).toBe(isInProcess)
  })

  it('leaves the remains of a pin only to a node that keeps them', async () => {
    const { ipfs } = nodeOf(kind)
    expect(await ipfs.protectsRemains(pinOf(a), {})).toBe(false)
    await ipfs.pin(pinOf(a))
    expect(await ipfs.protectsRemains(pinOf(a), {})).toBe(isInProcess)
  })

  it('protects a lease as well as the connector allows', () => {
    const protections = (members: Partial<IpfsConnector>) =>
      [false, true].map((isShort) => nodeOf(kind, members).ipfs.leaseProtection({ isShort }))
    expect(protections({})).toEqual(['pin', isInProcess ? 'keep' : 'pin'])
    expect(protections({ canKeepBlocks: false })).toEqual(['pin', 'pin'])
    expect(protections({ keepsPins: true })).toEqual(['keep', 'keep'])
    expect(protections({ keepsPins: true, canKeepBlocks: false })).toEqual(['none', 'none'])
  })

  it.each([true, false])('waits for running pins only if they hold up a collection (%s)', async (pinsHoldUpGc) => {
    const { ipfs } = nodeOf(kind, { pinsHoldUpGc })
    const pinning = { awaitRunning: vi.fn(async () => {}), pause: vi.fn(async () => () => {}) }
    await ipfs.awaitCollectable(pinning, {})
    await ipfs.pauseForCollection(pinning, {})
    expect(pinning.awaitRunning).toHaveBeenCalledTimes(Number(pinsHoldUpGc))
    expect(pinning.pause).toHaveBeenCalledWith({ untilIdle: pinsHoldUpGc })
  })
})
