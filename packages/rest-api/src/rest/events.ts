import type { ServerResponse } from 'node:http'
import { type Clock, ClusterError, type StateChange } from '@cluster/interface'
import { stateChange } from '@cluster/interface/api'
import { NDJSON } from '../contract/in-band-error.ts'
import { inBandLine, wantsNdjson } from '../http/list-format.ts'
import { LineWriter } from '../http/stream.ts'

/**
 * Interval of the empty heartbeat messages. They keep proxies from closing an idle connection, and show the client that
 * the connection is still alive.
 */
const HEARTBEAT_MS = 15_000
/** How long a browser waits before it reconnects. */
const RETRY_MS = 1_000

/** A wire format for the change feed. */
interface EventFormat {
  readonly type: string
  readonly preamble: string
  readonly heartbeat: string
  change(change: StateChange): string
  error(err: unknown): string
}

/** Server-sent events. A reconnecting browser sends the last `id` in the `Last-Event-ID` header. */
const EVENT_STREAM: EventFormat = {
  type: 'text/event-stream',
  preamble: `retry: ${RETRY_MS}\n\n`,
  heartbeat: ':\n\n',
  change: (change) => `id: ${change.index}\nevent: ${change.type}\ndata: ${stateChange.encode(change)}\n\n`,
  error: (err) => `event: stream_error\ndata: ${inBandLine(err)}\n`,
}

const LINES: EventFormat = {
  type: NDJSON,
  preamble: '',
  heartbeat: '\n',
  change: (change) => `${stateChange.encode(change)}\n`,
  error: inBandLine,
}

/** Streams changes with backpressure, until the client disconnects or `ended` aborts. */
export const sendEvents = async (
  res: ServerResponse,
  clock: Clock,
  items: AsyncIterable<readonly StateChange[]>,
  ended: AbortSignal,
): Promise<void> => {
  const form = wantsNdjson(res.req) ? LINES : EVENT_STREAM
  res.writeHead(200, ['Content-Type', form.type, 'Cache-Control', 'no-cache', 'X-Accel-Buffering', 'no'])
  res.flushHeaders()
  const writer = new LineWriter(res, clock)
  writer.push(form.preamble)
  let heartbeat = clock.schedule(HEARTBEAT_MS, function again() {
    if (!res.writableNeedDrain) writer.push(form.heartbeat)
    heartbeat = clock.schedule(HEARTBEAT_MS, again)
  })
  try {
    for await (const changes of items) {
      for (const change of changes) if (writer.push(form.change(change))) await writer.flush()
      await writer.flush()
      if (res.destroyed) return
    }
  } catch (err) {
    if (!res.destroyed) writer.push(form.error(ended.aborted ? new ClusterError('STOPPED', {}) : err))
  } finally {
    heartbeat.cancel()
  }
  writer.end()
  res.end()
}
