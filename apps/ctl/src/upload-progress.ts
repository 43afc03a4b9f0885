import { type AddSource, formatGoDuration } from '@cluster/interface'
import type { UploadProgress as Blocks } from '@cluster/rest-api/client'
import { humanBytes } from './format/human.ts'
import type { StatusLine } from './status-line.ts'

const EVERY_MS = 100
/** The rate is the average over this time, so that it follows changes without jumping. */
const RATE_WINDOW_MS = 10_000
/** Before that, the rate would be that of filling the buffers. */
const RATE_FROM_MS = 1_000
const SEPARATOR = ' | '
const SKIPPED = 'already in the cluster'

const bytesText = (bytes: number): string => humanBytes(BigInt(Math.round(bytes)))

/** Shows the progress of an upload on a terminal. */
export class UploadProgress {
  /** The size of the upload, if and once it is known. */
  total: number | undefined
  readonly #line: StatusLine
  readonly #now: () => number
  #read = 0
  /** What has been read and is not queued. It never decreases, although a block is larger than its content. */
  #bytes = 0
  #name = ''
  #blocks: Blocks = { sentBytes: 0, skippedBytes: 0, queuedBytes: 0 }
  /** One for each update within the window, and the last one before it. */
  readonly #samples: { readonly at: number; readonly bytes: number }[] = []

  constructor(line: StatusLine, now = () => performance.now()) {
    this.#line = line
    this.#now = now
  }

  async *sources(sources: AsyncIterable<AddSource>): AsyncIterable<AddSource> {
    for await (const source of sources) {
      if (source.type !== 'symlink') this.#read += source.stored?.size ?? 0
      if (source.type === 'file') yield { ...source, content: this.content(source.content, source.path) }
      else yield source
    }
  }

  async *content(content: AsyncIterable<Uint8Array>, name: string): AsyncIterable<Uint8Array> {
    for await (const chunk of content) {
      this.#read += chunk.length
      this.#name = name
      this.#update()
      yield chunk
    }
  }

  /** Takes the progress of an incremental upload, which reads far ahead of what it has sent. */
  readonly onBlocks = (blocks: Blocks): void => {
    this.#blocks = blocks
    this.#update()
  }

  get bytesRead(): number {
    return this.#read
  }

  /** Whether the cluster has blocks of this upload that another attempt would not send. */
  get isResumable(): boolean {
    return this.#blocks.sentBytes + this.#blocks.skippedBytes > 0
  }

  /** Says how much was not sent. Empty if everything was. */
  get summary(): string {
    const { sentBytes, skippedBytes } = this.#blocks
    return skippedBytes === 0 ? '' : `sent ${bytesText(sentBytes)}; ${bytesText(skippedBytes)} ${SKIPPED}`
  }

  #update(): void {
    const [now, last] = [this.#now(), this.#samples.at(-1)]
    if (last !== undefined && now - last.at < EVERY_MS) return
    this.#bytes = Math.max(this.#bytes, this.#read - this.#blocks.queuedBytes)
    this.#line.show(this.#text(this.#sample(now), this.#name))
  }

  /** Records the progress, and returns the rate in bytes per second, or 0 if it is unknown. */
  #sample(at: number): number {
    this.#samples.push({ at, bytes: this.#bytes })
    while (at - (this.#samples[1]?.at ?? at) >= RATE_WINDOW_MS) this.#samples.shift()
    const [first = { at, bytes: 0 }] = this.#samples
    return at - first.at < RATE_FROM_MS ? 0 : ((this.#bytes - first.bytes) * 1000) / (at - first.at)
  }

  /** If the terminal is too narrow, the name is cut off, and then the least useful parts are left out. */
  #text(rate: number, name: string): string {
    const sent = bytesText(this.#bytes)
    const speed = rate > 0 ? `${bytesText(rate)}/s` : ''
    const { total = 0 } = this
    const { skippedBytes } = this.#blocks
    const skipped = skippedBytes > 0 ? `${bytesText(skippedBytes)} ${SKIPPED}` : ''
    const choices = [[sent, speed, skipped], [sent, speed], [sent]]
    // A file that grows during the upload makes the total wrong.
    if (total > 0 && total >= this.#read) {
      const share = `${Math.floor((this.#bytes * 100) / total)}%`
      const sizes = `${sent} of ${bytesText(total)}`
      const left = rate > 0 ? `${formatGoDuration(Math.ceil((total - this.#bytes) / rate) * 1000)} left` : ''
      choices.unshift(
        [share, sizes, speed, left, skipped],
        [share, sizes, left, skipped],
        [share, sizes, left],
        [share, left],
        [share],
      )
    }
    const texts = choices.map((parts) => parts.filter(Boolean).join(SEPARATOR))
    const numbers = texts.find((text) => text.length <= this.#line.width) ?? sent
    const hasRoom = name !== '' && numbers === texts[0] && numbers.length + SEPARATOR.length < this.#line.width
    return hasRoom ? numbers + SEPARATOR + name : numbers
  }
}
