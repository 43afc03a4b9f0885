import type {
  AbortOptions,
  AddedOutput,
  AddInput,
  AddOptions,
  AddSource,
  BlockRef,
  CidText,
  ContentDag,
  ContentEntry,
  ContentFile,
  GcProgress,
  PartialAddOptions,
  PinsetCheck,
  RepoGc,
  RepoStat,
  UploadPart,
  VerifyOptions,
} from '@cluster/interface'
import { assertWritable } from '../common/consensus.ts'
import { isAnyCollectable } from '../retention/index.ts'
import type { LocalOption } from '../rpc/remote-peers.ts'
import { add, addCar, type UploadOptions } from './adder/add.ts'
import { addBlocks } from './adder/incremental.ts'
import { addInput, type InputDeps } from './adder/input.ts'
import type { FilesDeps } from './files.ts'
import { collectGarbage, collectLocalGarbage, collectWithProgress, type GcDeps } from './gc.ts'
import { type RepoStatDeps, totalRepoStat } from './repo-stat.ts'
import { type VerifyDeps, verifyAll, verifyHere } from './verify.ts'

export type ContentDeps = InputDeps & GcDeps & VerifyDeps & RepoStatDeps & FilesDeps

/** The blocks in IPFS: adds, reads, verifies and garbage-collects them. */
export class ContentService {
  readonly #deps: ContentDeps

  constructor(deps: ContentDeps) {
    this.#deps = deps
  }

  addInput(input: AddInput, addOptions?: PartialAddOptions, options?: UploadOptions): AsyncIterable<AddedOutput> {
    return addInput(this.#deps, input, addOptions, options)
  }

  add(sources: AsyncIterable<AddSource>, addOptions: AddOptions, options?: UploadOptions): AsyncIterable<AddedOutput> {
    return add(this.#deps, sources, addOptions, options)
  }

  addCar(car: AsyncIterable<Uint8Array>, addOptions: AddOptions, options?: UploadOptions): AsyncIterable<AddedOutput> {
    return addCar(this.#deps, car, addOptions, options)
  }

  missingBlocks(blocks: readonly BlockRef[], options?: AbortOptions): Promise<readonly CidText[]> {
    return this.#deps.sender.missingBlocks(blocks, options)
  }

  addBlocks(
    parts: AsyncIterable<UploadPart>,
    addOptions: AddOptions,
    options?: UploadOptions,
  ): AsyncIterable<AddedOutput> {
    return addBlocks(this.#deps, parts, addOptions, options)
  }

  resolve(path: string, options?: AbortOptions): Promise<CidText> {
    return this.#deps.ipfs.resolve(path, options)
  }

  async fileAt(path: string, options?: AbortOptions): Promise<ContentFile> {
    // Imported lazily, so that only peers that serve content load the UnixFS library.
    return (await import('./files.ts')).fileAt(this.#deps, path, options)
  }

  async dagAt(path: string, options?: AbortOptions): Promise<ContentDag> {
    return (await import('./files.ts')).dagAt(this.#deps, path, options)
  }

  async *entriesAt(path: string, options?: AbortOptions): AsyncIterable<readonly ContentEntry[]> {
    yield* (await import('./files.ts')).entriesAt(this.#deps, path, options)
  }

  verify(options?: VerifyOptions & AbortOptions): AsyncIterable<readonly PinsetCheck[]> {
    return verifyAll(this.#deps, options)
  }

  verifyHere(wanted: VerifyOptions, options: AbortOptions): Promise<PinsetCheck> {
    return verifyHere(this.#deps, wanted, options)
  }

  async collect(options?: LocalOption): Promise<readonly RepoGc[]> {
    if (!options?.local) assertWritable(this.#deps)
    return collectGarbage(this.#deps, options)
  }

  async *collectWithProgress(options: AbortOptions = {}): AsyncIterable<readonly GcProgress[]> {
    assertWritable(this.#deps)
    yield* collectWithProgress(this.#deps, options)
  }

  collectHere(options: AbortOptions): Promise<RepoGc> {
    return collectLocalGarbage(this.#deps, options)
  }

  /**
   * Collects garbage on this peer, except for what its trash spares. Returns the pins whose blocks a later collection may
   * free. Throws if the collection fails.
   */
  async collectUnattended(options: { readonly isFull?: boolean } & AbortOptions): Promise<readonly CidText[]> {
    const kept: CidText[] = []
    const { error } = await collectLocalGarbage(this.#deps, {
      isFull: true,
      ...options,
      isAutomatic: true,
      onKept: (cid) => kept.push(cid),
    })
    if (error !== '') throw new Error(error)
    return kept
  }

  isAnyCollectable(kept: readonly CidText[], options: AbortOptions): Promise<boolean> {
    return isAnyCollectable(this.#deps, kept, options)
  }

  repoStat(options?: AbortOptions): Promise<RepoStat> {
    return totalRepoStat(this.#deps, options)
  }
}
