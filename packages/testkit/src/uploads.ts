import type { AddedOutput, AddSource } from '@cluster/interface'

export { addOptionsOf as addOptions } from '@cluster/interface'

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
