import { ClusterError, errorText, type LogLevels } from '@cluster/interface'
import { LEVELS } from '../contract/parameters.ts'
import type { Handlers } from './handler-types.ts'

/** Handlers for this peer's log levels. */
export const logLevelHandlers = (levels: LogLevels | undefined): Pick<Handlers, 'logLevels' | 'setLogLevels'> => {
  const known = (): LogLevels => {
    if (levels !== undefined) return levels
    throw new ClusterError('BAD_REQUEST', {
      why: 'the logger of this program does not support reading or changing log levels',
    })
  }
  return {
    logLevels: () => known().text,
    setLogLevels: ({ query }) => {
      try {
        known().change(query.get(LEVELS.name) ?? '')
      } catch (err) {
        throw new ClusterError(
          'BAD_REQUEST',
          { why: `parameter ${LEVELS.name} invalid: ${errorText(err)}` },
          { cause: err },
        )
      }
      return known().text
    },
  }
}
