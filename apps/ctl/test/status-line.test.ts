import { describe, expect, it } from 'vitest'
import { StatusLine } from '../src/status-line.ts'
import { UploadProgress } from '../src/upload-progress.ts'

const terminal = (isTTY: boolean) => {
  const written: string[] = []
  return { isTTY, columns: 20, written, write: (text: string | Uint8Array) => written.push(String(text)) > 0 }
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
