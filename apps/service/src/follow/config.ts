import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { informersInit } from '@cluster/core'
import { ClusterError, errorText, isOneOf } from '@cluster/interface'
import { fromDisk, onDisk, writeDurably } from '@cluster/runtime/files'
import { holderOfFolder } from '@cluster/runtime/lock'
import { publicUrl } from '@cluster/runtime/text'
import { formatJson, JsonError, parseJsonObject } from '../config/json.ts'
import { addAbsentObjects, CONFIG_FILE, type LoadedConfig, readConfig } from '../config/load.ts'
import { refuseOpenTemplate, trustsEveryone } from '../config/open-template.ts'
import { serviceSchema } from '../config/schema.ts'
import { ipfshttpInit } from '../config/sections/ipfs.ts'
import { fetchSource } from '../config/source.ts'
import { isObject, type Json, type JsonObject, valueAt } from '../config/walk.ts'
import type { ConfigWarning } from '../config/warning.ts'
import { type Follower, socketOf } from './follower.ts'
import { ignoredKeys, usablePart } from './template.ts'

/** Holds the usable part of the last valid template, and its `source`. */
const SAVED_TEMPLATE = 'template.json'

/** A follower dials the trusted peers, so it needs no fixed port, and several can run on one machine. */
const ANY_PORT = ['/ip4/0.0.0.0/tcp/0', '/ip6/::/tcp/0']

/** The template is a stranger's file, and must not flood the log. */
const LOGGED_KEYS_MAX = 100
const LOGGED_KEY_LENGTH = 80

function parse(content: Uint8Array, file: string): JsonObject {
  try {
    return parseJsonObject(content)
  } catch (err) {
    throw err instanceof JsonError ? new ClusterError('CONFIG_INVALID', { file, problems: [err.message] }) : err
  }
}

const read = async (file: string): Promise<JsonObject> => parse(await fromDisk(file, () => readFile(file)), file)
const write = (file: string, json: JsonObject) => onDisk(file, () => writeDurably(file, formatJson(json, 2)))

/** Reads the follower's own service.json: the template's URL in `source`, and any settings that override it. */
export const readOwn = ({ folder }: Pick<Follower, 'folder'>): Promise<JsonObject> => read(join(folder, CONFIG_FILE))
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
    // A public cluster needs no secret, as long as its template lists the trusted peers.
    cluster: { listen_multiaddress: ANY_PORT, secret: '' },
    consensus: { crdt: {} },
    ipfs_connector: { [node]: node === 'embedded' ? { listen_multiaddress: ANY_PORT } : ipfshttpInit },
    // A stranger's pin must not cause the removal of what the user's Kubo has cached.
    informer: merged(informersInit, { disk: { gc_when_full: node === 'embedded' } }),
  }
  // A template may set one key of an object whose other keys are required.
  addAbsentObjects(defaults, serviceSchema)
  const forNode = { ...template, ipfs_connector: { [node]: valueAt(template, ['ipfs_connector', node]) ?? {} } }
  const api = { restapi: { http_listen_multiaddress: socketOf(folder) } }
  const json = { ...merged(merged(defaults, forNode), own), api }
  return readConfig(json, file, folder, { ...env, CLUSTER_FOLLOWERMODE: 'true' })
}

/** Like `configOf`, but refuses a template that would make the follower trust everyone. */
export function followedConfig(follower: Follower, own: JsonObject, template: JsonObject, url: string): LoadedConfig {
  const loaded = configOf(follower, own, template, url)
  refuseOpenTemplate(loaded.config, url, trustsEveryone(configOf(follower, own).config))
  return loaded
}

/** Fetches a template, and returns it with its usable part. Throws CONFIG_UNREACHABLE, CONFIG_INVALID. */
export async function fetchTemplate(
  source: string,
  signal?: AbortSignal,
): Promise<{ whole: JsonObject; part: JsonObject }> {
  const url = publicUrl(source)
  const whole = parse(await fetchSource(source, undefined, signal), url)
  return { whole, part: usablePart(whole, url) }
}

