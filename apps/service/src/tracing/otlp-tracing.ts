import { AsyncLocalStorage } from 'node:async_hooks'
import { errorText, type LogFields, type Logger, type Tracing } from '@cluster/interface'
import { HttpClient } from '@cluster/runtime/http'
import { publicUrl } from '@cluster/runtime/text'
import {
  type Attributes,
  type Context,
  ROOT_CONTEXT,
  type Span,
  SpanKind,
  SpanStatusCode,
  TraceFlags,
  type Tracer,
  trace,
} from '@opentelemetry/api'
import { ExportResultCode, parseTraceParent } from '@opentelemetry/core'
import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-http'
import { detectResources, envDetector, resourceFromAttributes } from '@opentelemetry/resources'
import { BatchSpanProcessor, type SpanExporter, TracerProvider } from '@opentelemetry/sdk-trace'
import type { ServiceConfig } from '../config/schema.ts'
import { samplerOf, tlsOf, tracesUrl } from './standard-variables.ts'

/** Interval between exports to the collector, and the timeout for each export. */
const EXPORT_MS = 5_000

export interface TracedPeer {
  readonly peer: string
  readonly peername: string
  readonly version: string
  readonly logger: Logger
}

/** Exports request spans to a collector using OTLP over HTTP. */
export class OtlpTracing implements Tracing {
  readonly #provider: TracerProvider
  readonly #tracer: Tracer
  readonly #running = new AsyncLocalStorage<Context>()

  constructor(config: ServiceConfig['observations']['tracing'], { peer, peername, version, logger }: TracedPeer) {
    const url = tracesUrl(config, process.env)
    const sampler = samplerOf(config, process.env, logger)
    const tls = tlsOf(process.env, logger)
    const client = new HttpClient(url, { pool: { keepAlive: true }, tls, connectTimeoutMs: EXPORT_MS })
    const exporter = new OTLPTraceExporter({
      url,
      timeoutMillis: EXPORT_MS,
      httpAgentOptions: () => client.createAgent(),
    })
    this.#provider = new TracerProvider({
      resource: resourceFromAttributes({
        'service.name': config.service_name || 'cluster-daemon',
        'service.version': version,
        'service.instance.id': peer,
        'cluster.peername': peername,
      }).merge(detectResources({ detectors: [envDetector] })),
      sampler,
      spanProcessors: [
        new BatchSpanProcessor({
          exporter: withFailureLogging(exporter, publicUrl(url) + client.via, logger),
          scheduledDelayMillis: EXPORT_MS,
          exportTimeoutMillis: EXPORT_MS,
        }),
      ],
    })
    this.#tracer = this.#provider.getTracer('ipfs-cluster')
    logger.info('sending traces', { to: publicUrl(url) + client.via, sampler: sampler.toString() })
  }

  request(traceparent: string | undefined, run: (end: (name: string, fields: LogFields) => void) => void): void {
    const parent = contextOf(traceparent) ?? ROOT_CONTEXT
    const span = this.#tracer.startSpan('HTTP', { kind: SpanKind.SERVER }, parent)
    const end = (name: string, fields: LogFields) => {
      span.updateName(name).setAttributes(attributesOf(fields)).end()
    }
    this.#running.run(trace.setSpan(parent, span), run, end)
  }

  async step<T>(
    name: string,
    run: () => Promise<T>,
    { parent, fields = {} }: { readonly parent?: string | undefined; readonly fields?: LogFields } = {},
  ): Promise<T> {
    const active = contextOf(parent) ?? this.#running.getStore()
    if (active === undefined) return run()
    const span = this.#tracer.startSpan(name, { attributes: attributesOf(fields) }, active)
    try {
      return await this.#running.run(trace.setSpan(active, span), run)
    } catch (err) {
      span.setStatus({ code: SpanStatusCode.ERROR, message: errorText(err) })
      throw err
    } finally {
      span.end()
    }
  }

  current(): string | undefined {
    const active = this.#running.getStore()
    return active && traceparentOf(trace.getSpan(active))
  }

  /** Flushes the remaining spans. */
  async stop(): Promise<void> {
    await this.#provider.shutdown()
  }
}

function traceparentOf(span: Span | undefined): string | undefined {
  const known = span?.spanContext()
  if (known === undefined || (known.traceFlags & TraceFlags.SAMPLED) === 0) return undefined
  return `00-${known.traceId}-${known.spanId}-01`
}

function contextOf(traceparent: string | undefined): Context | undefined {
  const known = traceparent === undefined ? null : parseTraceParent(traceparent)
  return known === null ? undefined : trace.setSpanContext(ROOT_CONTEXT, { ...known, isRemote: true })
}

const attributesOf = (fields: LogFields): Attributes =>
  Object.fromEntries(
    Object.entries(fields).map(([key, value]) => [key, typeof value === 'number' ? value : String(value)]),
  )

/** The exporter fails silently when the collector is down. This wrapper logs the start and the end of each outage. */
function withFailureLogging(exporter: SpanExporter, url: string, logger: Logger): SpanExporter {
  let isFailing = false
  return {
    export: (spans, done) =>
      exporter.export(spans, (result) => {
        const isFailure = result.code !== ExportResultCode.SUCCESS
        if (isFailure && !isFailing) logger.warn('cannot export traces, dropping them', { to: url, err: result.error })
        if (!isFailure && isFailing) logger.info('trace export has recovered', { to: url })
        isFailing = isFailure
        done(result)
      }),
    shutdown: () => exporter.shutdown(),
    ...(exporter.forceFlush && { forceFlush: () => exporter.forceFlush?.() ?? Promise.resolve() }),
  }
}
