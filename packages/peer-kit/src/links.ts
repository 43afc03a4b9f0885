import { linksOf, splitForDecoding } from '@cluster/connector-kit'
import { yieldToEventLoop } from '@cluster/runtime'
import type { CID } from 'multiformats/cid'

/** Yields the links of a block in chunks, with a turn of the event loop between them. An undecodable block has none. */
export async function* linkChunks(cid: CID, data: Uint8Array): AsyncGenerator<readonly CID[]> {
  for (const slice of splitForDecoding(cid, data)) {
    if (slice.length < data.length) await yieldToEventLoop()
    yield decodableLinks(cid, slice)
  }
}

export function decodableLinks(cid: CID, data: Uint8Array): CID[] {
  try {
    return linksOf(cid, data)
  } catch {
    // Kubo's decoders accept more than ours, so such a block can be added and pinned.
    return []
  }
}
