import {
  type AddedOutput,
  type AddSource,
  type ChangeOptions,
  ClusterError,
  errorText,
  jsonString,
} from '@cluster/interface'
import { type AddAnswer, type Adds, answerAdd } from '../add/add.ts'
import { parseAddOptions } from '../add/add-options.ts'
import { boundaryOf } from '../add/add-sources.ts'
import { trailerForm } from '../http/list-form.ts'
import { RestRequest } from '../http/rest-request.ts'
import { clusterWords } from './add-words.ts'
import { cidWriter } from './cid-base.ts'
import type { Command, CommandDeps } from './commands.ts'
import { type Exchange, ipfsError } from './exchange.ts'
import type { Parameters } from './parameters.ts'

const explained = <T>(prefix: string, parse: () => T): T => {
  try {
    return parse()
  } catch (err) {
    throw new ClusterError('BAD_REQUEST', { why: `${prefix}${errorText(err)}` }, { cause: err })
  }
}

/** Writes an entry as Kubo does. */
const encoderOf = (parameters: Parameters): ((output: AddedOutput) => string) => {
  const write = cidWriter(parameters)
  return ({ name, cid, bytes, size }) => {
    const hash = cid && write(cid)
    return (
      `{"Name":${jsonString(name)}` +
      (hash === undefined ? '' : `,"Hash":"${hash}"`) +
      (bytes ? `,"Bytes":${bytes}` : '') +
      (size ? `,"Size":"${size}"` : '') +
      '}'
    )
  }
}

const answerOf = (exchange: Exchange): AddAnswer => ({
  form: () => trailerForm(exchange.headers(), false),
  encode: encoderOf(exchange.parameters),
  refuse: (_res, err, headers) => exchange.json(`${ipfsError(errorText(err))}\n`, 500, headers),
  failure: ipfsError,
  json: (_res, status, text, headers) => exchange.json(`${text}\n`, status, headers),
})

/** Leaves out empty directories. The others are created for the files in them. */
async function* withoutEmptyOnes(sources: AsyncIterable<AddSource>, wraps: boolean): AsyncIterable<AddSource> {
  for await (const source of sources) {
    if (source.type !== 'directory' || !(wraps || source.path.includes('/'))) yield source
  }
}

/**
 * Names files as Kubo does. A file without a name gets its CID as name, unlike a directory. A line about progress gets
 * the whole path: the cluster leaves out its first part, as Go does, and clients could not tell several files apart.
 */
class FileNames {
  /** The paths of files that are not complete yet. */
  readonly #open: string[] = []

  async *of(sources: AsyncIterable<AddSource>): AsyncIterable<AddSource> {
    for await (const source of sources) {
      if (source.type !== 'directory') this.#open.push(source.path)
      yield source
    }
  }

  async *in(outputs: AsyncIterable<AddedOutput>): AsyncIterable<AddedOutput> {
    for await (const output of outputs) {
      const { name, cid } = output
      const [path] = this.#open
      const isFile = cid !== undefined && name === path
      if (isFile) this.#open.shift()
      yield { ...output, name: cid === undefined ? (path ?? '') : isFile ? name || cid : name }
    }
  }
}

async function* shown(outputs: AsyncIterable<AddedOutput>, isSilent: boolean): AsyncIterable<AddedOutput> {
  for await (const output of outputs) if (!isSilent) yield output
}

/** Handles parameters that the cluster does not know, and the time limit of the client. */
const addsOf = (parameters: Parameters, { api, limit }: CommandDeps): Adds => {
  const keepsEmptyOnes = parameters.is('empty-dirs', true)
  const isSilent = parameters.is('silent')
  const within = ({ signal, ...others }: ChangeOptions = {}): ChangeOptions => ({
    ...others,
    signal: AbortSignal.any([signal, limit.signal].filter((signal) => signal !== undefined)),
  })
  return {
    add(sources, options, abort) {
      const names = new FileNames()
      const entries = names.of(keepsEmptyOnes ? sources : withoutEmptyOnes(sources, options.wrap))
      return shown(names.in(api.add(entries, options, within(abort))), isSilent)
    },
    addCar: (car, options, abort) => shown(api.addCar(car, options, within(abort)), isSilent),
  }
}

/** Adds to the cluster, and not to the daemon behind the proxy (docs/go/ipfs-proxy.md#adding). */
export const add: Command = async (exchange, deps) => {
  const { parameters, res } = exchange
  const { clock } = deps
  const request = new RestRequest(res, clock)
  const boundary = explained('error reading request: ', () => boundaryOf(request.header('content-type')))
  const words = clusterWords(parameters)
  const parsed = explained('error parsing options:', () => parseAddOptions(words, clock))
  const api = addsOf(parameters, deps)
  await answerAdd({ api, clock, answer: answerOf(exchange) }, { request, res, boundary, parsed })
}
