import type { ByteRange, ContentFile } from '@cluster/interface'
import { DOWNLOAD_HEADERS, sendBody } from '../rest/download.ts'
import type { Exchange } from './exchange.ts'
import type { ImportSettingsDeps } from './import-settings.ts'
import type { Parameters } from './parameters.ts'
import { parseArgument } from './paths.ts'
import { pipedArguments } from './piped-arguments.ts'

/** All files are opened before the response starts, and each keeps its root block in memory. */
const PATHS_MAX = 64

function byteCount(parameters: Parameters, name: string): number | undefined {
  const text = parameters.text(name)
  if (text === undefined) return undefined
  return /^\d+$/.test(text)
    ? Number(text)
    : parameters.reject(name, `cannot be ${JSON.stringify(text)}: must be a number of bytes`)
}

/** As in Kubo, the range refers to the concatenation of the files. */
async function* readRange(files: readonly ContentFile[], { start, end }: ByteRange): AsyncIterable<Uint8Array> {
  let position = 0
  for (const file of files) {
    const size = Number(file.size)
    const range = { start: Math.max(0, start - position), end: Math.min(size, end - position) }
    if (range.start < range.end) yield* file.read(range)
    position += size
  }
}

/** Handles `cat` for an account. It reads through the account's view, since the daemon would serve anybody's content. */
export async function cat(exchange: Exchange, { api, clock, logger, limit }: ImportSettingsDeps): Promise<void> {
  const { parameters, res } = exchange
  // A peer that serves no content refuses here, before the arguments are read.
  const { fileAt } = api
  const start = byteCount(parameters, 'offset') ?? 0
  const lengthMax = byteCount(parameters, 'length') ?? Number.POSITIVE_INFINITY
  const args = [...exchange.args, ...(await pipedArguments(exchange, clock))]
  if (args.length === 0) parameters.reject('argument "ipfs-path"', 'is required')
  if (args.length > PATHS_MAX) parameters.reject('cat', `got ${args.length} paths: give at most ${PATHS_MAX} at once`)
  const signal = AbortSignal.any([exchange.disconnected, ...(limit.signal ? [limit.signal] : [])])
  const files: ContentFile[] = []
  for (const path of args.map(parseArgument)) files.push(await fileAt(path, { signal }))
  const total = files.reduce((sum, { size }) => sum + Number(size), 0)
  const length = Math.max(0, Math.min(total - start, lengthMax))
  const own = {
    ...DOWNLOAD_HEADERS,
    'X-Stream-Output': '1',
    'X-Content-Length': `${length}`,
    'Content-Length': `${length}`,
  }
  await sendBody(
    { clock, logger, ended: signal },
    { name: args.join(' '), chunks: readRange(files, { start, end: start + length }), hasLength: true },
    () => res.writeHead(200, [...exchange.headers('text/plain'), ...Object.entries(own).flat()]),
  )
}
