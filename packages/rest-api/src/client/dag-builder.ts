import { createImporter, type ImportSink, importCar } from '@cluster/importer'
import {
  type AddOptions,
  type AddSource,
  badRequest,
  type CidText,
  decodeFileName,
  encodeFileName,
} from '@cluster/interface'
import { SYMLINK_BYTES_MAX } from '@cluster/interface/api'
import { cleanPath } from '../contract/clean-path.ts'

/** Builds the blocks and outputs that a peer would build from a plain upload, and returns the roots. */
export type DagBuilder = (sources: AsyncIterable<AddSource>, sink: ImportSink) => Promise<readonly CidText[]>

/** Yields the sources as a peer would read them from a multipart body. */
async function* asReceived(sources: AsyncIterable<AddSource>): AsyncIterable<AddSource> {
  for await (const source of sources) {
    if (source.type === 'symlink' && encodeFileName(source.target).length > SYMLINK_BYTES_MAX)
      throw badRequest('the target of a symlink is too long')
    yield { ...source, path: cleanPath(decodeFileName(encodeFileName(source.path))).slice(1) }
  }
}

/** The decoder keeps views of earlier chunks, but the source may reuse its buffer. */
async function* copied(content: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  for await (const chunk of content) yield Buffer.from(chunk)
}

const buildFromCar: DagBuilder = async (sources, { put, emit, allocate }) => {
  const roots: CidText[] = []
  // The sources throw at a second entry.
  for await (const source of asReceived(sources)) {
    if (source.type !== 'file') throw badRequest('expected CAR file is not of type file')
    const output = await importCar(copied(source.content), put, { isRootLast: true, allocate })
    await emit({ ...output, name: source.path })
    roots.push(output.cid)
  }
  if (roots.length === 0) throw badRequest('the upload contains no files')
  return roots
}

/** Returns undefined if the options are invalid. */
export function dagBuilderFor(options: Partial<AddOptions>): DagBuilder | undefined {
  if (options.format === 'car') return buildFromCar
  try {
    const importFiles = createImporter(options)
    return async (sources, sink) => (await importFiles(asReceived(sources), sink)).map(({ cid }) => cid)
  } catch {
    // The peer's response to a plain upload says what is wrong. A later release may even accept the options.
    return undefined
  }
}
