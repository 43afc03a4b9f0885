import { createImporter, type ImportSink, importCar } from '@cluster/importer'
import type { AddedOutput, AddOptions, AddSource } from '@cluster/interface'
import { Channel } from '@cluster/runtime'

const OUTPUTS_MAX = 256

/** The CAR decoder keeps a chunk while it reads the next ones, but the source may reuse its buffer. */
async function* copied(content: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  for await (const chunk of content) yield Buffer.from(chunk)
}

/** Yields what an upload would, and discards the blocks. */
export function hashOnly(sources: AsyncIterable<AddSource>, options: Partial<AddOptions>): AsyncIterable<AddedOutput> {
  const outputs = new Channel<AddedOutput>(OUTPUTS_MAX)
  const sink: ImportSink = {
    put: async () => {},
    emit: (output) => outputs.push({ ...output, allocations: undefined }),
  }
  const build = async () => {
    if (options.format !== 'car') return void (await createImporter(options)(sources, sink))
    for await (const source of sources)
      if (source.type === 'file')
        await sink.emit({
          ...(await importCar(copied(source.content), sink.put, { isRootLast: false })),
          name: source.path,
        })
  }
  build().then(
    () => outputs.close(),
    (err: unknown) => outputs.close(err),
  )
  return outputs
}
