import { type AddSource, formatGoDuration } from '@cluster/interface'
import { humanBytes } from './format/human.ts'
import type { StatusLine } from './status-line.ts'

const EVERY_MS = 100
/** The rate is the average over this time, so that it follows changes without jumping. */
const RATE_WINDOW_MS = 10_000
/** Before that, the rate would be that of filling the buffers. */
const RATE_FROM_MS = 1_000
const SEPARATOR = ' | '

const bytesText = (bytes: number): string => humanBytes(BigInt(Math.round(bytes)))

/** Shows the progress of an upload on a terminal. */
export class UploadProgress {
  /** The size of the upload, if and once it is known. */
  total: number | undefined
  readonly #line: StatusLine
  readonly #now: () => number
  #bytes = 0
  /** One for each update within the window, and the last one before it. */
  readonly #samples: { readonly at: number; readonly bytes: number }[] = []

  constructor(line: StatusLine, now = () => performance.now()) {
    this.#line = line
    this.#now = now
  }

  async *sources(sources: AsyncIterable<AddSource>): AsyncIterable<AddSource> {
    for await (const source of sources) {
      if (source.type === 'file') yield { ...source, content: this.content(source.content, source.path) }
      else yield source
    }
  }

  async *content(content: AsyncIterable<Uint8Array>, name: string): AsyncIterable<Uint8Array> {
    for await (const chunk of content) {
      this.#bytes += chunk.length
      const [now, last] = [this.#now(), this.#samples.at(-1)]
      if (last === undefined || now - last.at >= EVERY_MS) this.#line.show(this.#text(this.#sample(now), name))
      yield chunk
    }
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
    const choices = [[sent, speed], [sent]]
    // A file that grows during the upload makes the total wrong.
    if (total > 0 && total >= this.#bytes) {
      const share = `${Math.floor((this.#bytes * 100) / total)}%`
      const sizes = `${sent} of ${bytesText(total)}`
      const left = rate > 0 ? `${formatGoDuration(Math.ceil((total - this.#bytes) / rate) * 1000)} left` : ''
      choices.unshift([share, sizes, speed, left], [share, sizes, left], [share, left], [share])
    }
    const texts = choices.map((parts) => parts.filter(Boolean).join(SEPARATOR))
    const numbers = texts.find((text) => text.length <= this.#line.width) ?? sent
    const hasRoom = name !== '' && numbers === texts[0] && numbers.length + SEPARATOR.length < this.#line.width
    return hasRoom ? numbers + SEPARATOR + name : numbers
  }
}
