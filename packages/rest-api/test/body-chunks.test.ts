import { PassThrough } from 'node:stream'
import { finished } from 'node:stream/promises'
import { expect, test } from 'vitest'
import { BodyChunks } from '../src/http/body-chunks.ts'

const MIB = 1024 * 1024

const textOf = async (chunks: BodyChunks) => {
  let text = ''
  for (let next = await chunks.next(); !next.done; next = await chunks.next())
    text += Buffer.from(next.value).toString()
  return text
}

test('yields a body in order, and keeps reporting its end', async () => {
  const stream = new PassThrough()
  const chunks = new BodyChunks(stream)
  for (const text of ['a', 'b', 'c']) stream.write(text)
  expect(await chunks.next()).toEqual({ done: false, value: Buffer.from('a') })
  stream.end('d')
  expect(await textOf(chunks)).toBe('bcd')
  expect((await chunks.next()).done).toBe(true)
})

test('reads at most 1 MiB ahead, and resumes once that is consumed', async () => {
  const stream = new PassThrough({ highWaterMark: 1 })
  const chunks = new BodyChunks(stream)
  let written = 0
  const writing = (async () => {
    for (; written < 8 * MIB; written += MIB / 4) {
      if (!stream.write(Buffer.alloc(MIB / 4))) await new Promise((resolve) => stream.once('drain', resolve))
    }
    stream.end()
  })()
  await chunks.next()
  expect(stream.isPaused()).toBe(true)
  expect(written).toBeLessThanOrEqual(2 * MIB)
  let read = MIB / 4
  for (let next = await chunks.next(); !next.done; next = await chunks.next()) read += next.value.length
  await writing
  expect(read).toBe(8 * MIB)
})

test('yields the data received before a disconnect, then throws', async () => {
  const stream = new PassThrough()
  const chunks = new BodyChunks(stream)
  stream.write('a')
  await new Promise((resolve) => setImmediate(resolve))
  stream.destroy(new Error('connection reset'))
  expect(await chunks.next()).toEqual({ done: false, value: Buffer.from('a') })
  await expect(chunks.next()).rejects.toThrow('connection reset')
})

test('drains the rest after discard', async () => {
  const stream = new PassThrough({ highWaterMark: 1 })
  const chunks = new BodyChunks(stream)
  stream.write('a')
  await chunks.next()
  chunks.discard()
  const ended = new Promise((resolve) => stream.once('end', resolve))
  stream.end(Buffer.alloc(4 * MIB))
  await ended
  expect((await chunks.next()).done).toBe(true)
})

test('a body that was aborted does not pass for complete once the rest of it has arrived', async () => {
  const stream = new PassThrough()
  const chunks = new BodyChunks(stream)
  chunks.fail(new Error('too slow'))
  await finished(stream.end('the rest'))
  await expect(chunks.next()).rejects.toThrow('too slow')
})
