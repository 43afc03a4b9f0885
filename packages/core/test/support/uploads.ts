import { type AddedOutput, type AddOptions, type AddSource, defaultPinOptions } from '@cluster/interface'

export const addOptions = (options: Partial<AddOptions> = {}): AddOptions => ({
  ...defaultPinOptions(),
  local: false,
  recursive: false,
  hidden: false,
  wrap: false,
  shard: false,
  noPin: false,
  streamChannels: true,
  progress: false,
  format: 'unixfs',
  layout: 'balanced',
  chunker: 'size-262144',
  rawLeaves: false,
  hashFunction: 'sha2-256',
  cidVersion: 0,
  noCopy: false,
  ...options,
})

/** Streams bytes in pieces that are not aligned with chunk boundaries. */
export async function* pieces(data: Uint8Array, size = 65_537): AsyncIterable<Uint8Array> {
  for (let at = 0; at < data.length; at += size) yield data.subarray(at, at + size)
}

export const file = (path: string, content: Uint8Array | string): AddSource => ({
  type: 'file',
  path,
  content: pieces(typeof content === 'string' ? new TextEncoder().encode(content) : content),
})

export async function* upload(...sources: readonly AddSource[]): AsyncIterable<AddSource> {
  yield* sources
}

export const collect = (outputs: AsyncIterable<AddedOutput>): Promise<AddedOutput[]> => Array.fromAsync(outputs)
