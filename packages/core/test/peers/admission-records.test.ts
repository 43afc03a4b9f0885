import { ADMISSIONS_MAX } from '@cluster/peer-kit/rpc'
import { MemoryLogger } from '@cluster/testkit'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { AdmissionRecords } from '../../src/membership/peers/admission-records.ts'
import { PEERS, World } from '../support/world.ts'

const empty = () =>
  new AdmissionRecords({ file: { files: undefined, name: '' }, secretId: '', logger: new MemoryLogger() })

it('the latest decision about a peer survives the merge of all earlier copies, in any order', () => {
  const decisions = fc.array(fc.tuple(fc.constantFrom('admit', 'remove'), fc.integer()), { minLength: 1 })
  fc.assert(
    fc.property(decisions, (decided) => {
      const [writer, reader] = [empty(), empty()]
      const copies = decided.map(([decision, rank]) => {
        writer[decision]('a')
        return { counts: writer.counts, rank }
      })
      for (const { counts } of copies.sort((x, y) => x.rank - y.rank)) reader.merge(counts)
      const last = decided.at(-1)?.[0]
      expect([reader.isAdmitted('a'), reader.isRemoved('a')]).toEqual([last === 'admit', last === 'remove'])
    }),
  )
})

it('too many records displace the oldest admission, and no removal', () => {
  const records = empty()
  records.remove('removed')
  records.merge(Object.fromEntries(Array.from({ length: ADMISSIONS_MAX }, (_, i) => [`peer ${i}`, 0])))
  expect([records.removed, records.isAdmitted('peer 0'), records.isAdmitted('peer 1')]).toEqual([
    ['removed'],
    false,
    true,
  ])
})

it('a removed peer cannot admit itself through a member that took it for a member', async () => {
  const world = await World.start(3)
  const [, other, removed] = PEERS
  await world.run(world.first.cluster.peerRemove(removed))
  const claim = (from: string) =>
    world.first.local.admissions({ [removed]: 2 }, { from, signal: new AbortController().signal })
  expect([await claim(removed), await claim(other)]).toMatchObject([{ [removed]: 1 }, { [removed]: 2 }])
  await world.stop()
})
