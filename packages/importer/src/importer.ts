import { type AddOptions, type AddSource, addOptionsOf, type CidText, ClusterError } from '@cluster/interface'
import { cidFromBytes } from '@cluster/runtime/forms'
import { parseChunker } from './chunkers.ts'
import { hasherNamed } from './hashers.ts'
import { type ImportDeps, importSources } from './import.ts'
import { type Allocate, NodeMaker, type PutBlock } from './nodes.ts'

/** With more links, a node of a file could exceed the 2 MiB that Bitswap transfers. */
const FILE_LINKS_MAX = 16_384

/** The options of an add that decide its CIDs and its output. */
export type ImportOptions = ImportDeps['options'] & Pick<AddOptions, 'chunker' | 'cidVersion' | 'hashFunction'>

/** Receives the results of an import. The import waits for each call, which is how a sink applies backpressure. */
export interface ImportSink {
  /** Receives each block, children first. A block that occurs twice in the DAG is passed twice. */
  readonly put: PutBlock
  /** Receives an item for each file and directory, after its blocks, and with `progress` also progress reports. */
  readonly emit: ImportDeps['emit']
  /** Returns a buffer of exactly `size` bytes for a block, which `put` then receives. It lets a sink reuse memory. */
  readonly allocate?: Allocate
  /** Receives the `stored` DAG of a file or directory instead of its blocks. Without this function, every file is read. */
  readonly link?: ImportDeps['link']
}

export interface ImportedRoot {
  readonly cid: CidText
  /** The size of all blocks of the DAG. */
  readonly size: number
}

/**
 * Returns the root of each top-level entry, or of the wrapping directory. The content of a file may reuse its buffer for
 * each piece. Throws BAD_REQUEST for an empty upload.
 */
export type Importer = (sources: AsyncIterable<AddSource>, sink: ImportSink) => Promise<readonly ImportedRoot[]>

const refuse = (why: string): never => {
  throw new ClusterError('BAD_REQUEST', { why })
}

/** Returns a function that builds the same UnixFS DAGs as `ipfs add`. Throws BAD_REQUEST for invalid options. */
export function createImporter(given: Partial<ImportOptions> = {}): Importer {
  const options = addOptionsOf(given)
  const { cidVersion, maxFileLinks: links } = options
  if (links !== undefined && !(Number.isInteger(links) && links >= 2 && links <= FILE_LINKS_MAX))
    refuse(`max-file-links is ${links}: it must be between 2 and ${FILE_LINKS_MAX}`)
  const hasher = hasherNamed(options.hashFunction)
  if (cidVersion === 0 && hasher.code !== 0x12)
    refuse(`invalid cid: invalid v0 prefix: with ${options.hashFunction}, cid-version has to be 1`)
  const chunker = parseChunker(options.chunker)
  return async (sources, { put, emit, allocate, link }) => {
    const make = new NodeMaker(hasher, cidVersion, put, allocate)
    const roots = await importSources({ make, chunker, options, emit, link }, sources)
    if (roots.length === 0) refuse('nothing to add: the upload is empty')
    return roots.map(({ cid, size }) => ({ cid: cidFromBytes(cid), size: Number(size) }))
  }
}
