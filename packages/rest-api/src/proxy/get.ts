import { pipeline } from 'node:stream'
import { constants, createGzip } from 'node:zlib'
import { ClusterError } from '@cluster/interface'
import { streamOf } from '../rest/chunk-stream.ts'
import type { Exchange } from './exchange.ts'
import type { ImportSettingsDeps } from './import-settings.ts'
import type { Parameters } from './parameters.ts'
import { parseArgument } from './paths.ts'
import { pathArguments, readSignal, sendOutput } from './reads.ts'

/** Undefined for no compression. As in Kubo, the level alone does not turn it on. */
function compressionLevel(parameters: Parameters): number | undefined {
  if (!parameters.is('compress')) return undefined
  const text = parameters.text('compression-level')
  if (text === undefined) return constants.Z_DEFAULT_COMPRESSION
  return /^[1-9]$/.test(text)
    ? Number(text)
    : parameters.reject('compression-level', `cannot be ${JSON.stringify(text)}: must be between 1 and 9`)
}

/** The reader of the last stream gets the error of either, so the callback has nothing to do. */
const gzipped = (chunks: AsyncIterable<Uint8Array>, level: number): AsyncIterable<Uint8Array> =>
  pipeline(streamOf(chunks), createGzip({ level }), () => {})

/** Handles `get`. The output is a tar archive, except for `compress` without `archive`, which takes one file. */
export async function get(exchange: Exchange, deps: ImportSettingsDeps): Promise<void> {
  const { parameters } = exchange
  const level = compressionLevel(parameters)
  const isTar = parameters.is('archive') || level === undefined
  const [arg] = await pathArguments(exchange, deps.clock, 1)
  const path = parseArgument(arg)
  const signal = readSignal(exchange, deps)
  const dag = await deps.api.dagAt(path, { signal })
  const chunks = isTar ? dag.tar({ name: dag.name }) : dag.file?.read()
  if (chunks === undefined) throw new ClusterError('IPFS_FAILED', { why: `${path} is not a file: add --archive` })
  await sendOutput(exchange, deps, signal, {
    type: level === undefined ? 'application/x-tar' : 'application/gzip',
    chunks: level === undefined ? chunks : gzipped(chunks, level),
    headers: { 'X-Stream-Output': '1', 'X-Content-Length': `${dag.file?.size ?? dag.size}` },
  })
}
