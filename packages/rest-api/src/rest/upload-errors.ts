import type { Clock } from '@cluster/interface'
import type { RestRequest } from '../http/rest-request.ts'

const DRAIN_BYTES = 256 * 1024 * 1024
const DRAIN_MS = 5_000

/** Drains an upload that has failed, because browsers only read the response once they have sent everything. */
export async function abandonUpload(request: RestRequest, clock: Clock): Promise<void> {
  request.setHeader('connection', 'close')
  await request.drain(DRAIN_BYTES, DRAIN_MS, clock)
}
