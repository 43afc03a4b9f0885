import type { AddedOutput, BlockRef } from '@cluster/interface'
import { UPLOAD_SAMPLE, UPLOAD_TYPE } from '../contract/content-types.ts'
import type { Exchange } from './exchange.ts'
import { plainUpload, type Upload, type Uploader } from './plain-upload.ts'
import { readAhead } from './read-ahead.ts'
import { RestError } from './rest-error.ts'

/** For a smaller upload, the additional requests would take longer than sending it. */
const SMALL_BYTES = 1024 * 1024
/** A slower source counts as large, so that its results and the peer's errors do not wait for its end. */
const SMALL_MS = 1_000
/** With these statuses and no error code, it is a reverse proxy that refuses the path. */
const PROXY_STATUSES = [403, 404, 405]

/** Sends only the blocks that the cluster lacks, if that is possible and worthwhile, and otherwise all of the content. */
export const incrementalUpload: Uploader = (exchange, upload) => {
  const { shard, noPin, noCopy, verify } = upload.options
  const isPlain = upload.isIncremental === false || shard || noPin || noCopy || verify
  return isPlain ? plainUpload(exchange, upload) : bySize(exchange, upload)
}

async function* bySize(exchange: Exchange, upload: Upload): AsyncIterable<AddedOutput> {
  const input = await readAhead(upload.sources, { bytes: SMALL_BYTES, ms: SMALL_MS, signal: upload.signal })
  const whole = { ...upload, sources: input.sources }
  try {
    const isIncremental = !input.hasEnded && (await isSupported(exchange, upload.signal))
    yield* isIncremental ? sendBlocks(exchange, whole) : plainUpload(exchange, whole)
  } finally {
    input.close()
  }
}

const askMissing = (exchange: Exchange, blocks: readonly BlockRef[], signal: AbortSignal | undefined) =>
  exchange.one('missingBlocks', {
    signal,
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ blocks }),
  })

/** A reverse proxy can refuse a path in any way. If the failure has another cause, the plain upload reports it. */
const isSupported = (exchange: Exchange, signal: AbortSignal | undefined): Promise<boolean> =>
  askMissing(exchange, [], signal).then(
    () => true,
    () => false,
  )

async function* sendBlocks(exchange: Exchange, upload: Upload): AsyncIterable<AddedOutput> {
  // Loading the importer takes longer than a small upload.
  const { startUpload } = await import('./upload-body.ts')
  const started = await startUpload(upload, (blocks, signal) => askMissing(exchange, blocks, signal))
  if (started === undefined) return yield* plainUpload(exchange, upload)
  try {
    const { signal, query } = upload
    const headers = { 'content-type': UPLOAD_TYPE, [UPLOAD_SAMPLE.header]: started.sample }
    const outputs = exchange.uploaded('addBlocks', { signal, query, headers, body: started.body })
    if (upload.options.format !== 'car') return yield* outputs
    // A CAR file is reported only once its DAG is known to be complete.
    for (const output of await Array.fromAsync(outputs)) yield { ...output, name: output.name || started.carName() }
  } catch (err) {
    throw withProxyHint(err)
  } finally {
    started.stop()
  }
}

function withProxyHint(err: unknown): unknown {
  if (!(err instanceof RestError) || err.code !== undefined || !PROXY_STATUSES.includes(err.status)) return err
  const hint =
    'A reverse proxy must treat /add/blocks like /add. Until it does, turn incremental uploads off (--no-incremental)'
  return new RestError(err.status, `${err.message}. ${hint}`, undefined, { cause: err })
}
