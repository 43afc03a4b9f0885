import type { IncomingMessage } from 'node:http'
import type { CidText } from '@cluster/interface'
import { asObject, parseJson } from '@cluster/interface/api'
import { jsonLines } from '@cluster/runtime/text'
import type { IpfsNode } from './ipfs-node.ts'
import { askDaemon, textOf } from './pass-through.ts'

export const streamErrorOf = ({ trailers }: IncomingMessage): string => trailers['x-stream-error'] ?? ''

/** Returns the daemon's reason why it cannot read a whole DAG from its own disk, or '' if it can. */
export async function readErrorOf(
  cid: CidText,
  req: IncomingMessage,
  node: IpfsNode,
  signal: AbortSignal,
): Promise<string> {
  const response = await askDaemon(node, req, `refs?arg=${cid}&recursive=true&unique=true&offline=true`, signal)
  if (response.statusCode !== 200) return `refs: status ${response.statusCode}: ${(await textOf(response)).trim()}`
  for await (const refs of jsonLines(response, parseJson))
    for (const { Err } of refs.map((ref) => asObject(ref))) if (Err) return String(Err)
  return streamErrorOf(response)
}

/** Whether the daemon has a block, but not all that it links to. */
export async function lacksChildren(cid: CidText, req: IncomingMessage, node: IpfsNode, signal: AbortSignal) {
  if ((await readErrorOf(cid, req, node, signal)) === '') return false
  const response = await askDaemon(node, req, `block/stat?arg=${cid}&offline=true`, signal)
  await textOf(response)
  return response.statusCode === 200
}