/** Returns the template that was saved at the last start, unless it came from another URL. */
export async function savedTemplate(
  { folder }: Pick<Follower, 'folder'>,
  source: string,
): Promise<JsonObject | undefined> {
  const file = join(folder, SAVED_TEMPLATE)
  if (!existsSync(file)) return undefined
  const { source: origin, ...template } = await read(file)
  return origin === source ? usablePart(template, file) : undefined
}

/** The ignored keys that have been logged for each follower, so that a reload does not repeat them. */
const loggedKeys = new WeakMap<Follower, readonly string[]>()

/**
 * Loads the configuration with a fresh template, which it saves, or else with the saved one. The caller must hold the
 * lock on the folder. Throws CONFIG_UNREACHABLE, CONFIG_INVALID.
 */
export const loadFollowerConfig = (follower: Follower, signal?: AbortSignal): Promise<LoadedConfig> =>
  loadWith(follower, signal, async (source, part) => {
    await write(join(follower.folder, SAVED_TEMPLATE), { source, ...part })
    return []
  })

/** Like `loadFollowerConfig`, but writes nothing, and warns if the running follower has an older template. */
export const readFollowerConfig = (follower: Follower): Promise<LoadedConfig> =>
  loadWith(follower, undefined, async (source, part) => {
    const holder = holderOfFolder(follower.folder)
    if (holder === undefined || holder === process.pid) return []
    if (isDeepStrictEqual(part, (await savedTemplate(follower, source)) ?? part)) return []
    return [{ text: 'the template has changed since the follower loaded it', fix: 'restart the follower' }]
  })

async function loadWith(
  follower: Follower,
  signal: AbortSignal | undefined,
  onFresh: (source: string, part: JsonObject) => Promise<readonly ConfigWarning[]>,
): Promise<LoadedConfig> {
  const own = await readOwn(follower)
  // Validate the user's settings alone first, so that their mistakes are not blamed on the template.
  const alone = configOf(follower, own)
  const source = sourceOf(own)
  if (source === undefined) return withWarnings(alone)
  const url = publicUrl(source)
  follower.logger.child('config').info(`loading configuration from ${url}`)
  try {
    const { whole, part } = await fetchTemplate(source, signal)
    const loaded = followedConfig(follower, own, part, url)
    logIgnored(follower, ignoredKeys(whole, part, loaded.config))
    return withWarnings(loaded, ...(await onFresh(source, part)))
  } catch (err) {
    const saved = isOneOf(err, ['CONFIG_UNREACHABLE', 'CONFIG_INVALID']) && (await savedTemplate(follower, source))
    if (!saved) throw err
    return withWarnings(followedConfig(follower, own, saved, url), {
      text: `using the template from the last start: ${errorText(err)}`,
      fix: "if this persists, ask the cluster's operator for the current URL",
    })
  }
}

function logIgnored(follower: Follower, ignored: readonly string[]): void {
  const keys = ignored.slice(0, LOGGED_KEYS_MAX).map((key) => key.slice(0, LOGGED_KEY_LENGTH))
  if (keys.length > 0 && !isDeepStrictEqual(keys, loggedKeys.get(follower)))
    follower.logger.child('config').info('a follower ignores these keys of the template', { keys })
  loggedKeys.set(follower, keys)
}

function withWarnings(loaded: LoadedConfig, ...others: readonly ConfigWarning[]): LoadedConfig {
  const warnings = [...others, ...loaded.warnings]
  if (trustsEveryone(loaded.config))
    warnings.push({
      text: 'all peers are trusted: anyone who has the template can pin on this machine',
      fix: 'remove "*" from consensus.crdt.trusted_peers in the settings of this follower',
    })
  return { ...loaded, warnings }
}
