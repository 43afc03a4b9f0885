import type {
  AbortOptions,
  AddedOutput,
  AddOptions,
  AddSource,
  CidText,
  ContentDag,
  ContentEntry,
  ContentFile,
  GcProgress,
  PinsetCheck,
  RepoGc,
  RepoStat,
  Startable,
  VerifyOptions,
} from '@cluster/interface'
import { Loop } from '@cluster/runtime'
import type { Capacity } from '../capacity/capacity.ts'
import { assertWritable } from '../common/consensus.ts'
import type { LocalOption } from '../rpc/remote-peers.ts'
import { add, addCar, type UploadOptions } from './adder/add.ts'
import type { AddDeps } from './adder/deps.ts'
import { AUDIT_INTERVAL_MS, Auditor, type AuditorDeps } from './auditor.ts'
import { collectGarbage, collectLocalGarbage, collectWithProgress, type GcDeps } from './gc.ts'
import { type RepoStatDeps, totalRepoStat } from './repo-stat.ts'
import { uploadsFinished } from './uploads.ts'
import { type VerifyDeps, verifyAll, verifyHere } from './verify.ts'

export type ContentDeps = AddDeps &
  GcDeps &
  VerifyDeps &
  AuditorDeps &
  RepoStatDeps & { readonly capacity: Pick<Capacity, 'forDownload'> }

/** The blocks in IPFS: adds, reads, verifies and garbage-collects them. */
export class ContentService {
  /** The background task that looks for lost blocks. */
  readonly auditor: Startable
  readonly #deps: ContentDeps

  constructor(deps: ContentDeps) {
    const { clock, logger } = deps
    const auditor = new Auditor(deps)
    const run = async (signal: AbortSignal) => void (await auditor.run(signal))
    this.#deps = deps
    this.auditor = new Loop({ name: 'verify', intervalMs: AUDIT_INTERVAL_MS, clock, logger, run })
  }

  add(sources: AsyncIterable<AddSource>, addOptions: AddOptions, options?: UploadOptions): AsyncIterable<AddedOutput> {
    return add(this.#deps, sources, addOptions, options)
  }

  addCar(car: AsyncIterable<Uint8Array>, addOptions: AddOptions, options?: UploadOptions): AsyncIterable<AddedOutput> {
    return addCar(this.#deps, car, addOptions, options)
  }

  uploadsFinished(options: AbortOptions): Promise<boolean> {
    return uploadsFinished(this.#deps, options)
  }

  resolve(path: string, options?: AbortOptions): Promise<CidText> {
    return this.#deps.ipfs.resolve(path, options)
  }

  async fileAt(path: string, options?: AbortOptions): Promise<ContentFile> {
    // Imported lazily, so that only peers that serve content load the UnixFS library.
    return (await import('./files.ts')).fileAt(await this.#forDownload(options), path, options)
  }

  async dagAt(path: string, options?: AbortOptions): Promise<ContentDag> {
    return (await import('./files.ts')).dagAt(await this.#forDownload(options), path, options)
  }

  async *entriesAt(path: string, options?: AbortOptions): AsyncIterable<readonly ContentEntry[]> {
    yield* (await import('./files.ts')).entriesAt(await this.#forDownload(options), path, options)
  }

  async #forDownload(options: AbortOptions = {}) {
    return { ipfs: await this.#deps.capacity.forDownload(options), clock: this.#deps.clock }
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

  /** Collects garbage on this peer after its disk has filled up. Throws if the collection fails. */
  async collectUnattended(options: AbortOptions): Promise<void> {
    const { error } = await collectLocalGarbage(this.#deps, { ...options, isFull: true })
    if (error !== '') throw new Error(error)
  }

  repoStat(options?: AbortOptions): Promise<RepoStat> {
    return totalRepoStat(this.#deps, options)
  }
}
