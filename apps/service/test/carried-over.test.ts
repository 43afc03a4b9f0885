import { encodePinRecord } from '@cluster/core'
import { nanosOf, PinKey, pinOf, publishedUntil } from '@cluster/interface'
import { expect, it } from 'vitest'
import { CarriedOver } from '../src/state/carried-over.ts'

it('a link ends when it would have, although `state restore` makes its pin permanent', async () => {
  const [cid, end] = ['bafkqaaa', 4e12]
  const shared = pinOf(cid, { metadata: { [PinKey.published]: cid }, expireAt: nanosOf(end) })
  const carried = new CarriedOver()
  await carried.read(ReadableStream.from([[encodePinRecord(shared)]]))
  expect(publishedUntil(carried.withLink(pinOf(cid)))).toBe(end)
})
