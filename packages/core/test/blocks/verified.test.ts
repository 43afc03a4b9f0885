import { parseCid } from '@cluster/interface/forms'
import { VirtualClock } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { VerifiedBlocks } from '../../src/blocks/index.ts'

const CID = 'QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn'
const DAY = 86_400_000

it('lists a block under any of its CIDs for seven days, however often it is uploaded', async () => {
  const clock = new VirtualClock()
  const verified = new VerifiedBlocks({}, clock)
  for (let day = 0; day < 7; day++) {
    verified.begin('upload')(CID)
    expect(verified.has(parseCid(CID).toV1().toString())).toBe(true)
    await clock.advance(DAY)
  }
  expect(verified.has(CID)).toBe(false)
})

it.each(['damage', 'an outage'])('ignores a read that began before %s', (event) => {
  let outages = 0
  const verified = new VerifiedBlocks({ outageCount: () => outages }, new VirtualClock())
  const onIntact = verified.begin('check')
  if (event === 'damage') verified.clear()
  else outages++
  onIntact(CID)
  expect(verified.has(CID)).toBe(false)
})
