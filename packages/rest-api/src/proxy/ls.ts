import type { Operations } from '@cluster/interface'
import { ClusterError, type ContentDag, type ContentEntry, jsonString } from '@cluster/interface'
import * as dagPb from '@ipld/dag-pb'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import { cidWriter } from './cid-base.ts'
import type { Exchange } from './exchange.ts'
import type { ImportSettingsDeps } from './import-settings.ts'
import type { Parameters } from './parameters.ts'
import { parseArgument } from './paths.ts'
import { PATHS_MAX, pathArguments, readSignal, sendOutput } from './reads.ts'

/** A listing without `stream` is sorted in memory. This length is enough for about 180,000 entries. */
const SORTED_LENGTH_MAX = 32 << 20

const TYPES = { unknown: 0, directory: 1, file: 2, symlink: 4 }
/** The bits of Go's `os.FileMode` for setuid, setgid and the sticky bit. */
const SPECIAL_BITS = [
  [0o4000, 2 ** 23],
  [0o2000, 2 ** 22],
  [0o1000, 2 ** 20],
] as const
const TYPE_BITS = new Map([
  [TYPES.directory, 2 ** 31],
  [TYPES.symlink, 2 ** 27],
])
const NO_TIME = '0001-01-01T00:00:00Z'

const goMode = (mode: number, type: number): number =>
  mode === 0
    ? 0
    : SPECIAL_BITS.reduce((sum, [unix, go]) => sum + (mode & unix ? go : 0), mode & 0o777) + (TYPE_BITS.get(type) ?? 0)

function goTime(mtime: ContentEntry['mtime']): string {
  const date = new Date((mtime?.secs ?? Number.NaN) * 1000)
  const year = date.getUTCFullYear()
  // Go cannot parse other years.
  if (mtime === undefined || !(year >= 0 && year <= 9999)) return NO_TIME
  const fraction = `.${String(mtime.nsecs).padStart(9, '0')}`.replace(/\.?0*$/, '')
  return `${date.toISOString().slice(0, 19)}${fraction}Z`
}

const codecOf = (cid: string): number => CID.parse(cid).code

const nodeOf = ({ cid, block }: ContentDag) => (codecOf(cid) === dagPb.code ? dagPb.decode(block) : undefined)

/** As in Kubo, a file lists its parts, which have no names. */
function partsOf(dag: ContentDag): ContentEntry[] {
  const { Links = [] } = nodeOf(dag) ?? {}
  const sizes = dag.partSizes ?? []
  return Links.map(({ Hash }, i) => ({ name: '', cid: Hash.toString(), size: sizes[i] ?? 0n, isFolder: false }))
}

async function open(api: Operations, arg: string, signal: AbortSignal): Promise<ContentDag> {
  const dag = await api.dagAt(parseArgument(arg), { signal })
  if (dag.file === undefined && codecOf(dag.cid) !== dagPb.code)
    throw new ClusterError('IPFS_FAILED', { why: `${arg} is not a UnixFS file or directory` })
  return dag
}

async function* entriesOf(api: Operations, arg: string, signal: AbortSignal): AsyncIterable<readonly ContentEntry[]> {
  const dag = await open(api, arg, signal)
  if (dag.file === undefined) yield* api.entriesAt(parseArgument(arg), { signal })
  else yield partsOf(dag)
}

interface Link {
  readonly name: Buffer
  readonly size: bigint
  readonly json: string
}

function linkEncoder(parameters: Parameters): (entry: ContentEntry) => Link {
  const write = cidWriter(parameters)
  const resolves = parameters.is('size', true) || parameters.is('resolve-type', true)
  return (entry) => {
    const codec = codecOf(entry.cid)
    const isKnown = codec === raw.code || (codec === dagPb.code && resolves)
    const { isFolder = false, target, mode = 0, mtime }: Partial<ContentEntry> = isKnown ? entry : {}
    const type = TYPES[!isKnown ? 'unknown' : isFolder ? 'directory' : target === undefined ? 'file' : 'symlink']
    const size = isKnown && !isFolder ? entry.size : 0n
    const json =
      `{"Name":${jsonString(entry.name)},"Hash":"${write(entry.cid)}","Size":${size},"Type":${type},` +
      `"Target":${jsonString(target ?? '')},"Mode":${goMode(mode, type)},"ModTime":"${goTime(mtime)}"}`
    return { name: Buffer.from(entry.name), size, json }
  }
}

const objectOf = (arg: string, links: readonly Link[]): string =>
  `{"Hash":${jsonString(arg)},"Links":[${links.map(({ json }) => json).join()}]}`

const lineOf = (objects: readonly string[]): string => `{"Objects":[${objects.join()}]}\n`

/** Handles `ls`. */
export async function ls(exchange: Exchange, deps: ImportSettingsDeps): Promise<void> {
  const { parameters } = exchange
  const encode = linkEncoder(parameters)
  const [isStream, isBySize] = [parameters.is('stream'), parameters.is('sort-size')]
  if (isBySize && (isStream || !parameters.is('size', true)))
    parameters.reject('sort-size', 'cannot be used with stream or size=false')
  const args = await pathArguments(exchange, deps.clock, PATHS_MAX)
  const signal = readSignal(exchange, deps)
  async function* lines(): AsyncIterable<Uint8Array> {
    for (const arg of args)
      for await (const entries of entriesOf(deps.api, arg, signal))
        if (entries.length > 0) yield Buffer.from(entries.map((one) => lineOf([objectOf(arg, [encode(one)])])).join(''))
  }
  if (isStream) {
    const headers = { 'X-Chunked-Output': '1' }
    return sendOutput(exchange, deps, signal, { type: 'application/json', chunks: lines(), headers })
  }
  const objects: string[] = []
  let length = 0
  for (const arg of args) {
    const links: Link[] = []
    for await (const entries of entriesOf(deps.api, arg, signal))
      for (const link of entries.map(encode)) {
        length += link.json.length
        if (length > SORTED_LENGTH_MAX)
          parameters.reject('the listing', `is longer than ${SORTED_LENGTH_MAX >> 20} MiB: use stream=true (--stream)`)
        links.push(link)
      }
    links.sort((a, b) => (isBySize ? Number(b.size - a.size) : 0) || Buffer.compare(a.name, b.name))
    objects.push(objectOf(arg, links))
  }
  exchange.json(lineOf(objects))
}

/** Handles `files/stat` of an IPFS path, which `kubo-rpc-client` calls when it lists a file or an empty directory. */
export async function filesStat(exchange: Exchange, deps: ImportSettingsDeps): Promise<void> {
  const { parameters } = exchange
  parameters.rejectAll(['with-local'], 'is not supported by the cluster')
  const write = cidWriter(parameters)
  const [arg] = await pathArguments(exchange, deps.clock, 1)
  if (!/^\/ip[fn]s\//.test(arg))
    parameters.reject('the path', `cannot be ${JSON.stringify(arg)}: the cluster has no MFS, so use /ipfs/CID`)
  const dag = await open(deps.api, arg, readSignal(exchange, deps))
  const blocks = nodeOf(dag)?.Links.length ?? 0
  exchange.json(
    `{"Hash":"${write(dag.cid)}","Size":${dag.file?.size ?? 0},"CumulativeSize":${dag.size},"Blocks":${blocks},` +
      `"Type":"${dag.file === undefined ? 'directory' : 'file'}"}\n`,
  )
}
