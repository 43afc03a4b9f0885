import type { AddSource } from '@cluster/interface'
import { humanBytes } from './format/human.ts'
import type { StatusLine } from './status-line.ts'

const EVERY_MS = 100

/** Shows the progress of an upload on a terminal. */
export class UploadProgress {
  readonly #line: StatusLine
  readonly #now: () => number
  #bytes = 0n
  #shownAt = 0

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
      this.#bytes += BigInt(chunk.length)
      if (this.#now() - this.#shownAt >= EVERY_MS) {
        this.#shownAt = this.#now()
        this.#line.show(`${humanBytes(this.#bytes)} | ${name}`)
      }
      yield chunk
    }
  }
}
