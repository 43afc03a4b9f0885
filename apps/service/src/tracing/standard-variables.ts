import { readFileSync } from 'node:fs'
import { ClusterError, type Logger } from '@cluster/interface'
import { ParentBasedSampler, type Sampler, TraceIdRatioBasedSampler } from '@opentelemetry/sdk-trace'
import type { Environment } from '../config/environment.ts'
import type { ServiceConfig } from '../config/schema.ts'

type Config = Pick<ServiceConfig['observations']['tracing'], 'otlp_endpoint' | 'sampling_prob'>

const SAMPLER = /^(parentbased_)?(always_on|always_off|traceidratio)$/

const invalid = (problem: string) =>
  new ClusterError('CONFIG_INVALID', { file: 'the environment', problems: [problem] })

/** The URL to which traces are sent. OpenTelemetry's variables override the configuration. Throws CONFIG_INVALID. */
export function tracesUrl({ otlp_endpoint }: Config, env: Environment): string {
  const { OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: whole, OTEL_EXPORTER_OTLP_ENDPOINT: base } = env
  const url = whole || `${(base || otlp_endpoint).replace(/\/$/, '')}/v1/traces`
  if (/^https?:$/.test(URL.parse(url)?.protocol ?? '')) return url
  // The value may contain a password.
  throw invalid(`OTEL_EXPORTER_OTLP${whole ? '_TRACES' : ''}_ENDPOINT: expected a URL such as http://127.0.0.1:4318`)
}

/**
 * The sampler that OpenTelemetry's variables select, or else that of the configuration. As their specification requires,
 * an invalid value is logged, and counts as unset.
 */
export function samplerOf({ sampling_prob }: Config, env: Environment, logger: Logger): Sampler {
  const { OTEL_TRACES_SAMPLER: name = '', OTEL_TRACES_SAMPLER_ARG: argument = '' } = env
  const [, followsParent, kind] = SAMPLER.exec(name.trim().toLowerCase()) ?? []
  if (kind === undefined) {
    if (name !== '')
      logger.warn('OTEL_TRACES_SAMPLER is not supported, using sampling_prob', {
        value: name,
        expected: 'always_on, always_off or traceidratio, with or without the prefix parentbased_',
      })
    return new ParentBasedSampler({ root: new TraceIdRatioBasedSampler(Math.min(1, sampling_prob)) })
  }
  const ratio = kind === 'traceidratio' ? Number(argument.trim() || 1) : Number(kind === 'always_on')
  const isValid = ratio >= 0 && ratio <= 1
  if (!isValid) logger.warn('OTEL_TRACES_SAMPLER_ARG is not a number from 0 to 1, using 1', { value: argument })
  const root = new TraceIdRatioBasedSampler(isValid ? ratio : 1)
  return followsParent ? new ParentBasedSampler({ root }) : root
}

/** The files that OpenTelemetry's variables name. The exporter only reads them for its own HTTP agent. */
export function tlsOf(env: Environment, logger: Logger): Record<'ca' | 'cert' | 'key', Buffer | undefined> {
  const read = (suffix: string) => {
    const variable = [`OTEL_EXPORTER_OTLP_TRACES_${suffix}`, `OTEL_EXPORTER_OTLP_${suffix}`].find((name) =>
      env[name]?.trim(),
    )
    try {
      return variable === undefined ? undefined : readFileSync(env[variable] ?? '')
    } catch (err) {
      logger.warn('cannot read a TLS file for traces, ignoring it', { variable, err })
      return undefined
    }
  }
  return { ca: read('CERTIFICATE'), cert: read('CLIENT_CERTIFICATE'), key: read('CLIENT_KEY') }
}
