import type { GcKey, RepoGc } from '@cluster/interface'
import { jsonString } from '@cluster/interface'
import { asObject, asString } from '@cluster/interface/api'
import { endWithTrailers, startStream } from '../http/list-format.ts'
import { LineWriter } from '../http/stream.ts'
import type { Command } from './commands.ts'
import type { Exchange } from './exchange.ts'
import { textOf } from './pass-through.ts'
import type { PutDeps } from './put.ts'

/** Repository details that only the daemon has. */
interface Details {
  readonly objects: number
  readonly path: string
  readonly version: string
}

/** The values that Kubo sends if it did not count the objects. */
const NO_DETAILS: Details = { objects: 0, path: '', version: '' }

/** Timeout for the daemon's object count, which can be slow because it visits every object. */
const COUNT_TIMEOUT_MS = 5_000

/** Queries the daemon behind the proxy. Returns empty values if it fails or times out. */
const detailsOf = async ({ disconnected }: Exchange, { node, clock }: PutDeps): Promise<Details> => {
  const limit = new AbortController()
  const timer = clock.schedule(COUNT_TIMEOUT_MS, () => limit.abort())
  try {
    const signal = AbortSignal.any([limit.signal, disconnected])
    const headers = ['Host', 'localhost', 'Content-Length', '0']
    const response = await node.request({ method: 'POST', path: '/api/v0/repo/stat', headers, signal })
    const { NumObjects, RepoPath, Version } = asObject(JSON.parse(await textOf(response)))
    return { objects: Number(NumObjects) || 0, path: asString(RepoPath), version: asString(Version) }
  } catch {
    return NO_DETAILS
  } finally {
    timer.cancel()
  }
}

/**
 * Handles `repo/stat`, with totals over the IPFS repositories of all peers. Every field is always present, because
 * JavaScript clients fail otherwise.
 */
export const repoStat = async (exchange: Exchange, deps: PutDeps): Promise<void> => {
  const isShort = exchange.parameters.is('size-only')
  const [{ repoSize, storageMax }, { objects, path, version }] = await Promise.all([
    deps.api.repoStat(deps.limit),
    isShort ? NO_DETAILS : detailsOf(exchange, deps),
  ])
  exchange.json(
    `{"RepoSize":${repoSize},"StorageMax":${storageMax},"NumObjects":${objects},` +
      `"RepoPath":${jsonString(path)},"Version":${jsonString(version)}}`,
  )
}

const keyLine = ({ key, error }: GcKey, withError: boolean): string =>
  `{"Key":${key === undefined ? 'null' : `{"/":"${key}"}`}` +
  `${withError && error !== '' ? `,"Error":${jsonString(error)}` : ''}}\n`

/** The blocks that garbage collection removed on one peer, and the errors that the peer reported. */
const keysOf = ({ peer, peername, keys, error }: RepoGc): readonly GcKey[] =>
  error === '' ? keys : [...keys, { key: undefined, error: `${peername || peer}: ${error}` }]

/**
 * Handles `repo/gc`. With `stream-errors=true`, each error is a line of the response. Otherwise all errors are sent in
 * the HTTP trailer (docs/internals/go/ipfs-proxy.md#collecting-garbage).
 */
export const repoGc: Command = async (exchange, { api, clock, limit }) => {
  const { res, parameters } = exchange
  const inLines = parameters.is('stream-errors')
  const isSilent = parameters.is('silent') && !inLines
  const keys = (await api.repoGc(limit)).flatMap(keysOf)
  startStream(res, exchange.headers())
  res.flushHeaders()
  const writer = new LineWriter(res, clock)
  for (const key of isSilent ? [] : keys) if (writer.push(keyLine(key, inLines))) await writer.flush()
  writer.end()
  const errors = keys.flatMap(({ error }) => (error === '' ? [] : [`${error};`]))
  const text = inLines ? 'encountered errors during gc run' : errors.join(' ')
  endWithTrailers(res, errors.length === 0 ? [] : [text], false)
}
