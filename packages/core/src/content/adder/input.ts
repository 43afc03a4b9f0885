import { inspect } from 'node:util'
import type { AdminUpload, UploadOptions } from '@cluster/account-service'
import { type AddInput, addSourcesOf } from '@cluster/importer/input'
import {
  type AddedOutput,
  type AddOptions,
  addOptionsOf,
  findPeer,
  hasPeerIdForm,
  type PartialAddOptions,
  rejectUnknownPinOptions,
} from '@cluster/interface'
import { add, addCar } from './add.ts'
import type { AddDeps } from './deps.ts'
import { refuse } from './job.ts'

const CHOICES: Readonly<Record<string, readonly unknown[]>> = {
  format: ['unixfs', 'car'],
  layout: ['balanced', 'trickle'],
  cidVersion: [0, 1],
  isConfirmed: [true, false],
  isIncomplete: [true, false],
  acceptsLoss: [true, false],
  takesOver: [true, false],
  verify: [true, false],
  preserveMode: [true, false],
  preserveMtime: [true, false],
  hamtSizeEstimation: ['links', 'block'],
}
const DEFAULTS: ReadonlyMap<string, unknown> = new Map(Object.entries(addOptionsOf()))

/** Refuses the values that would silently mean something else, such as `noPin: 'false'`. */
function refuseInvalid(given: PartialAddOptions): void {
  for (const [name, value] of Object.entries(given)) {
    const choices: readonly unknown[] | undefined =
      typeof DEFAULTS.get(name) === 'boolean' ? [true, false] : CHOICES[name]
    if (value && choices?.includes(value) === false)
      refuse(`${name} is ${inspect(value)}: it must be ${choices.map((choice) => inspect(choice)).join(' or ')}`)
    if (name.startsWith('replicationFactor') && value !== undefined && !Number.isInteger(value))
      refuse(`${name} is ${inspect(value)}: it must be a number of peers, or -1 for all`)
  }
}

function optionsOf({ peerNames }: AddDeps, given: PartialAddOptions = {}): AddOptions {
  rejectUnknownPinOptions(given, 'add')
  refuseInvalid(given)
  const idOf = (peer: string) => (hasPeerIdForm(peer) ? peer : findPeer(peer, peerNames.list()).id)
  return addOptionsOf({ ...given, userAllocations: given.userAllocations?.map(idOf) })
}

/** The CAR decoder keeps a chunk while it reads the next ones, but the source may reuse its buffer. */
async function* copied(content: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  for await (const chunk of content) yield Buffer.from(chunk)
}

/** Adds what the REST client takes: any input, partial options and peers by name. */
export async function* addInput(
  deps: AddDeps,
  upload: AdminUpload,
  input: AddInput,
  given?: PartialAddOptions,
  options: UploadOptions = {},
): AsyncIterable<AddedOutput> {
  yield* upload(optionsOf(deps, given), options, (...planned) => addInFormat(deps, input, ...planned))
}

async function* addInFormat(
  deps: AddDeps,
  input: AddInput,
  addOptions: AddOptions,
  options: UploadOptions,
): AsyncIterable<AddedOutput> {
  const sources = addSourcesOf(input, addOptions)
  if (addOptions.format !== 'car') return yield* add(deps, sources, addOptions, options)
  let isEmpty = true
  // The sources throw at a second entry.
  for await (const source of sources) {
    if (source.type !== 'file') return refuse('expected CAR file is not of type file')
    isEmpty = false
    for await (const output of addCar(deps, copied(source.content), addOptions, options))
      yield { ...output, name: output.name || source.path }
  }
  if (isEmpty) refuse('the upload contains no files')
}
