import { ClusterError, errorText, type LogLevels } from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import type { Adapters } from './adapter-types.ts'
import { optionsOf } from './options.ts'

/** Adapters for this peer's log levels. */
export const logLevelAdapters = (levels: LogLevels | undefined): Pick<Adapters, 'logLevels' | 'setLogLevels'> => {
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
