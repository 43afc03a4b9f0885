import type { AddSource, UploadPart } from '@cluster/interface'
import { Channel, yieldToEventLoop } from '@cluster/runtime'
import { eventually, VirtualClock } from '@cluster/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { parseUploadParts } from '../src/add/upload-parts.ts'
import { readAhead } from '../src/client/read-ahead.ts'
import { type AskMissing, startUpload } from '../src/client/upload-body.ts'
import { MIB, noise } from './block-cluster.ts'

const file = (content: AsyncIterable<Uint8Array>): AddSource[] => [{ type: 'file', path: 'a', content }]

/** Uploads from a pipe. `pass` lets seconds go by, and returns the parts that were sent meanwhile. */
function uploadFromPipe(ask: AskMissing) {
  const clock = new VirtualClock()
  const pipe = new Channel<Uint8Array>(Number.POSITIVE_INFINITY)
  const parts: UploadPart[] = []
  const done = startUpload({ sources: file(pipe), options: {}, query: '' }, ask, clock).then(async (started) => {
    if (started !== undefined) for await (const part of parseUploadParts(started.body)) parts.push(part)
  })
  const settle = async () => {
    for (let turn = 0; turn < 10; turn++) await yieldToEventLoop()
  }
  const pass = async (seconds: number) => {
    await settle()
    for (let i = 0; i < seconds; i++) {
      await clock.advance(1_000)
      await settle()
    }
    return parts.splice(0)
  }
  return { pipe, pass, done }
}

test('an upload is silent exactly while its source is', async () => {
  const { pipe, pass, done } = uploadFromPipe(async () => [])
  await pass(5)
  expect(await pass(20)).toEqual([])
  await pipe.push(Buffer.from('less than a block'))
  expect(await pass(1)).toEqual([{ type: 'skipped', bytes: 0 }])
  expect(await pass(20)).toEqual([])
  pipe.close()
  await done
})

test('an upload is not silent while it waits for an answer, and sends the blocks if none comes', async () => {
  const { pipe, pass, done } = uploadFromPipe(() => new Promise(() => {}))
  await pipe.push(Buffer.from('content'))
  pipe.close()
  expect((await pass(29)).map(({ type }) => type)).toEqual(['start', ...Array(29).fill('skipped')])
  expect((await pass(1)).slice(-3).map(({ type }) => type)).toEqual(['block', 'output', 'end'])
  await done
})

test('the root is sent even if it was left out before the source ended', async () => {
  const { pipe, pass, done } = uploadFromPipe(async () => [])
  await pipe.push(noise('one block', 262_144))
  expect((await pass(2)).map(({ type }) => type)).toEqual(['start', 'skipped'])
  pipe.close()
  await done
  expect((await pass(0)).map(({ type }) => type)).toEqual(['output', 'block', 'end'])
})

test('an upload that is not read holds at most three batches', async () => {
  let read = 0
  async function* endless() {
    for (;;) yield noise(String(read++), MIB)
  }
  const upload = { sources: file(endless()), options: {}, query: '' }
  const started = await startUpload(upload, async (blocks) => blocks.map(({ cid }) => cid), new VirtualClock())
  onTestFinished(() => started?.stop())
  const body = started?.body[Symbol.asyncIterator]()
  for (let chunk = 0; chunk < 2; chunk++) await body?.next()
  await eventually(() => expect(read).toBe(25))
  for (let turn = 0; turn < 20; turn++) await yieldToEventLoop()
  expect(read).toBe(25)
})

test('a block that repeats in later batches is asked about and sent only once', async () => {
  const asked: string[] = []
  const { pipe, pass, done } = uploadFromPipe(async (blocks) => {
    asked.push(...blocks.map(({ cid }) => cid))
    return blocks.map(({ cid }) => cid)
  })
  for (let n = 0; n < 3; n++) await pipe.push(Buffer.alloc(8 * MIB))
  pipe.close()
  await done
  const sent = (await pass(0)).flatMap((part) => (part.type === 'block' ? part.cid : []))
  expect(sent).toHaveLength(2)
  expect(asked.filter((cid) => cid === sent[0])).toHaveLength(1)
})

test('reading ahead gives up on a slow source without losing its data, and a closed input never looks complete', async () => {
  const pipe = new Channel<Uint8Array>(Number.POSITIVE_INFINITY)
  await pipe.push(Buffer.from('a'))
  const input = await readAhead(file(pipe), { bytes: MIB, ms: 1, signal: undefined })
  expect(input.hasEnded).toBe(false)
  await pipe.push(Buffer.from('b'))
  let text = ''
  const reading = async () => {
    for await (const source of input.sources)
      for await (const piece of source.type === 'file' ? source.content : []) {
        text += piece
        if (text === 'ab') input.close()
      }
  }
  await expect(reading()).rejects.toThrow('the upload has ended')
  expect(text).toBe('ab')
})
