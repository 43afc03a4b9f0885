import { bytes, type Codec, codec, field, ignored, int, nullable, optional, struct } from '@cluster/msgpack'

/** The trace span that wrote a command, in the format of Go peers (docs/internals/go/raft.md#commands). */
const spanContext = struct('ugorji', {
  traceId: field('TraceID', bytes()),
  spanId: field('SpanID', bytes()),
  options: field('TraceOptions', int()),
  state: field('Tracestate', ignored()),
})

const hex = (text: string): Uint8Array => Buffer.from(text, 'hex')
const TRACEPARENT = /^00-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})$/

/**
 * The codec for a command's trace field. It writes a W3C Trace Context `traceparent`, but skips the field when reading,
 * since an invalid trace must never prevent a command from being applied.
 */
export const traceField: Codec<string | undefined> = codec<string | undefined>({
  write: (writer, text) => {
    const [, traceId, spanId, flags] = TRACEPARENT.exec(text ?? '') ?? []
    if (traceId === undefined || spanId === undefined || flags === undefined) writer.nil()
    else
      spanContext.write(writer, {
        traceId: hex(traceId),
        spanId: hex(spanId),
        options: Number.parseInt(flags, 16),
        state: undefined,
      })
  },
  read: (reader) => {
    reader.skip()
    return undefined
  },
  zero: () => undefined,
  isZero: (text) => text === undefined,
})

const traced = struct('ugorji', { span: optional('s', nullable(spanContext)) })

/** The `traceparent` of a command. Undefined if it is missing or unreadable. */
export function traceOf(command: Uint8Array): string | undefined {
  try {
    const { span } = traced.decode(command)
    if (span?.traceId.length !== 16 || span.spanId.length !== 8) return undefined
    const flags = (span.options & 0xff).toString(16).padStart(2, '0')
    return `00-${span.traceId.toHex()}-${span.spanId.toHex()}-${flags}`
  } catch {
    return undefined
  }
}
