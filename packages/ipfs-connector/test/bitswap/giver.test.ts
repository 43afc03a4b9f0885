import { rawBlock } from '@cluster/ipfs-connector/testing'
import { settle } from '@cluster/testkit'
import { CID } from 'multiformats/cid'
import { expect, it, vi } from 'vitest'
import { keyOf } from '../../src/dag/block-key.ts'
import { Giver, WANTS_MAX } from '../../src/embedded/bitswap/giver.ts'
import type { Want } from '../../src/embedded/bitswap/message.ts'

const cidOf = (name: string) => CID.parse(rawBlock(name).cid)
const names = (count: number) => Array.from({ length: count }, (_, i) => String(i))

/** A giver whose messages leave only when `line` is resolved. */
function open(line = Promise.resolve()) {
  const stored = new Map<string, Uint8Array>()
  const sent: string[] = []
  const get = vi.fn(async (key: string) => stored.get(key))
  const giver = new Giver({
    repo: { get, has: async (key) => stored.has(key) },
    send: ({ blocks = [], presences = [] }) => {
      sent.push(...blocks.map(({ data }) => Buffer.from(data).toString().trim()))
      sent.push(...presences.map(({ has }) => (has ? 'have' : 'lack')))
      return line
    },
    onGive: () => {},
    onError: () => {},
  })
  const store = (...all: string[]) => {
    for (const name of all) {
      stored.set(keyOf(cidOf(name)), Buffer.from(name.padEnd(100_000)))
      giver.offer(keyOf(cidOf(name)))
    }
    return settle()
  }
  const ask = (kind: Want['kind'], all: string[], { isFull = false, sendDontHave = false } = {}) => {
    giver.receive({ wants: all.map((name) => ({ cid: cidOf(name), kind, sendDontHave })), isFull })
    return settle()
  }
  return { sent, get, store, ask }
}

it('says that it lacks a block only if asked to, and answers when the block arrives', async () => {
  const { sent, store, ask } = open()
  await ask('block', ['a'])
  await ask('have', ['b'], { sendDontHave: true })
  await store('a', 'b')
  expect(sent).toEqual(['lack', 'a', 'have'])
})

it('keeps the want of a block when it is also asked whether it has it', async () => {
  const { sent, store, ask } = open()
  await ask('block', ['a'])
  await ask('have', ['a'])
  await store('a')
  expect(sent).toEqual(['a'])
})

it('forgets wants that are cancelled or missing from a full list', async () => {
  const { sent, store, ask } = open()
  await ask('block', ['a'])
  await ask('block', ['b', 'c'], { isFull: true })
  await ask('cancel', ['b'])
  await store('a', 'b', 'c')
  expect(sent).toEqual(['c'])
})

it('forgets the oldest of too many wants', async () => {
  const { sent, store, ask } = open()
  await ask('block', names(WANTS_MAX + 1))
  await store('0', '1')
  expect(sent).toEqual(['1'])
})

it('does not send a block again while it is on its way, but afterwards', async () => {
  const line = Promise.withResolvers<void>()
  const { sent, store, ask } = open(line.promise)
  await store('a', 'b')
  await ask('block', ['a', 'b'])
  await ask('block', ['a', 'b'], { isFull: true })
  line.resolve()
  await settle()
  expect(sent).toEqual(['a', 'b'])
  await ask('block', ['a'])
  expect(sent).toEqual(['a', 'b', 'a'])
})

it('reads few blocks ahead of a slow node, and sends none that is cancelled meanwhile', async () => {
  const line = Promise.withResolvers<void>()
  const { sent, get, store, ask } = open(line.promise)
  await store(...names(100))
  await ask('block', names(100))
  expect(get.mock.calls.length).toBeLessThanOrEqual(16)
  await ask('cancel', names(99))
  line.resolve()
  await settle()
  expect(sent).toEqual(['0', '99'])
})

it('lacks a block that cannot be read, and goes on', async () => {
  const { sent, get, store, ask } = open()
  await store('a', 'b')
  get.mockRejectedValueOnce(new Error('the disk fails'))
  await ask('block', ['a', 'b'], { sendDontHave: true })
  expect(sent).toEqual(['lack', 'b'])
})
