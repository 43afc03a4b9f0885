import type { Clock, Logger } from '@cluster/interface'
import { withRefusals } from '@cluster/interface/api'
import { systemClock } from '@cluster/runtime'
import type { FastifyBaseLogger, FastifyInstance } from 'fastify'
import type { RequestConfig } from './api-scope.ts'
import type { Users } from './authentication.ts'
import { restApiConfig } from './config.ts'
import type { ServedCluster } from './served-cluster.ts'

/** Options of the fastify plugins, in addition to fastify's own `prefix`. */
export interface ApiOptions {
  /** A request for an operation that it lacks gets status 501. */
  readonly cluster: ServedCluster
  /**
   * Settings for users, headers and CORS, with the same keys as in service.json and durations in milliseconds. If you
   * pass a function, it is called for each request, so the settings can change at run time.
   */
  readonly config?: Partial<RequestConfig> | (() => RequestConfig)
  /**
   * Registers a listener that you call after `config` has changed. The streams of removed users are then closed at once,
   * instead of within a second.
   */
  readonly onConfigChange?: (listener: () => void) => void
  /** The logger for failed requests. Defaults to the logger of the fastify application. */
  readonly logger?: Logger
  readonly clock?: Clock
  /**
   * Whether the plugin responds to paths that match no route, with 404 or 405 as a cluster peer does. Defaults to true
   * if the plugin has a prefix.
   */
  readonly answersAll?: boolean
  /**
   * Without users, an API serves only this process's user and root, on this machine. Set this to serve everyone, for
   * example if your application authenticates requests itself. Other websites must still be listed in `config`.
   */
  readonly allowAnonymous?: boolean | undefined
  /** The users of the API while `config` has none. With `allowAnonymous`, they lock nobody out. */
  readonly fallbackUsers?: (() => Users) | undefined
}

/** Adapts fastify's logger, which takes the fields before the message. */
export const loggerOf = (logger: FastifyBaseLogger): Logger => ({
  child: () => loggerOf(logger),
  debugEnabled: () => logger.level === 'debug' || logger.level === 'trace',
  debug: (text, fields) => logger.debug(fields, text),
  info: (text, fields) => logger.info(fields, text),
  warn: (text, fields) => logger.warn(fields, text),
  error: (text, fields) => logger.error(fields, text),
})

const configGetterOf = ({ config }: ApiOptions): (() => RequestConfig) => {
  if (typeof config === 'function') return config
  const fixed = { ...restApiConfig.parse({}), ...config }
  return () => fixed
}

export const withDefaults = (app: FastifyInstance, options: ApiOptions) => ({
  cluster: options.cluster,
  api: withRefusals(options.cluster),
  config: configGetterOf(options),
  onConfigChange: options.onConfigChange,
  logger: options.logger ?? loggerOf(app.log),
  clock: options.clock ?? systemClock,
  answersAll: options.answersAll ?? app.prefix !== '',
  allowAnonymous: options.allowAnonymous,
  fallbackUsers: options.fallbackUsers,
})
