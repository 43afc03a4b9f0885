import type { AbortOptions, AddedOutput, AddSource } from '@cluster/interface'
import { Channel } from '@cluster/runtime'
import { importCar } from './car.ts'
import { createImporter, type ImportOptions, type ImportSink } from './importer.ts'

const OUTPUTS_MAX = 256

function discarding(build: (sink: ImportSink) => Promise<unknown>, { signal }: AbortOptions = {}) {
  const outputs = new Channel<AddedOutput>(OUTPUTS_MAX)
  build({
    put: async () => signal?.throwIfAborted(),
    emit: (output) => outputs.push({ ...output, allocations: undefined }),
  }).then(
    () => outputs.close(),
    (err: unknown) => outputs.close(err),
  )
  return outputs
}

/** Yields what an upload of files would, and discards the blocks. */
export const hashFiles = (
  sources: AsyncIterable<AddSource>,
  options: Partial<ImportOptions>,
  abort?: AbortOptions,
): AsyncIterable<AddedOutput> => discarding(async (sink) => createImporter(options)(sources, sink), abort)

/** Yields what an upload of a CAR file would, under `name`, and discards the blocks. */
export const hashCar = (
  car: AsyncIterable<Uint8Array>,
  name: string,
  abort?: AbortOptions,
): AsyncIterable<AddedOutput> =>
  discarding(async ({ put, emit }) => emit({ ...(await importCar(car, put, { isRootLast: false })), name }), abort)
