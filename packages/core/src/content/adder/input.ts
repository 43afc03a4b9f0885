import {
  type AddedOutput,
  type AddInput,
  addOptionsOf,
  addSourcesOf,
  findPeer,
  hasPeerIdForm,
  type PartialAddOptions,
} from '@cluster/interface'
import type { PeerNames } from '../../peers/index.ts'
import { add, addCar, refuse, type UploadOptions } from './add.ts'
import type { AddDeps } from './deps.ts'

export type InputDeps = AddDeps & { readonly peerNames: Pick<PeerNames, 'list'> }

/** Adds what the REST client takes: any input, partial options and peers by name. A CAR file is the first entry. */
export async function* addInput(
  deps: InputDeps,
  input: AddInput,
  given: PartialAddOptions = {},
  options?: UploadOptions,
): AsyncIterable<AddedOutput> {
  const idOf = (peer: string) => (hasPeerIdForm(peer) ? peer : findPeer(peer, deps.peerNames.list()).id)
  const addOptions = addOptionsOf({ ...given, userAllocations: given.userAllocations?.map(idOf) })
  const sources = addSourcesOf(input, addOptions)
  if (addOptions.format !== 'car') return yield* add(deps, sources, addOptions, options)
  for await (const source of sources) {
    if (source.type !== 'file') return refuse('expected CAR file is not of type file')
    for await (const output of addCar(deps, source.content, addOptions, options))
      yield { ...output, name: output.name || source.path }
    return
  }
  refuse('the upload contains no files')
}
