import { ClusterError } from '@cluster/interface'

/** Maximum line length in characters. Kubo's lines have a few hundred. */
const MAX_LINE = 4 * 1024 * 1024

/** Parses newline-delimited JSON. Throws IPFS_FAILED on invalid input. */
export class JsonLines {
  readonly #decoder = new TextDecoder()
  #rest = ''

  /** Adds a chunk and returns the values that it completes. */
  push(chunk: Uint8Array): unknown[] {
    const lines = (this.#rest + this.#decoder.decode(chunk, { stream: true })).split('\n')
    this.#rest = lines.pop() ?? ''
    if (this.#rest.length > MAX_LINE)
      throw new ClusterError('IPFS_FAILED', { why: 'IPFS sent a line that is too long' })
    return lines.filter((line) => line.trim() !== '').map(parse)
  }

  /** Call at the end of the body. The last line may lack a newline. */
  end(): unknown[] {
    const rest = this.#rest + this.#decoder.decode()
    this.#rest = ''
    return rest.trim() === '' ? [] : [parse(rest)]
  }
}

const parse = (line: string): unknown => {
  try {
    return JSON.parse(line)
  } catch (cause) {
    throw new ClusterError('IPFS_FAILED', { why: `IPFS sent invalid JSON: ${line.slice(0, 200)}` }, { cause })
  }
}
