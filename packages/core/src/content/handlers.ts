import type { AdminUpload } from '@cluster/account-service'
import type { AddInput } from '@cluster/importer/input'
import type {
  AbortOptions,
  AddedOutput,
  ChangeOptions,
  Operations,
  PartialAddOptions,
  PeerHandlers,
} from '@cluster/interface'
import type { BlockSender } from '@cluster/replica'
import { type VerifyDeps, verifyAll, verifyHere } from '../holdings/verify.ts'
import type { AddDeps } from './adder/deps.ts'
import { addBlocks } from './adder/incremental.ts'
import { addInput } from './adder/input.ts'
import type { FilesDeps } from './files.ts'
import { collectGarbage, collectWithProgress, type GcDeps } from './gc.ts'
import { dagAt, entriesAt, fileAt } from './lazy-files.ts'
import { type RepoStatDeps, totalRepoStat } from './repo-stat.ts'

export interface ContentDeps {
  readonly addDeps: AddDeps
  readonly filesDeps: FilesDeps
  readonly verifyDeps: VerifyDeps
  readonly gcDeps: GcDeps
  readonly repoStatDeps: RepoStatDeps
  readonly sender: Pick<BlockSender, 'missingBlocks'>
  readonly upload: AdminUpload
  /** Replaces the name in `/name/NAME/PATH` with its CID. */
  readonly ipfsPathOf: (path: string, options?: AbortOptions) => Promise<string>
}

/** Unlike those of `ClusterApi`, these take the input and options of the REST client's. */
export interface Uploads {
  /** Nothing happens until the result is iterated. */
  add(input: AddInput, addOptions?: PartialAddOptions, options?: ChangeOptions): AsyncIterable<AddedOutput>
  addCar(
    car: AsyncIterable<Uint8Array>,
    addOptions?: PartialAddOptions,
    options?: ChangeOptions,
  ): AsyncIterable<AddedOutput>
}

export function contentHandlers(deps: ContentDeps) {
  const { addDeps, filesDeps, verifyDeps, gcDeps, upload, ipfsPathOf } = deps
  const uploads: Uploads = {
    add: (input, addOptions, options) => addInput(addDeps, upload, input, addOptions, options),
    addCar: (content, addOptions, options) => uploads.add({ content }, { ...addOptions, format: 'car' }, options),
  }
  return {
    ...uploads,
    missingBlocks: (blocks, options) => deps.sender.missingBlocks(blocks, options),
    addBlocks: (parts, addOptions, options = {}) =>
      upload(addOptions, options, (...planned) => addBlocks(addDeps, parts, ...planned)),
    fileAt: async (path, options) => fileAt(filesDeps, await ipfsPathOf(path, options), options),
    dagAt: async (path, options) => dagAt(filesDeps, await ipfsPathOf(path, options), options),
    async *entriesAt(path, options) {
      yield* entriesAt(filesDeps, await ipfsPathOf(path, options), options)
    },
    verify: (options) => verifyAll(verifyDeps, options),
    verifyHere: (wanted, options) => verifyHere(verifyDeps, wanted, options),
    repoGc: (options) => collectGarbage(gcDeps, options),
    repoGcWithProgress: (options) => collectWithProgress(gcDeps, options),
    repoStat: (options) => totalRepoStat(deps.repoStatDeps, options),
  } satisfies Partial<Operations & PeerHandlers>
}
