import { goDuration } from '@cluster/interface'
import * as z from 'zod'

/** The time limits of all HTTP sections in service.json, in milliseconds. 0 means no limit. */
export interface HttpTimes {
  readonly read_timeout: number
  readonly read_header_timeout: number
  readonly write_timeout: number
  readonly idle_timeout: number
  readonly max_header_bytes: number
}

/** The schema of the HTTP timeouts. `idle` is the default of `idle_timeout`. */
export const httpTimes = (idle: string) => ({
  read_timeout: goDuration
    .prefault('0s')
    .describe('How long a client may take to send a request, uploads included. `0s`: no limit.'),
  read_header_timeout: goDuration
    .prefault('5s')
    .describe(
      'How long a client may take for the headers of a request, and for the handshake of TLS. ' +
        'Longer: clients that say nothing hold more connections. Shorter: those on slow lines are cut off. ' +
        '`0s`: no limit.',
    ),
  write_timeout: goDuration
    .prefault('0s')
    .describe(
      'How long an answer may take from the headers of its request on, uploads and long lists included. `0s`: no limit.',
    ),
  idle_timeout: goDuration
    .prefault(idle)
    .describe(
      'How long a connection is kept for the next request. ' +
        'Longer: more open connections. Shorter: clients have to connect more often. `0s`: no limit.',
    ),
  max_header_bytes: z
    .int()
    .min(4096, { error: 'must be not less than 4096' })
    .prefault(4096)
    .describe(
      'Most bytes of the URL and the headers of a request. 4096 more are tolerated, then it is refused with 431.',
    ),
})
