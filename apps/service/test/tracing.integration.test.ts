import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { Stops, systemClock } from '@cluster/runtime'
import { MemoryLogger } from '@cluster/testkit'
import { expect, it, onTestFinished, vi } from 'vitest'
import type { ServiceConfig } from '../src/config/schema.ts'
import { tracingOf } from '../src/peer/observability.ts'
import { OtlpTracing } from '../src/tracing/otlp-tracing.ts'
import { tracingInit, tracingSection } from '../src/tracing/section.ts'

const SAMPLED = `00-${'1'.repeat(32)}-${'2'.repeat(16)}-01`

/** Traces one request, and returns what a collector receives. `URL` in a variable stands for that collector. */
async function exported(
  env: Record<string, string>,
  traceparent?: string,
  { samplingProb = 1, logger = new MemoryLogger() } = {},
) {
  const received: { path: string | undefined; body: string; key: unknown }[] = []
  const collector = createServer(async (request, response) => {
    received.push({ path: request.url, body: await text(request), key: request.headers['x-key'] })
    response.end('{}')
  }).listen(0, '127.0.0.1')
  onTestFinished(() => {
    vi.unstubAllEnvs()
    collector.close().closeAllConnections()
  })
  await once(collector, 'listening')
  const url = `http://127.0.0.1:${(collector.address() as AddressInfo).port}`
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value.replace('URL', url))
  const config = tracingSection.parse({
    ...tracingInit,
    otlp_endpoint: `${url}/file`,
    sampling_prob: samplingProb,
    service_name: 'from-file',
  })
  const tracing = new OtlpTracing(config, { peer: 'id', peername: 'one', version: '1', logger })
  tracing.request(traceparent, (end) => end('GET /id', {}))
  await tracing.stop()
  return received
}

it.each([
  [{ OTEL_EXPORTER_OTLP_ENDPOINT: '' }, ['/file/v1/traces']],
  [{ OTEL_EXPORTER_OTLP_ENDPOINT: 'URL/base/' }, ['/base/v1/traces']],
  [{ OTEL_EXPORTER_OTLP_ENDPOINT: 'URL', OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: 'URL/whole' }, ['/whole']],
  [{ OTEL_TRACES_SAMPLER: 'always_on' }, ['/file/v1/traces']],
  [{ OTEL_TRACES_SAMPLER: 'traceidratio', OTEL_TRACES_SAMPLER_ARG: '0' }, []],
])('with %o, traces go to %o', async (env, paths) => {
  expect((await exported(env)).map(({ path }) => path)).toEqual(paths)
})

it('only a parent-based sampler follows the caller', async () => {
  expect(await exported({ OTEL_TRACES_SAMPLER: 'always_off' }, SAMPLED)).toHaveLength(0)
  expect(await exported({ OTEL_TRACES_SAMPLER: 'parentbased_always_off' }, SAMPLED)).toHaveLength(1)
})

it('OTEL_EXPORTER_OTLP_HEADERS adds headers', async () => {
  expect(await exported({ OTEL_EXPORTER_OTLP_HEADERS: 'x-key=a%20b' })).toMatchObject([{ key: 'a b' }])
})

it.each([
  ['TRUE', false],
  ['false', true],
])('with OTEL_SDK_DISABLED=%s, tracing is enabled: %s', async (value, isEnabled) => {
  const stops = new Stops()
  vi.stubEnv('OTEL_SDK_DISABLED', value)
  onTestFinished(() => stops.run().finally(() => vi.unstubAllEnvs()))
  const tracing = tracingSection.parse({ ...tracingInit, enable_tracing: true })
  const config = { observations: { tracing }, cluster: { peername: 'one' } } as ServiceConfig
  const options = { config, identity: { id: 'peer' }, clock: systemClock, logger: new MemoryLogger() }
  expect((await tracingOf(options, stops)) !== undefined).toBe(isEnabled)
})

it('the variables name the service and add attributes', async () => {
  const [request] = await exported({ OTEL_SERVICE_NAME: 'pins', OTEL_RESOURCE_ATTRIBUTES: 'region=north' })
  expect(JSON.parse(request?.body ?? '').resourceSpans[0].resource.attributes).toEqual(
    expect.arrayContaining([
      { key: 'service.name', value: { stringValue: 'pins' } },
      { key: 'region', value: { stringValue: 'north' } },
      { key: 'cluster.peername', value: { stringValue: 'one' } },
    ]),
  )
})

it('an endpoint that is no URL is rejected', async () => {
  const env = { OTEL_EXPORTER_OTLP_ENDPOINT: 'collector:4318' }
  await expect(exported(env)).rejects.toThrow('OTEL_EXPORTER_OTLP_ENDPOINT')
})

it.each([
  [{ OTEL_TRACES_SAMPLER: 'jaeger_remote' }, 0, 0],
  [{ OTEL_TRACES_SAMPLER: 'jaeger_remote' }, 1, 1],
  [{ OTEL_TRACES_SAMPLER_ARG: '30%', OTEL_TRACES_SAMPLER: 'traceidratio' }, 0, 1],
])('%o is logged and ignored: with sampling_prob %i, %i traces are sent', async (env, samplingProb, count) => {
  const logger = new MemoryLogger()
  expect(await exported(env, undefined, { samplingProb, logger })).toHaveLength(count)
  expect(logger.lines[0]).toMatchObject({ level: 'warn', text: expect.stringContaining(`${Object.keys(env)[0]} is`) })
})
