import type { Logger, Random } from '@cluster/interface'

export const systemRandom: Random = { next: () => Math.random() }

const noop = () => undefined
/** A logger that discards everything. */
export const silentLogger: Logger = {
  debugEnabled: () => false,
  child: () => silentLogger,
  debug: noop,
  info: noop,
  warn: noop,
  error: noop,
}
