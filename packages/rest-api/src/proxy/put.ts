import type { IncomingMessage } from 'node:http'
import { ClusterError, jsonString, type Pin, pinOf } from '@cluster/interface'
import { asObject, asString, parseJson } from '@cluster/interface/api'
import { jsonLines } from '@cluster/runtime/text'
import { uploadFormat } from '../add/upload-format.ts'
import { parseCidText } from '../http/ids.ts'
import { parseQuery } from '../http/query.ts'
import { LineWriter } from '../http/stream.ts'
import { awaitReplicas } from './await-replicas.ts'
import type { CommandDeps } from './commands.ts'
import { type Exchange, ipfsErrorLine } from './exchange.ts'
import type { IpfsNode } from './ipfs-node.ts'
import { lacksChildren } from './local-dag.ts'
import { clientGone, forward, textOf } from './pass-through.ts'

export interface PutDeps extends CommandDeps {
  readonly node: IpfsNode
}

/** A line of the daemon's response: the CID to pin, and the line to send to the client. */
interface PutLine {
  readonly cid: string
  readonly line: string
}

const blockLine = (json: unknown): PutLine => {
  const { Key, Size } = asObject(json)
  const key = asString(Key)
  // Return `Key` to the client unchanged, so that the CID stays in the multibase that the client requested.
  return { cid: parseCidText(key), line: `{"Key":${jsonString(key)},"Size":${Number(Size)}}\n` }
}

const dagLine = (json: unknown): PutLine => {
  const cid = parseCidText(asString(asObject(asObject(json).Cid)['/']))
  return { cid, line: `{"Cid":{"/":"${cid}"}}\n` }
}

/** Pins each CID that the daemon has stored, with the cluster's default options. Reports only those that it pinned. */
const pinAll = async (exchange: Exchange, response: IncomingMessage, read: typeof dagLine, deps: PutDeps) => {
  const { res } = exchange
  const { api, limit } = deps
  const signal = AbortSignal.any([exchange.disconnected, ...(limit.signal ? [limit.signal] : [])])
  const form = uploadFormat(exchange.headers(), ipfsErrorLine)
  form.start(res)
  res.flushHeaders()
  const writer = new LineWriter(res, deps.clock)
  const errors: unknown[] = []
  const failed = (err: unknown): undefined => void errors.push(err)
  let start = deps.clock.monotonic()
  try {
    for await (const values of jsonLines(response, parseJson)) {
      const written: [pin: Pin, line: string][] = []
      for (const { cid, line } of values.map(read)) {
        const pin = await api.pin(pinOf(cid), { ...limit, merges: true }).catch(failed)
        if (pin !== undefined) written.push([pin, line])
      }
      for (const [pin, line] of written) {
        if (errors.length === 0) start = deps.clock.monotonic()
        // Kubo lets a client put a parent before its children, which it sends only after this response.
        const isExempt = () => lacksChildren(pin.cid, res.req, deps.node, signal)
        const wait = { copies: pin.replicationFactorMin, start, isExempt }
        const isPinned = await awaitReplicas(pin, deps, signal, wait).then(() => true, failed)
        if (isPinned && writer.push(line)) await writer.flush()
      }
    }
    const failure = response.trailers['x-stream-error']
    if (failure) errors.push(new ClusterError('IPFS_FAILED', { why: failure }))
  } catch (err) {
    errors.push(err)
  }
  writer.end()
  form.end(res, errors)
}

/**
 * Returns the target for the daemon, in which the parameter `name` is false. Otherwise the daemon would create its own
 * pin, which would remain after the cluster unpins the CID.
 */
export const withoutPin = ({ url = '' }: IncomingMessage, name: string): string => {
  const [path = '', ...search] = url.split('?')
  const pairs = search.join('?').split('&')
  const others = pairs.filter((pair) => pair !== '' && !parseQuery(pair.toLowerCase()).has(name))
  return `${path}?${[`${name}=false`, ...others].join('&')}`
}

const put = async (exchange: Exchange, read: typeof dagLine, deps: PutDeps): Promise<void> => {
  const { req, res } = exchange
  const response = await forward(deps.node, req, clientGone(res), withoutPin(req, 'pin'))
  if (response.statusCode === 200) return pinAll(exchange, response, read, deps)
  exchange.json(await textOf(response), response.statusCode)
}

/** Handles `block/put`: the daemon stores the block, and the cluster pins it (docs/internals/go/ipfs-proxy.md#commands). */
export const blockPut = (exchange: Exchange, deps: PutDeps): Promise<void> => put(exchange, blockLine, deps)

/** Handles `dag/put`: the daemon stores the DAG node, and the cluster pins it. */
export const dagPut = (exchange: Exchange, deps: PutDeps): Promise<void> => put(exchange, dagLine, deps)
