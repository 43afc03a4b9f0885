import { errorText, isClusterError, type Logger } from '@cluster/interface'
import { asObject } from '@cluster/interface/api'
import type { Query } from '../http/query.ts'
import type { Exchange } from './exchange.ts'
import { askDaemon, textOf } from './pass-through.ts'
import type { PutDeps } from './put.ts'

export interface ImportSettingsDeps extends PutDeps {
  readonly logger: Logger
}

/** An add does not need the daemon behind the proxy, so it does not wait long for one that hangs. */
const TIMEOUT_MS = 5_000

/** The add parameter for each of Kubo's `Import` settings. */
const PARAMETERS = {
  CidVersion: 'cid-version',
  UnixFSRawLeaves: 'raw-leaves',
  UnixFSChunker: 'chunker',
  HashFunction: 'hash',
  UnixFSFileMaxLinks: 'max-file-links',
  UnixFSHAMTDirectorySizeEstimation: 'hamt-size-estimation',
  UnixFSDAGLayout: 'layout',
}

/** The settings of which the cluster implements only these values. */
const SUPPORTED: Readonly<Record<string, readonly unknown[]>> = {
  UnixFSDirectoryMaxLinks: [0],
  UnixFSHAMTDirectoryMaxFanout: [256],
  UnixFSHAMTDirectorySizeThreshold: ['256KiB', '262144', 262_144],
  UnixFSHAMTDirectorySizeEstimation: ['links', 'block'],
  UnixFSPBNodeFieldOrder: ['links-first'],
}

async function settingsOf({ disconnected, res }: Exchange, { node, clock, logger }: ImportSettingsDeps) {
  const limit = new AbortController()
  const timer = clock.schedule(TIMEOUT_MS, () => limit.abort())
  try {
    const signal = AbortSignal.any([limit.signal, disconnected])
    const response = await askDaemon(node, res.req, 'config?arg=Import', signal)
    const text = await textOf(response)
    if (response.statusCode !== 200) throw new Error(`status ${response.statusCode}: ${text.slice(0, 200)}`)
    return asObject(asObject(JSON.parse(text)).Value ?? {})
  } catch (err) {
    if (!isClusterError(err, 'NO_IPFS_DAEMON'))
      logger.warn("cannot read the Import settings of the IPFS daemon: adding with the cluster's defaults", {
        err: errorText(err),
      })
    return {}
  } finally {
    timer.cancel()
  }
}

/**
 * Returns the daemon's `Import` settings as add parameters, so that `ipfs add` gives the same CID with and without the
 * proxy. They are read for each add, because they can change while the peer runs.
 */
export async function importDefaultsOf(exchange: Exchange, deps: ImportSettingsDeps): Promise<Query> {
  const settings = new Map(Object.entries(await settingsOf(exchange, deps)).filter(([, value]) => value !== null))
  for (const [name, value] of settings) {
    if (SUPPORTED[name]?.includes(value) !== false) continue
    deps.logger.warn('ignoring an unsupported Import setting of the IPFS daemon: CIDs may differ from its own', {
      setting: name,
      value,
    })
    settings.delete(name)
  }
  return new Map(
    Object.entries(PARAMETERS).flatMap(([name, parameter]) =>
      settings.has(name) ? [[parameter, String(settings.get(name))]] : [],
    ),
  )
}
