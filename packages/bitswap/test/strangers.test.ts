import { rawBlock } from '@cluster/connector-kit/testing'
import { settle } from '@cluster/testkit'
import { CID } from 'multiformats/cid'
import { expect, it, vi } from 'vitest'
import { PARTIAL_BYTES_MAX, PartialMessages } from '../src/partial-messages.ts'
import { Responder, STRANGER_WANTS_MAX } from '../src/responder.ts'

it('resets the stream with the oldest incomplete message when the memory is used up', () => {
  const messages = new PartialMessages()
  const [finished, oldest, newest] = [{ abort: vi.fn() }, { abort: vi.fn() }, { abort: vi.fn() }]
  messages.add(finished, PARTIAL_BYTES_MAX)
  messages.end(finished)
  messages.add(oldest, 1)
  messages.add(newest, PARTIAL_BYTES_MAX - 1)
  messages.add(oldest, 1)
  expect([finished, oldest, newest].map(({ abort }) => abort.mock.calls.length)).toEqual([0, 1, 0])
})

it('tells an untrusted node of no block, and keeps a bounded number of its wants for when it is trusted', async () => {
  const answers: boolean[] = []
  const responder = new Responder({
    repo: { has: async () => true, get: async () => undefined },
    send: async ({ presences = [] }) => void answers.push(...presences.map(({ has }) => has)),
    onServe: () => {},
    onError: () => {},
  })
  responder.setTrusted(false)
  const cids = Array.from({ length: STRANGER_WANTS_MAX + 10 }, (_, n) => CID.parse(rawBlock(`${n}`).cid))
  responder.receive({ wants: cids.map((cid) => ({ cid, kind: 'have', sendDontHave: true })), isFull: false })
  await settle()
  expect(answers.splice(0)).toEqual(Array(STRANGER_WANTS_MAX).fill(false))
  responder.setTrusted(true)
  await settle()
  expect(answers).toEqual(Array(STRANGER_WANTS_MAX).fill(true))
})
