import { ClusterError, errorText, type LogLevels } from '@cluster/interface'
import { ROUTES } from '../contract/routes.ts'
import type { Handlers } from './handler-types.ts'
import { optionsOf } from './options.ts'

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
        known().change(optionsOf(ROUTES.setLogLevels, query).levels ?? '')
      } catch (err) {
        throw new ClusterError('BAD_REQUEST', { why: `parameter set invalid: ${errorText(err)}` }, { cause: err })
      }
      return known().text
    },
  }
}
