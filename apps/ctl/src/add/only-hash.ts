import { hashCar, hashFiles } from '@cluster/importer'
import type { AddedOutput, AddOptions, AddSource } from '@cluster/interface'

/** The CAR decoder keeps a chunk while it reads the next ones, but the source may reuse its buffer. */
async function* copied(content: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  for await (const chunk of content) yield Buffer.from(chunk)
}

/** Yields what an upload would, and discards the blocks. */
export async function* hashOnly(
  sources: AsyncIterable<AddSource>,
  options: Partial<AddOptions>,
): AsyncIterable<AddedOutput> {
  if (options.format !== 'car') return yield* hashFiles(sources, options)
  for await (const source of sources) if (source.type === 'file') yield* hashCar(copied(source.content), source.path)
}
