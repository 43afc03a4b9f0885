import { ClusterError } from '@cluster/interface'
import type { Deadline } from '@cluster/runtime'
import * as z from 'zod'
import type { Body, KuboRpc } from './rpc.ts'

const PATH = 'dag/import?allow-big-block=true&fast-provide-root=false&stats=true'
const BOUNDARY = 'cluster-block-boundary'
const MULTIPART = `multipart/form-data; boundary=${BOUNDARY}`
export const FIRST_PART = Buffer.from(
  `--${BOUNDARY}\r\nContent-Disposition: file; filename=""\r\nContent-Type: application/octet-stream\r\n\r\n`,
)
export const NEXT_PART = Buffer.concat([Buffer.from('\r\n'), FIRST_PART])
export const FOOT = Buffer.from(`\r\n--${BOUNDARY}--\r\n`)

const imported = z.object({
  Stats: z.object({ BlockCount: z.number() }).optional(),
  Root: z.object({ PinErrorMsg: z.string().optional() }).nullish(),
})

/** Builds a multipart body with one file, which consists of these pieces. */
export const multipartOf = (pieces: readonly Uint8Array[]): Uint8Array => Buffer.concat([FIRST_PART, ...pieces, FOOT])

export const fileBody = (data: Uint8Array): Body => ({ type: MULTIPART, content: multipartOf([data]) })

/**
 * Sends CARs in a multipart body, and throws unless Kubo has stored all their blocks. `count` is called at the end, when
 * the number of blocks in a stream is known. Returns Kubo's message if it could not pin a root.
 */
export async function dagImport(
  rpc: KuboRpc,
  content: Uint8Array | AsyncIterable<Uint8Array>,
  count: () => number,
  deadline: Deadline,
): Promise<string | undefined> {
  const body = { type: MULTIPART, content }
  let stored = 0
  let pinFailure: string | undefined
  for await (const batch of rpc.objects(imported, { path: PATH, deadline, kind: 'long', body })) {
    for (const { Stats, Root } of batch) {
      pinFailure ??= Root?.PinErrorMsg || undefined
      stored += Stats?.BlockCount ?? 0
    }
  }
  if (stored !== count()) throw new ClusterError('IPFS_FAILED', { why: `IPFS stored ${stored} of ${count()} blocks` })
  return pinFailure
}
