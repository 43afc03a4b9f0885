import { keyOf } from '@cluster/connector-kit'
import { rawBlock } from '@cluster/connector-kit/testing'
import { settle } from '@cluster/testkit'
import { CID } from 'multiformats/cid'
import { expect, it, vi } from 'vitest'
import type { Want } from '../src/message.ts'
import { Responder, WANTS_MAX } from '../src/responder.ts'

const cidOf = (name: string) => CID.parse(rawBlock(name).cid)
const names = (count: number) => Array.from({ length: count }, (_, i) => String(i))

/** A responder whose sends block until `link` resolves. */
function open(link = Promise.resolve()) {
  const stored = new Map<string, Uint8Array>()
  const sent: string[] = []
  const get = vi.fn(async (key: string) => stored.get(key))
  const responder = new Responder({
    repo: { get, has: async (key) => stored.has(key) },
    send: ({ blocks = [], presences = [] }) => {
      sent.push(...blocks.map(({ data }) => Buffer.from(data).toString().trim()))
      sent.push(...presences.map(({ has }) => (has ? 'have' : 'lack')))
      return link
    },
    onServe: () => {},
    onError: () => {},
  })
  const store = (...all: string[]) => {
    for (const name of all) {
      stored.set(keyOf(cidOf(name)), Buffer.from(name.padEnd(100_000)))
      responder.offer(keyOf(cidOf(name)))
    }
    return settle()
  }
  const ask = (kind: Want['kind'], all: string[], { isFull = false, sendDontHave = false } = {}) => {
    responder.receive({ wants: all.map((name) => ({ cid: cidOf(name), kind, sendDontHave })), isFull })
    return settle()
  }
  return { sent, get, store, ask }
}

it('sends DONT_HAVE only on request, and responds when the block arrives', async () => {
  const { sent, store, ask } = open()
  await ask('block', ['a'])
  await ask('have', ['b'], { sendDontHave: true })
  await store('a', 'b')
  expect(sent).toEqual(['lack', 'a', 'have'])
})

it('does not downgrade a want-block when a want-have follows', async () => {
  const { sent, store, ask } = open()
  await ask('block', ['a'])
  await ask('have', ['a'])
  await store('a')
  expect(sent).toEqual(['a'])
})

it('drops wants that are cancelled or missing from a full wantlist', async () => {
  const { sent, store, ask } = open()
  await ask('block', ['a'])
  await ask('block', ['b', 'c'], { isFull: true })
  await ask('cancel', ['b'])
  await store('a', 'b', 'c')
  expect(sent).toEqual(['c'])
})

it('evicts the oldest wants beyond the limit', async () => {
  const { sent, store, ask } = open()
  await ask('block', names(WANTS_MAX + 1))
  await store('0', '1')
  expect(sent).toEqual(['1'])
})

it('ignores a repeated want while the block is in transit, but not afterwards', async () => {
  const link = Promise.withResolvers<void>()
  const { sent, store, ask } = open(link.promise)
  await store('a', 'b')
  await ask('block', ['a', 'b'])
  await ask('block', ['a', 'b'], { isFull: true })
  link.resolve()
  await settle()
  expect(sent).toEqual(['a', 'b'])
  await ask('block', ['a'])
  expect(sent).toEqual(['a', 'b', 'a'])
})

it('limits read-ahead for a slow node, and skips blocks cancelled in the meantime', async () => {
  const link = Promise.withResolvers<void>()
  const { sent, get, store, ask } = open(link.promise)
  await store(...names(100))
  await ask('block', names(100))
  expect(get.mock.calls.length).toBeLessThanOrEqual(16)
  await ask('cancel', names(99))
  link.resolve()
  await settle()
  expect(sent).toEqual(['0', '99'])
})

it('treats an unreadable block as missing and continues', async () => {
  const { sent, get, store, ask } = open()
  await store('a', 'b')
  get.mockRejectedValueOnce(new Error('the disk fails'))
  await ask('block', ['a', 'b'], { sendDontHave: true })
  expect(sent).toEqual(['lack', 'b'])
})
