import { format } from 'node:util'
import type { Logger } from '@cluster/interface'
import type { ComponentLogger, Logger as Libp2pLogger } from '@libp2p/interface'

/**
 * Creates a logger for libp2p's own messages. They are meant for developers, so they are logged at debug level. libp2p
 * produces several messages per stream, so they are only formatted if debug logging is enabled.
 */
export function libp2pLogger(logger: Logger): ComponentLogger {
  const forComponent = (name: string): Libp2pLogger => {
    const write = (formatter: unknown, ...args: unknown[]) => {
      if (logger.debugEnabled())
        logger.debug(`${name}: ${format(String(formatter).replace(/%[epabt]/g, '%s'), ...args)}`)
    }
    return Object.assign(write, {
      enabled: false,
      error: write,
      trace: () => {},
      newScope: (scope: string) => forComponent(`${name}:${scope}`),
    })
  }
  return { forComponent }
}
