import { VirtualClock } from '@cluster/testkit'
import { expect, it, vi } from 'vitest'
import { uploadGroups } from '../../src/blocks/send/groups.ts'

function pendingCalls() {
  const clock = new VirtualClock()
  const groups = uploadGroups(clock)
  const answers: PromiseWithResolvers<string>[] = []
  const call = () => {
    const answer = Promise.withResolvers<string>()
    answers.push(answer)
    return answer.promise
  }
  const send = (peer = 'a') => groups.call({ peer, send: call })
  const untilStarted = (count: number) => vi.waitFor(() => expect(answers).toHaveLength(count), { interval: 1 })
  return { clock, answers, send, untilStarted }
}

it('sends the next group when the last is answered, without any time passing, and fails an upload alone', async () => {
  const { answers, send, untilStarted } = pendingCalls()
  const first = send()
  await untilStarted(1)
  const next = Promise.allSettled([send(), send()])
  answers[0]?.resolve('first')
  await untilStarted(3)
  answers[1]?.reject('refused')
  answers[2]?.resolve('third')
  expect([await first, ...(await next)]).toMatchObject(['first', { reason: 'refused' }, { value: 'third' }])
})

it('keeps several groups in flight to a distant destination, although another is near', async () => {
  const { clock, answers, send, untilStarted } = pendingCalls()
  const first = send('near')
  await untilStarted(1)
  answers[0]?.resolve('quick')
  await first
  void send('distant')
  await untilStarted(2)
  void send('distant')
  await clock.advance(49)
  expect(answers).toHaveLength(2)
  await clock.advance(1)
  await untilStarted(3)
})

it('waits longer for a destination that has answered quickly before, and is only busy', async () => {
  const { clock, answers, send, untilStarted } = pendingCalls()
  const first = send()
  await untilStarted(1)
  answers[0]?.resolve('quick')
  await first
  void send()
  await untilStarted(2)
  void send()
  await clock.advance(499)
  expect(answers).toHaveLength(2)
  await clock.advance(1)
  await untilStarted(3)
})
