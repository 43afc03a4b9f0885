import { expect, it } from 'vitest'
import { fromSeed, invitedBySeed } from '../../src/init/from-seed.ts'

const SEED = 'a'.repeat(32)
const idOf = async (seed: string) => (await fromSeed({ seed, index: '7', expect: undefined }))?.identity.id ?? ''

it("the peers of the daemon's seed count as invited only if it is told so", async () => {
  expect(invitedBySeed({ CLUSTER_IDENTITYSEED: SEED })).toBeUndefined()
  const isInvited = invitedBySeed({ CLUSTER_IDENTITYSEED: `${SEED}\n`, CLUSTER_INVITESEEDED: 'true' })
  expect([await isInvited?.(await idOf(SEED)), await isInvited?.(await idOf('b'.repeat(32)))]).toEqual([true, false])
})
