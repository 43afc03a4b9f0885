import { describe, expect, it } from 'vitest'
import { StatusLine } from '../src/status-line.ts'
import { UploadProgress } from '../src/upload-progress.ts'

const terminal = (isTTY: boolean, columns = 20) => {
  const written: string[] = []
  return { isTTY, columns, written, write: (text: string | Uint8Array) => written.push(String(text)) > 0 }
}

async function* chunks(count: number): AsyncIterable<Uint8Array> {
  for (let i = 0; i < count; i++) yield new Uint8Array(1_000_000)
}

describe('the status line', () => {
  it('is overwritten, truncated to the terminal width, and cleared once', () => {
    const to = terminal(true)
    const line = new StatusLine(to)
    line.show('pinned on 1 of 3 peers')
    line.clear()
    line.clear()
    expect(to.written).toEqual(['\rpinned on 1 of 3 pe\x1b[K', '\r\x1b[K'])
  })

  it('does not overflow with wide characters', () => {
    const to = terminal(true, 8)
    new StatusLine(to).show('a写真📷写真')
    expect(to.written).toEqual(['\ra写真📷\x1b[K'])
  })

  it('is not written outside a terminal', () => {
    const to = terminal(false)
    const line = new StatusLine(to)
    line.show('text')
    line.clear()
    expect(to.written).toEqual([])
  })

  it('shows upload progress ten times a second', async () => {
    const to = terminal(true)
    let now = 1_000
    const progress = new UploadProgress(new StatusLine(to), () => now)
    let bytes = 0
    for await (const chunk of progress.content(chunks(10), 'file')) {
      bytes += chunk.length
      now += 40
    }
    expect(bytes).toBe(10_000_000)
    expect(to.written.map((text) => text.slice(1, -3))).toEqual([
      '1.0 MB | file',
      '4.0 MB | file',
      '7.0 MB | file',
      '10 MB | file',
    ])
  })
})

describe('the progress of an upload', () => {
  /** Uploads a megabyte after each of the pauses, and returns the last line. */
  async function lastLine(pausesMs: readonly number[], total: number | undefined, columns = 80, name = 'd/file') {
    const to = terminal(true, columns)
    let now = 0
    const progress = new UploadProgress(new StatusLine(to), () => now)
    progress.total = total
    for (const pause of pausesMs) {
      now += pause
      await Array.fromAsync(progress.content(chunks(1), name))
    }
    return to.written.at(-1)?.slice(1, -3)
  }
  const steady = Array<number>(5).fill(500)

  it.each([
    [80, '2% | 5.0 MB of 200 MB | 2.0 MB/s | 1m38s left | d/file'],
    [52, '2% | 5.0 MB of 200 MB | 2.0 MB/s | 1m38s left | d/f'],
    [40, '2% | 5.0 MB of 200 MB | 1m38s left'],
    [20, '2% | 1m38s left'],
    [10, '2%'],
  ])('in %d columns is %s', async (columns, text) => {
    expect(await lastLine(steady, 200e6, columns)).toBe(text)
  })

  it('has no total for a pipe, or after a file has grown', async () => {
    expect(await lastLine(steady, undefined, 80, '')).toBe('5.0 MB | 2.0 MB/s')
    expect(await lastLine(steady, 4e6)).toBe('5.0 MB | 2.0 MB/s | d/file')
  })

  it('of an incremental upload counts only what has left the queue, and says what was not sent', async () => {
    const to = terminal(true, 100)
    let now = 0
    const progress = new UploadProgress(new StatusLine(to), () => now)
    progress.total = 10e6
    await Array.fromAsync(progress.content(chunks(10), 'file'))
    expect(progress).toMatchObject({ isResumable: false, summary: '' })
    now += 500
    progress.onBlocks({ sentBytes: 1e6, skippedBytes: 3e6, queuedBytes: 6e6 })
    expect(to.written.at(-1)?.slice(1, -3)).toBe('40% | 4.0 MB of 10 MB | 3.0 MB already in the cluster | file')
    expect(progress).toMatchObject({ isResumable: true, summary: 'sent 1.0 MB; 3.0 MB already in the cluster' })
  })

  it('has no rate at first, and later that of the last seconds', async () => {
    expect(await lastLine([0, 100], 200e6)).toBe('1% | 2.0 MB of 200 MB | d/file')
    expect(await lastLine([...steady, 20_000], undefined)).toBe('6.0 MB | 50 kB/s | d/file')
  })
})
