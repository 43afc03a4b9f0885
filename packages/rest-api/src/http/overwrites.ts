import type { ServerResponse } from 'node:http'
import type { Requester } from '@cluster/interface'

const FIELD = 'x-cluster-overwritten'
/** Clients limit the size of headers, and a CAR file can have many roots. */
const LENGTH_MAX = 2_000

/** Reports overwritten pins to a client that asks for it (docs/reference/apis.md#overwritten-options). */
export function overwriteReporter(res: ServerResponse): Requester['onOverwrite'] {
  if (res.req.headers[FIELD] === undefined) return undefined
  let value = ''
  return (cid, options, operation = '') => {
    const longer = `${value && `${value}, `}${cid} ${options.join('+')} ${operation}`.trimEnd()
    if (longer.length > LENGTH_MAX) return
    value = longer
    if (res.headersSent) res.addTrailers({ [FIELD]: value })
    else res.setHeader(FIELD, value)
  }
}
