import {
  type AddedOutput,
  type AddOptions,
  type AddSource,
  ClusterError,
  type DagLink,
  encodeFileName,
  LEVELS_MAX,
} from '@cluster/interface'
import { cidFromBytes, cidToBytes } from '@cluster/runtime/forms'
import type { Chunker } from './chunkers.ts'
import { DirectoryTree } from './directory-tree.ts'
import { balanced, trickle } from './file-layout.ts'
import type { Node, NodeMaker } from './nodes.ts'
import { metadataOf } from './unixfs.ts'

/** While a file is read, progress is reported once per this many bytes. */
const PROGRESS_STEP = 262_144

export interface ImportDeps {
  make: NodeMaker
  chunker: Chunker
  options: Pick<
    AddOptions,
    | 'wrap'
    | 'progress'
    | 'layout'
    | 'rawLeaves'
    | 'maxFileLinks'
    | 'hamtSizeEstimation'
    | 'preserveMode'
    | 'preserveMtime'
  >
  /**
   * Sends one output (a result or a progress report) to the client. Resolves when there is room for the next output.
   */
  emit: (output: Omit<AddedOutput, 'allocations'>) => Promise<void>
  link?: ((dag: DagLink) => void) | undefined
}

/**
 * Builds the DAGs of an upload. Emits an output for each completed file, and then for the directories, children first.
 * Returns the root of each top-level entry, or of the wrapping directory.
 */
export async function importSources(deps: ImportDeps, sources: AsyncIterable<AddSource>): Promise<readonly Node[]> {
  let { wrap } = deps.options
  const roots: Node[] = []
  let tree = new DirectoryTree()
  let top: string | undefined
  const finishTop = async () => {
    if (top === undefined || tree.isEmpty) return
    roots.push(await closeTree(deps, tree, top))
    tree = new DirectoryTree()
  }
  for await (const source of sources) {
    const path = componentsOf(source.path)
    const [first = ''] = path
    if (!wrap && first !== top) await finishTop()
    // An unnamed directory contains all entries that follow. Kubo's Go client sends every directory this way.
    if (source.type === 'directory' && path.length === 0) wrap = true
    top = wrap ? '' : first
    const inTree = wrap || path.length > 1
    const node = await importSource(deps, source, { tree, path, below: wrap ? path : path.slice(1) })
    if (node === undefined) continue
    const cid = cidFromBytes(node.cid)
    // An unnamed entry, such as a form field, is named after its CID, as in Kubo.
    if (inTree) tree.add(path.length === 0 ? [cid] : path, node)
    else roots.push(node)
    await deps.emit({ name: path.join('/'), cid, bytes: undefined, size: node.size })
  }
  if (wrap) roots.push(await closeTree(deps, tree, ''))
  else await finishTop()
  return roots
}

/** Splits a path into its components. Throws if the path escapes the upload. */
function componentsOf(path: string): readonly string[] {
  const parts = path.split('/').filter((part) => part !== '' && part !== '.')
  if (parts.includes('..')) throw new ClusterError('BAD_REQUEST', { why: `the path ${path} points outside the upload` })
  if (parts.length > LEVELS_MAX)
    throw new ClusterError('BAD_REQUEST', {
      why: `the upload is ${parts.length} levels deep: the maximum is ${LEVELS_MAX}`,
    })
  return parts
}

/** Builds the nodes of the directories in `tree`, and emits a result for each. Returns the node at the path `root`. */
async function closeTree({ make, emit, options }: ImportDeps, tree: DirectoryTree, root: string): Promise<Node> {
  for await (const { path, node } of tree.close(make, options.hamtSizeEstimation)) {
    const isRoot = path === root
    // The directory with the empty path is reported only if the upload is wrapped in a directory. Otherwise it is an
    // artificial parent of the top-level directories, and not part of the upload.
    if (path !== '' || isRoot)
      await emit({ name: path, cid: cidFromBytes(node.cid), bytes: undefined, size: node.size })
    if (isRoot) return node
  }
  throw new ClusterError('INTERNAL', { why: `no directory ${root} in the upload` })
}

/** Returns the node of an entry. A directory that has yet to be built, or a shard of one, goes into `tree` instead. */
async function importSource(
  deps: ImportDeps,
  source: AddSource,
  { tree, path, below }: { readonly tree: DirectoryTree } & Record<'path' | 'below', readonly string[]>,
): Promise<Node | undefined> {
  const onImported = source.type === 'symlink' || !deps.link ? undefined : source.onImported
  const onBuilt = onImported && (({ cid, size }: Node) => onImported({ cid: cidFromBytes(cid), size: Number(size) }))
  let node = linkedNode(deps, source)
  if (node !== undefined && source.type === 'file' && source.buckets)
    return void tree.addShard(path, source.buckets, node)
  if (node === undefined) {
    if (source.type === 'directory') return void tree.addDirectory(path, metadataOf(source, deps.options), onBuilt)
    node = await importEntry(deps, source, below)
  }
  onBuilt?.(node)
  return node
}

/** Links to the `stored` DAG of an entry, if it has one and the sink allows that. */
function linkedNode({ link }: ImportDeps, source: AddSource): Node | undefined {
  if (source.type === 'symlink' || !source.stored || !link) return undefined
  link(source.stored)
  // Only the nodes of a file need the `fileSize` of their children.
  return { cid: cidToBytes(source.stored.cid), size: BigInt(source.stored.size), fileSize: 0n }
}

/** Builds the DAG of a file or symlink. `below` is its path within the top-level directory, for progress reports. */
async function importEntry(
  deps: ImportDeps,
  source: Exclude<AddSource, { type: 'directory' }>,
  below: readonly string[],
): Promise<Node> {
  const { make, chunker, options } = deps
  const metadata = metadataOf(source, options)
  if (source.type === 'symlink')
    return make.unixFs({ type: 'symlink', data: encodeFileName(source.target) }, [], metadata)
  const content = options.progress ? counted(deps, source.content, below.join('/')) : source.content
  const layout = options.layout === 'trickle' ? trickle : balanced
  return layout(chunker(content), make, options, metadata)
}

/** Passes `content` through, and reports the number of bytes read so far every `PROGRESS_STEP` bytes and at the end. */
async function* counted(
  { emit }: ImportDeps,
  content: AsyncIterable<Uint8Array>,
  name: string,
): AsyncIterable<Uint8Array> {
  const report = (bytes: number) => emit({ name, cid: undefined, bytes: BigInt(bytes), size: undefined })
  let total = 0
  let reported = 0
  for await (const piece of content) {
    total += piece.length
    for (; reported + PROGRESS_STEP <= total; reported += PROGRESS_STEP) await report(reported + PROGRESS_STEP)
    yield piece
  }
  if (total > reported || total === 0) await report(total)
}
