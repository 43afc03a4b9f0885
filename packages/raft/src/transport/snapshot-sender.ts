import type { Clock } from '@cluster/interface'
import { FrameWriter, StreamReader } from '@cluster/msgpack/stream'
import { asError, withinOrAbort } from '@cluster/runtime'
import type { Stream } from '@libp2p/interface'
import type { Response, SnapshotRequest } from '../core/types.ts'
import type { SnapshotSource } from '../ports.ts'
import { errorCodec, responseReader, writeRequest } from './messages.ts'

export interface SnapshotSending {
  readonly clock: Clock
  readonly open: (signal: AbortSignal) => Promise<Stream>
  /**
   * Timeout for opening the stream, and for sending each chunk. As in Go, the timeout for the response grows with the
   * size of the snapshot.
   */
  readonly timeoutMs: number
  readonly signal: AbortSignal
}

const GO_DEADLINE_BYTES = 256 * 1024

/** Sends a snapshot on a dedicated stream, with backpressure. Resolves with the response. */
export async function sendSnapshot(
  request: SnapshotRequest,
  source: SnapshotSource,
  options: SnapshotSending,
): Promise<Response> {
  const { clock, timeoutMs } = options
  const opening = new AbortController()
  const signal = AbortSignal.any([options.signal, opening.signal])
  const stream = await withinOrAbort(clock, timeoutMs, opening, 'no stream opened', () => options.open(signal))
  const abort = (): void => stream.abort(new Error('the snapshot transfer was cancelled'))
  options.signal.addEventListener('abort', abort)
  try {
    if (options.signal.aborted) abort()
    const response = await transfer(stream, request, source, options)
    return response
  } catch (err) {
    stream.abort(asError(err))
    throw err
  } finally {
    options.signal.removeEventListener('abort', abort)
  }
}

async function transfer(
  stream: Stream,
  request: SnapshotRequest,
  source: SnapshotSource,
  { clock, timeoutMs }: SnapshotSending,
): Promise<Response> {
  const reader = new StreamReader(stream)
  const writer = new FrameWriter(stream)
  const { size } = source
  writer.send((out) => writeRequest(out, request, size))
  let sent = 0
  for await (const chunk of source.read()) {
    sent += chunk.length
    if (sent > size) break
    if (!writer.sendBytes(chunk)) {
      await withinOrAbort(clock, timeoutMs, stream, 'the receiver read no data', () => writer.drained())
    }
  }
  if (sent !== size) throw new Error(`the snapshot has ${sent} bytes instead of ${size}`)
  const responseTimeoutMs = timeoutMs * Math.max(1, Math.ceil(size / GO_DEADLINE_BYTES))
  const response = await withinOrAbort(clock, responseTimeoutMs, stream, 'no response to the snapshot', async () => {
    const error = await reader.read(errorCodec)
    const answer = await reader.read(responseReader(request))
    if (error !== '' || answer === undefined) throw new Error(error || 'received an empty response')
    return answer
  })
  await writer.close()
  return response
}
