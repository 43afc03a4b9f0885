import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { informersInit } from '@cluster/core'
import { ClusterError, errorText, isOneOf, publicUrl } from '@cluster/interface'
import { onDisk, writeDurably } from '@cluster/runtime/files'
import { formatJson, JsonError, parseJsonObject } from '../config/json.ts'
import { CONFIG_FILE, type LoadedConfig, readConfig } from '../config/load.ts'
import { ipfshttpInit } from '../config/sections/ipfs.ts'
import { fetchSource } from '../config/source.ts'
import { isObject, type Json, type JsonObject, valueAt } from '../config/walk.ts'
import type { ConfigWarning } from '../config/warning.ts'
import type { Follower } from './follower.ts'
import { usablePart } from './template.ts'

/** Holds the usable part of the last valid template, and its `source`. */
const SAVED_TEMPLATE = 'template.json'

/** A follower dials the trusted peers, so it needs no fixed port, and several can run on one machine. */
const ANY_PORT = ['/ip4/0.0.0.0/tcp/0', '/ip6/::/tcp/0']

function parse(content: Uint8Array, file: string): JsonObject {
  try {
    return parseJsonObject(content)
  } catch (err) {
    throw err instanceof JsonError ? new ClusterError('CONFIG_INVALID', { file, problems: [err.message] }) : err
  }
}

const read = async (file: string): Promise<JsonObject> => parse(await onDisk(file, () => readFile(file)), file)
const write = (file: string, json: JsonObject) => onDisk(file, () => writeDurably(file, formatJson(json, 2)))

/** Reads the follower's own service.json: the template's URL in `source`, and any settings that override it. */
export const readOwn = ({ folder }: Follower): Promise<JsonObject> => read(join(folder, CONFIG_FILE))
export const writeOwn = ({ folder }: Follower, own: JsonObject) => write(join(folder, CONFIG_FILE), own)

export const hasScheme = (url: string): boolean => /^https?:\/\//i.test(url)

/** The template's URL. Go saves the URL of a gateway without its scheme. */
export const sourceOf = ({ source }: JsonObject): string | undefined =>
  typeof source !== 'string' || source === '' ? undefined : hasScheme(source) ? source : `http://${source}`

export const isEmbedded = (own: JsonObject): boolean => isObject(valueAt(own, ['ipfs_connector', 'embedded']))

/** Merges objects recursively. Any other value in `upper` replaces the one in `lower`. */
export function merged(lower: JsonObject, upper: JsonObject): JsonObject {
  const over = (below: Json | undefined, above: Json) =>
    isObject(below) && isObject(above) ? merged(below, above) : above
  return {
    ...lower,
    ...Object.fromEntries(Object.entries(upper).map(([key, value]) => [key, over(lower[key], value)])),
  }
}

/**
 * Builds a follower's configuration. In increasing order of precedence, it consists of the defaults, the usable part of
 * a template, the follower's own file and the environment. Throws CONFIG_INVALID.
 */
export function configOf(
  { folder, env }: Follower,
  own: JsonObject,
  template: JsonObject = {},
  file = join(folder, CONFIG_FILE),
): LoadedConfig {
  const node = isEmbedded(own) ? 'embedded' : 'ipfshttp'
  const defaults = {
    cluster: { listen_multiaddress: ANY_PORT },
    consensus: { crdt: {} },
    ipfs_connector: { [node]: node === 'embedded' ? { listen_multiaddress: ANY_PORT } : ipfshttpInit },
    // A stranger's pin must not cause the removal of what the user's Kubo has cached.
    informer: merged(informersInit, { disk: { gc_when_full: node === 'embedded' } }),
  }
  const forNode = { ...template, ipfs_connector: { [node]: valueAt(template, ['ipfs_connector', node]) ?? {} } }
  const api = { restapi: { http_listen_multiaddress: `/unix${join(folder, 'api-socket')}` } }
  const json = { ...merged(merged(defaults, forNode), own), api }
  return readConfig(json, file, folder, { ...env, CLUSTER_FOLLOWERMODE: 'true' })
}

/** Fetches a template and returns its usable part. Throws CONFIG_UNREACHABLE, CONFIG_INVALID. */
export async function fetchTemplate(source: string, signal?: AbortSignal): Promise<JsonObject> {
  const url = publicUrl(source)
  return usablePart(parse(await fetchSource(source, undefined, signal), url), url)
}

/** Returns the template that was saved at the last start, unless it came from another URL. */
export async function savedTemplate({ folder }: Follower, source: string): Promise<JsonObject | undefined> {
  const file = join(folder, SAVED_TEMPLATE)
  if (!existsSync(file)) return undefined
  const { source: origin, ...template } = await read(file)
  return origin === source ? usablePart(template, file) : undefined
}

/**
 * Loads the configuration with a fresh template, or else with the saved one. The caller must hold the lock on the
 * folder. Throws CONFIG_UNREACHABLE, CONFIG_INVALID.
 */
export async function loadFollowerConfig(follower: Follower, signal?: AbortSignal): Promise<LoadedConfig> {
  const own = await readOwn(follower)
  // Validate the user's settings alone first, so that their mistakes are not blamed on the template.
  const alone = configOf(follower, own)
  const source = sourceOf(own)
  if (source === undefined) return withWarnings(alone)
  const url = publicUrl(source)
  follower.logger.child('config').info(`loading configuration from ${url}`)
  try {
    const template = await fetchTemplate(source, signal)
    const loaded = configOf(follower, own, template, url)
    await write(join(follower.folder, SAVED_TEMPLATE), { source, ...template })
    return withWarnings(loaded)
  } catch (err) {
    const saved = isOneOf(err, ['CONFIG_UNREACHABLE', 'CONFIG_INVALID']) && (await savedTemplate(follower, source))
    if (!saved) throw err
    return withWarnings(configOf(follower, own, saved, url), {
      text: `using the template from the last start: ${errorText(err)}`,
      fix: "if this persists, ask the cluster's operator for the current URL",
    })
  }
}

function withWarnings(loaded: LoadedConfig, ...others: readonly ConfigWarning[]): LoadedConfig {
  const warnings = [...others, ...loaded.warnings]
  if (loaded.config.consensus.crdt?.trusted_peers.includes('*'))
    warnings.push({
      text: 'all peers are trusted: anyone who has the template can pin on this machine',
      fix: "ask the cluster's operator to list the trusted peers in consensus.crdt.trusted_peers",
    })
  return { ...loaded, warnings }
}
