import { goDuration } from '@cluster/interface'
import * as z from 'zod'

/** The limits shared by all HTTP sections of service.json. Timeouts are in milliseconds; 0 means no limit. */
export interface HttpTimes {
  readonly read_timeout: number
  readonly read_header_timeout: number
  readonly write_timeout: number
  readonly idle_timeout: number
  readonly max_header_bytes: number
}

/** The schema of the HTTP timeouts. `idle` is the default of `idle_timeout`. */
export const httpTimes = (idle: string) => ({
  read_timeout: goDuration.prefault('0s').describe('Timeout for reading a request, including uploads. `0s`: no limit.'),
  read_header_timeout: goDuration
    .prefault('5s')
    .describe(
      'Timeout for reading request headers and for the TLS handshake. ' +
        'Higher values let idle clients hold connections longer; lower values disconnect clients on slow links. ' +
        '`0s`: no limit.',
    ),
  write_timeout: goDuration
    .prefault('0s')
    .describe(
      'Maximum time from receiving the request headers to finishing the response. Also applies to uploads and long streamed responses. `0s`: no limit.',
    ),
  idle_timeout: goDuration
    .prefault(idle)
    .describe(
      'How long an idle keep-alive connection stays open. ' +
        'Higher values keep more connections open; lower values cause more reconnects. `0s`: no limit.',
    ),
  max_header_bytes: z
    .int()
    .min(4096, { error: 'must be not less than 4096' })
    .prefault(4096)
    .describe(
      'Maximum size of the URL and headers of a request. A request that exceeds this size by more than 4096 bytes is rejected with status 431.',
    ),
})
