import type { ByteRange, ContentFile } from '@cluster/interface'
import type { Exchange } from './exchange.ts'
import type { ImportSettingsDeps } from './import-settings.ts'
import type { Parameters } from './parameters.ts'
import { parseArgument } from './paths.ts'
import { PATHS_MAX, pathArguments, readSignal, sendOutput } from './reads.ts'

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

/** Handles `cat`. */
export async function cat(exchange: Exchange, deps: ImportSettingsDeps): Promise<void> {
  const { parameters } = exchange
  // A peer that serves no content refuses here, before the arguments are read.
  const { fileAt } = deps.api
  const start = byteCount(parameters, 'offset') ?? 0
  const lengthMax = byteCount(parameters, 'length') ?? Number.POSITIVE_INFINITY
  const args = await pathArguments(exchange, deps.clock, PATHS_MAX)
  const signal = readSignal(exchange, deps)
  const files: ContentFile[] = []
  for (const path of args.map(parseArgument)) files.push(await fileAt(path, { signal }))
  const total = files.reduce((sum, { size }) => sum + Number(size), 0)
  const length = Math.max(0, Math.min(total - start, lengthMax))
  await sendOutput(exchange, deps, signal, {
    type: 'text/plain',
    chunks: readRange(files, { start, end: start + length }),
    headers: { 'X-Stream-Output': '1', 'X-Content-Length': `${length}`, 'Content-Length': `${length}` },
  })
}
