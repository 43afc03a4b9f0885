import type { Clock, ClusterApi, Logger } from '@cluster/interface'
import { systemClock } from '@cluster/runtime'
import type { FastifyBaseLogger, FastifyInstance } from 'fastify'
import type { AnswerConfig } from './api-scope.ts'
import { restApiConfig } from './config.ts'

/** Options of the plugins for fastify. `prefix` is fastify's own. */
export interface ApiOptions {
  readonly cluster: ClusterApi
  /**
   * Users, headers and CORS, with the names of the section in service.json and times in milliseconds. A function is asked
   * for each request, so that they may change.
   */
  readonly config?: Partial<AnswerConfig> | (() => AnswerConfig)
  /** Where failures are told. By default the log of the application. */
  readonly logger?: Logger
  readonly clock?: Clock
  /** Whether paths without a route are answered as by a cluster peer. By default only below a prefix. */
  readonly answersAll?: boolean
}

/** Fastify takes the fields first. */
const loggerOf = (logger: FastifyBaseLogger): Logger => ({
  child: () => loggerOf(logger),
  debugEnabled: () => logger.level === 'debug' || logger.level === 'trace',
  debug: (text, fields) => logger.debug(fields, text),
  info: (text, fields) => logger.info(fields, text),
  warn: (text, fields) => logger.warn(fields, text),
  error: (text, fields) => logger.error(fields, text),
})

const answersOf = ({ config }: ApiOptions): (() => AnswerConfig) => {
  if (typeof config === 'function') return config
  const fixed = { ...restApiConfig.parse({}), ...config }
  return () => fixed
}

export const completed = (app: FastifyInstance, options: ApiOptions) => ({
  api: options.cluster,
  config: answersOf(options),
  logger: options.logger ?? loggerOf(app.log),
  clock: options.clock ?? systemClock,
  answersAll: options.answersAll ?? app.prefix !== '',
})
