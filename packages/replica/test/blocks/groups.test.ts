import { pause } from '@cluster/runtime'
import { VirtualClock } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { UploadGroups } from '../../src/blocks/send/groups.ts'

const HANGS = 1e9

/** Uploads to destinations that answer after `ms`. */
function sender() {
  const clock = new VirtualClock()
  const start = clock.monotonic()
  const groups = new UploadGroups(clock)
  const calls: string[] = []
  const send = (ms: number, { peer = 'a', bytes = 1, signal = new AbortController().signal } = {}) => {
    const call = () => {
      calls.push(`${peer} at ${clock.monotonic() - start}`)
      return pause(clock, ms)
    }
    return groups.send(peer, bytes, call, { signal })
  }
  const sent = () => [...Map.groupBy(calls, String)].map(([when, { length }]) => `${length} to ${when}`)
  return { clock, groups, send, sent }
}

it.each([
  ['a lone upload never waits', 10, [0, 11, 22], ['1 to a at 0', '1 to a at 11', '1 to a at 22']],
  ['uploads gather once they overlap', 10, [0, 5, 15, 35, 45], ['1 to a at 0', '2 to a at 20', '2 to a at 50']],
  [
    'a group does not wait for the answer of a far destination',
    80,
    [0, 10, 40, 60, 90, 110, 140],
    ['1 to a at 0', '2 to a at 50', '2 to a at 100', '2 to a at 150'],
  ],
  ['a group does not wait for a call that hangs', HANGS, [0, 10, 20], ['1 to a at 0', '2 to a at 50']],
])('%s', async (_, ms, arrivals, expected) => {
  const { clock, send, sent } = sender()
  for (const at of arrivals) clock.schedule(at, () => void send(ms))
  await clock.advance(300)
  expect(sent()).toEqual(expected)
})

it('a group waits for a destination that has become slow, for at most a second', async () => {
  const { clock, send, sent } = sender()
  for (const ms of [0, 5_000]) void send(ms)
  clock.schedule(4_990, () => void send(HANGS))
  for (const at of [5_100, 5_200, 5_300]) clock.schedule(at, () => void send(HANGS))
  await clock.advance(7_000)
  expect(sent().slice(2)).toEqual(['1 to a at 5100', '2 to a at 6100'])
})

it('neither another destination, a larger upload nor a full group waits', () => {
  const { send, sent } = sender()
  void send(HANGS)
  void send(HANGS, { peer: 'b' })
  void send(HANGS, { bytes: 300_000 })
  for (let n = 0; n < 65; n++) void send(HANGS)
  for (let n = 0; n < 4; n++) void send(HANGS, { peer: 'b', bytes: 200_000 })
  expect(sent()).toEqual(['66 to a at 0', '4 to b at 0'])
})

it('an upload fails or is cancelled alone, and is not sent once it is cancelled', async () => {
  const { clock, groups, send, sent } = sender()
  const control = new AbortController()
  const refused = () => Promise.reject(new Error('refused'))
  const outcomes = Promise.allSettled([send(10), send(10, control), groups.send('a', 1, refused, {}), send(10)])
  control.abort()
  await clock.advance(100)
  expect((await outcomes).map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'rejected', 'fulfilled'])
  expect(sent()).toEqual(['1 to a at 0', '1 to a at 20'])
})
