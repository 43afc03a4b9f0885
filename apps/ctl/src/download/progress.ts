import type { Clock } from '@cluster/interface'
import { humanBytes } from '../format/human.ts'
import type { StatusLine } from '../status-line.ts'
import { waitNotice } from '../wait-notice.ts'

const EVERY_MS = 100
const WIDTH = 24
const SEARCHING =
  'waiting for data: the peer asks the peers that have the content, and then searches IPFS for about 30s per block'

/** The total is an estimate, so the bar stops at 99%. */
export function progressText(bytes: number, total: number): string {
  const done = humanBytes(BigInt(bytes))
  if (!(total > 0)) return done
  const share = Math.min(bytes / total, 0.99)
  const bar = '='.repeat(Math.floor(share * WIDTH)).padEnd(WIDTH)
  return `[${bar}] ${Math.floor(share * 100)}% | ${done} of about ${humanBytes(BigInt(total))}`
}

/** Says why a download has not started, or stalls. The peer ends its search with an error that names the cause. */
export async function* withWaitNotice(
  chunks: AsyncIterable<Uint8Array>,
  line: StatusLine,
  clock?: Clock,
): AsyncGenerator<Uint8Array> {
  const awaited = waitNotice(SEARCHING, line, clock)
  const iterator = chunks[Symbol.asyncIterator]()
  try {
    for (let next = await awaited(iterator.next()); !next.done; next = await awaited(iterator.next())) yield next.value
  } finally {
    await iterator.return?.()
  }
}

/** Shows a progress bar while a download is being read. */
export async function* withProgress(
  line: StatusLine,
  start: (onSize: (bytes: number) => void) => AsyncIterable<Uint8Array>,
): AsyncIterable<Uint8Array> {
  let [bytes, total, shownAt] = [0, 0, 0]
  const chunks = start((size) => {
    total = size
  })
  try {
    for await (const chunk of withWaitNotice(chunks, line)) {
      bytes += chunk.length
      if (performance.now() - shownAt >= EVERY_MS) {
        shownAt = performance.now()
        line.show(progressText(bytes, total))
      }
      yield chunk
    }
  } finally {
    line.clear()
  }
}
