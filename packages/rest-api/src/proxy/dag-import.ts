import type { IncomingMessage } from 'node:http'
import { PassThrough } from 'node:stream'
import { type CidText, ClusterError, type Pin, pinOf } from '@cluster/interface'
import { boundaryOf } from '../add/add-sources.ts'
import { parseMultipart } from '../add/multipart.ts'
import { awaitReplicas } from './await-replicas.ts'
import type { Exchange } from './exchange.ts'
import { readErrorOf, streamErrorOf } from './local-dag.ts'
import { clientGone, forward, textOf } from './pass-through.ts'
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
    const PinErrorMsg = await readErrorOf(cid, req, deps.node, signal)
    if (PinErrorMsg === '') written.push(await api.pin(pinOf(cid), { ...limit, merges: true }))
    lines += `${JSON.stringify({ Root: { Cid: { '/': cid }, PinErrorMsg } })}\n`
  }
  for (const pin of written) await awaitReplicas(pin, deps, signal, { copies: pin.replicationFactorMin })
  exchange.json(lines + stats)
}
