import type { Clock } from '@cluster/interface'
import { boundaryOf } from '../add/add-sources.ts'
import { parseMultipart } from '../add/multipart.ts'
import { RestRequest } from '../http/rest-request.ts'
import type { Exchange } from './exchange.ts'

/** Maximum body size, enough for about 15,000 CIDs. */
const BODY_LIMIT = 1024 * 1024

/**
 * Reads additional arguments from the request body. `ipfs pin add < LIST` sends only the first argument in the URL. It
 * uploads the others as a file, one per line.
 */
export const pipedArguments = async ({ req, res }: Exchange, clock: Clock): Promise<readonly string[]> => {
  const request = new RestRequest(res, clock)
  if (!request.hasBody || !req.headers['content-type']?.startsWith('multipart/')) return []
  const body = await request.body(BODY_LIMIT)
  for await (const part of parseMultipart(singleChunk(body), boundaryOf(request.header('content-type')))) {
    const text = Buffer.concat(await Array.fromAsync(part.body)).toString()
    return text.split(/\r?\n/).filter((line) => line !== '')
  }
  return []
}

async function* singleChunk(body: Uint8Array): AsyncIterable<Uint8Array> {
  yield body
}
