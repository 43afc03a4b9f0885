import type { IncomingMessage } from 'node:http'
import { PassThrough } from 'node:stream'
import { type CidText, ClusterError, type Pin, pinOf } from '@cluster/interface'
import { boundaryOf } from '../add/add-sources.ts'
import { parseMultipart } from '../add/multipart.ts'
import { jsonLines } from '../client/lines.ts'
import { asObject } from '../contract/json-values.ts'
import type { Exchange } from './exchange.ts'
import { awaitFirstReplica } from './first-replica.ts'
import { askDaemon, clientGone, forward, textOf } from './pass-through.ts'
import { type PutDeps, withoutPin } from './put.ts'

const ROOTS_MAX = 10_000

/** Reads the roots of the CARs in a body that is being forwarded. The daemon names them only if it pins them itself. */
async function rootsIn(req: IncomingMessage): Promise<ReadonlySet<CidText>> {
  const boundary = boundaryOf(req.headers['content-type'] ?? '')
  const copy = req.pipe(new PassThrough()).iterator()
  try {
    const { carRoots } = await import('@cluster/importer')
    const roots = new Set<CidText>()
    for await (const { body } of parseMultipart(copy, boundary)) {
      for (const root of await carRoots(body)) roots.add(root.toString())
      if (roots.size <= ROOTS_MAX) continue
      const why = `the cluster pins at most ${ROOTS_MAX} roots per import: set pin-roots=false, and then use pin/add`
      throw new ClusterError('BAD_REQUEST', { why })
    }
    return roots
  } finally {
    // An unread copy would stall the upload to the daemon.
    for await (const _ of copy);
  }
}

const streamErrorOf = ({ trailers }: IncomingMessage): string => trailers['x-stream-error'] ?? ''

/** Returns the daemon's reason why it cannot read a whole DAG from its own disk, or '' if it can. */
async function readErrorOf(
  cid: CidText,
  req: IncomingMessage,
  { node }: PutDeps,
  signal: AbortSignal,
): Promise<string> {
  const response = await askDaemon(node, req, `refs?arg=${cid}&recursive=true&unique=true&offline=true`, signal)
  if (response.statusCode !== 200) return `refs: status ${response.statusCode}: ${(await textOf(response)).trim()}`
  for await (const refs of jsonLines(response))
    for (const { Err } of refs.map((ref) => asObject(ref))) if (Err) return String(Err)
  return streamErrorOf(response)
}

/**
 * Handles `dag/import`: the daemon stores the blocks, and the cluster pins the roots. As in Kubo, a root whose DAG is
 * incomplete is not pinned, and gets a `PinErrorMsg`.
 */
export async function dagImport(exchange: Exchange, deps: PutDeps): Promise<void> {
  const { req, res, parameters } = exchange
  const { api, node, limit } = deps
  const isPartial = parameters.is('local-only')
  const pins = parameters.is('pin-roots', !isPartial)
  if (pins && isPartial) parameters.reject('local-only', 'cannot be used with pin-roots=true')
  const signal = AbortSignal.any([clientGone(res), ...(limit.signal ? [limit.signal] : [])])
  const roots = pins ? rootsIn(req) : undefined
  // The daemon's error about a malformed upload takes precedence.
  roots?.catch(() => {})
  const response = await forward(node, req, signal, withoutPin(req, 'pin-roots'))
  const stats = await textOf(response)
  if (response.statusCode !== 200) return exchange.json(stats, response.statusCode)
  if (streamErrorOf(response)) throw new ClusterError('IPFS_FAILED', { why: streamErrorOf(response) })
  let lines = ''
  const written: Pin[] = []
  for (const cid of (await roots) ?? []) {
    const PinErrorMsg = await readErrorOf(cid, req, deps, signal)
    if (PinErrorMsg === '') written.push(await api.pin(pinOf(cid), limit))
    lines += `${JSON.stringify({ Root: { Cid: { '/': cid }, PinErrorMsg } })}\n`
  }
  for (const pin of written) await awaitFirstReplica(pin, deps, signal)
  exchange.json(lines + stats)
}
