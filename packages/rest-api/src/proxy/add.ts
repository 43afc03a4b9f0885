import { hashCar, hashFiles } from '@cluster/importer'
import {
  type AddedOutput,
  type AddSource,
  type ChangeOptions,
  ClusterError,
  errorText,
  isClusterError,
  jsonString,
} from '@cluster/interface'
import { type AddResponseFormat, type Adds, multipartAdder, respondToAdd } from '../add/add.ts'
import { parseAddOptions } from '../add/add-options.ts'
import { boundaryOf } from '../add/add-sources.ts'
import { uploadFormat } from '../add/upload-format.ts'
import { RestRequest } from '../http/rest-request.ts'
import { toClusterQuery } from './add-parameters.ts'
import { cidWriter } from './cid-base.ts'
import type { CommandDeps } from './commands.ts'
import { type Exchange, ipfsError, ipfsErrorLine } from './exchange.ts'
import { type ImportSettingsDeps, importDefaultsOf } from './import-settings.ts'
import type { Parameters } from './parameters.ts'

const ONLY_HASH: Adds = { add: hashFiles, addCar: (car, _options, abort) => hashCar(car, '', abort) }

const withErrorPrefix = <T>(prefix: string, parse: () => T): T => {
  try {
    return parse()
  } catch (err) {
    throw new ClusterError('BAD_REQUEST', { why: `${prefix}${errorText(err)}` }, { cause: err })
  }
}

/** Encodes an output line in Kubo's format. */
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

const formatOf = (exchange: Exchange): AddResponseFormat => ({
  form: () => uploadFormat(exchange.headers(), ipfsErrorLine),
  encode: encoderOf(exchange.parameters),
  reject: (_res, err, headers) =>
    exchange.json(ipfsErrorLine(err), isClusterError(err, 'PEER_FULL') ? 507 : 500, headers),
  failure: ipfsError,
  json: (_res, status, text, headers) => exchange.json(`${text}\n`, status, headers),
})

/** Drops the empty directories of an upload. As in Kubo, a directory is empty unless the next entry is in it. */
async function* withoutEmptyDirs(sources: AsyncIterable<AddSource>, wraps: boolean): AsyncIterable<AddSource> {
  let held: AddSource | undefined
  for await (const source of sources) {
    if (held !== undefined && source.path.startsWith(`${held.path}/`)) yield held
    held = source.type === 'directory' && (wraps || source.path.includes('/')) ? source : undefined
    if (held === undefined) yield source
  }
}

/**
 * Rewrites the file names in the output of `add` to match Kubo's output. An unnamed file is named after its CID, while
 * an unnamed directory stays unnamed. Progress lines get the file's full path. The cluster, like Go peers, omits the
 * first path segment in those lines, so clients could not otherwise tell the files apart.
 */
class FileNames {
  /** The paths of the files that are still being added. */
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

async function* unlessSilent(outputs: AsyncIterable<AddedOutput>, isSilent: boolean): AsyncIterable<AddedOutput> {
  for await (const output of outputs) if (!isSilent) yield output
}

/** Wraps the cluster's add methods to apply the Kubo-only parameters and the client's timeout. */
const addsOf = (parameters: Parameters, { api, limit }: CommandDeps): Adds => {
  const keepsEmptyDirs = parameters.is('empty-dirs', true)
  const isSilent = parameters.is('silent')
  const adds = parameters.is('only-hash') ? ONLY_HASH : api
  const withTimeout = ({ signal, ...others }: ChangeOptions = {}): ChangeOptions => ({
    ...others,
    signal: AbortSignal.any([signal, limit.signal].filter((signal) => signal !== undefined)),
  })
  return {
    add(sources, options, abort) {
      const names = new FileNames()
      const entries = names.of(keepsEmptyDirs ? sources : withoutEmptyDirs(sources, options.wrap))
      return unlessSilent(names.in(adds.add(entries, options, withTimeout(abort))), isSilent)
    },
    addCar: (car, options, abort) => unlessSilent(adds.addCar(car, options, withTimeout(abort)), isSilent),
  }
}

/**
 * Handles `add`. The content is added to the cluster, not just to the daemon behind the proxy
 * (docs/internals/go/ipfs-proxy.md#adding).
 */
export const add = async (exchange: Exchange, deps: ImportSettingsDeps): Promise<void> => {
  const { parameters, res } = exchange
  const { clock } = deps
  const request = new RestRequest(res, clock, { caller: exchange.requester })
  const boundary = withErrorPrefix('error reading request: ', () => boundaryOf(request.header('content-type')))
  const query = toClusterQuery(parameters, await importDefaultsOf(exchange, deps))
  const parsed = withErrorPrefix('error parsing options:', () => parseAddOptions(query, clock, deps.knownPeers))
  const adder = multipartAdder(addsOf(parameters, deps), boundary)
  await respondToAdd({ clock, responder: formatOf(exchange) }, { request, res, add: adder, parsed })
}
