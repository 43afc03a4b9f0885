import { createImporter, type ImportSink, importCar } from '@cluster/importer'
import type { AbortOptions, AddedOutput } from '@cluster/interface'
import { Channel } from '@cluster/runtime'
import type { Adds } from '../add/add.ts'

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

/** Yields what an upload would, without storing a block or calling the cluster. */
export const ONLY_HASH: Adds = {
  add: (sources, options, abort) => discarding(async (sink) => createImporter(options)(sources, sink), abort),
  addCar: (car, _options, abort) =>
    discarding(
      async ({ put, emit }) => emit({ ...(await importCar(car, put, { isRootLast: false })), name: '' }),
      abort,
    ),
}
