import { format } from 'node:util'
import type { Logger } from '@cluster/interface'
import type { ComponentLogger, Logger as Libp2pLogger } from '@libp2p/interface'

/**
 * Logs libp2p's own messages at debug level, since they are meant for developers. They are only formatted if that level
 * is enabled, because libp2p logs several per stream.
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
