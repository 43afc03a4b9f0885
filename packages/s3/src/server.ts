import type { Clock, ClusterApi, Logger, Tracing } from '@cluster/interface'
import {
  type ApiServer,
  configurable,
  createFastifyHandler,
  createHttpService,
  httpSettingsOf,
} from '@cluster/rest-api/serving'
import { silentLogger, systemClock } from '@cluster/runtime'
import { type S3Options, s3 } from './plugin.ts'
import { type S3Config, s3Section } from './section.ts'

export interface S3ServerDeps extends Pick<S3Options, 'onAnswer'> {
  readonly api: Partial<ClusterApi>
  /** Default: nothing is logged. */
  readonly logger?: Logger
  readonly clock?: Clock
  readonly tracing?: Tracing | undefined
}

/** If `start` throws (PORT_IN_USE, CONFIG_INVALID), no listener stays open. */
export type S3Server = ApiServer<S3Config>

/** Creates the server of the S3 endpoint. `folder` is the base directory for relative paths in the configuration. */
export function createS3Server(
  { api: cluster, onAnswer, logger = silentLogger, clock = systemClock, tracing }: S3ServerDeps,
  config: S3Config = s3Section.parse({}),
  { folder = '.' }: { readonly folder?: string } = {},
): S3Server {
  const settings = httpSettingsOf(config, { section: 'api.s3', what: 'S3 endpoint', folder })
  return configurable(config, (now) =>
    createHttpService({ logger, clock, tracing }, { ...settings, defersContinue: true, keepsHeaders: true }, () =>
      createFastifyHandler(
        s3,
        { cluster, config: now, logger, clock, onAnswer, sendsContinue: true },
        // A key may be any text, so fastify's router must neither decode nor reject the path.
        { settings: { rewriteUrl: () => '/' } },
      ),
    ),
  )
}
