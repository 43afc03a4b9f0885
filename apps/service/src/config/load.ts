import { readFile, readlink, realpath } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { monitorInit } from '@cluster/core'
import { ClusterError, errorText, type Logger } from '@cluster/interface'
import { normalizeMultiaddr } from '@cluster/interface/settings'
import { publicUrl } from '@cluster/runtime/text'
import * as z from 'zod'
import { metricsInit } from '../metrics/section.ts'
import { tracingInit } from '../tracing/section.ts'
import { allocationWarnings } from './allocation-metrics.ts'
import { modeOf } from './consensus.ts'
import { applyEnvironment, type Environment } from './environment.ts'
import { goDatastorePaths } from './go-datastore.ts'
import { JsonError, parseJsonObject, repeatedKeys } from './json.ts'
import { dropOldKeys } from './old-keys.ts'
import { refuseOpenTemplate } from './open-template.ts'
import { problemTexts } from './problems.ts'
import { type ServiceConfig, serviceSchema } from './schema.ts'
import { resolveReferences } from './secret-references.ts'
import { ipfshttpInit } from './sections/ipfs.ts'
import { fetchSource } from './source.ts'
import { controlCharacterProblems, shellWarnings } from './string-checks.ts'
import { dropInvalidPeerAddresses, unusableAddressWarnings } from './unusable-addresses.ts'
import { ignoredWarnings, variableWarnings } from './variable-names.ts'
import { isObject, isUnsetByEmpty, type JsonObject, leaves, shapeOf, valueAt } from './walk.ts'
import type { ConfigWarning } from './warning.ts'

export const CONFIG_FILE = 'service.json'

export interface LoadedConfig {
  /** All paths are absolute except `peerstore_file`, which is relative to the configuration directory. */
  config: ServiceConfig
  warnings: readonly ConfigWarning[]
  /** The peer's id and private key, if service.json contains them, as it did before Go release 0.11. */
  legacyIdentity: { id: string; private_key: string } | undefined
  /**
   * Maps each key to where its value came from: a file name or an environment variable. Keys that have their default
   * value are omitted.
   */
  origins: ReadonlyMap<string, string>
  /** Where a Go peer with this configuration may have stored its pinset. Empty with raft. */
  goDatastores: readonly string[]
}

export interface LoadOptions {
  folder: string
  env: Environment
  logger: Logger
}

/**
 * Loads the configuration from service.json, or from the URL in its `source` key, and applies environment overrides.
 * Throws CONFIG_MISSING, CONFIG_UNREACHABLE, CONFIG_INVALID.
 */
export async function loadConfig({ folder, env, logger }: LoadOptions): Promise<LoadedConfig> {
  const path = join(folder, CONFIG_FILE)
  const text = await readFile(path).catch((err: NodeJS.ErrnoException) => {
    throw err.code === 'ENOENT'
      ? new ClusterError('CONFIG_MISSING', { file: path })
      : new ClusterError('CONFIG_INVALID', { file: path, problems: [errorText(err)] })
  })
  const local = parse(text, path)
  const source = local.source
  if (typeof source !== 'string' || source === '') {
    resolveReferences(local, path, env)
    const loaded = await resolveDataSymlink(readConfig(local, path, folder, env))
    return { ...loaded, warnings: [...duplicateKeyWarnings(text), ...loaded.warnings] }
  }
  const url = publicUrl(source)
  logger.child('config').info(`loading configuration from ${url}`)
  const remote = parse(await fetchSource(source), url)
  if (typeof remote.source === 'string' && remote.source !== '') {
    throw new ClusterError('CONFIG_INVALID', {
      file: url,
      problems: ['a sourced configuration cannot point to another source'],
    })
  }
  const loaded = readConfig(remote, url, folder, env)
  refuseOpenTemplate(loaded.config, url, loaded.origins.get('consensus.crdt.trusted_peers') !== url)
  return resolveDataSymlink(loaded)
}

const duplicateKeyWarnings = (text: Uint8Array): readonly ConfigWarning[] =>
  repeatedKeys(text).map(({ key, line }) => ({
    text: `${key} appears more than once: the value on line ${line} is used`,
    fix: 'remove the duplicate',
  }))

/**
 * If the data directory is a symlink, for example to another disk, replaces its path in the configuration with the
 * link's target. Otherwise, commands that rename the directory to a backup would only rename the link.
 */
async function resolveDataSymlink(loaded: LoadedConfig): Promise<LoadedConfig> {
  const { path } = modeOf(loaded.config).folder
  const data_folder = await realpath(path).catch(async () => {
    // `realpath` fails if the link's target does not exist, as after `state cleanup`. Read the link itself in that
    // case.
    const target = await readlink(path).catch(() => '')
    return resolve(dirname(path), target || path)
  })
  return { ...loaded, config: { ...loaded.config, consensus: withDataFolder(loaded.config, data_folder) } }
}

function withDataFolder(config: ServiceConfig, data_folder: string): ServiceConfig['consensus'] {
  const { name, section } = modeOf(config)
  return { [name]: { ...section, data_folder } }
}

function parse(text: Uint8Array, file: string): JsonObject {
  try {
    return parseJsonObject(text)
  } catch (err) {
    if (err instanceof JsonError) throw new ClusterError('CONFIG_INVALID', { file, problems: [err.message] })
    throw err
  }
}

/** Validates the content of service.json with environment overrides applied. `file` is only used in messages. */
export function readConfig(content: JsonObject, file: string, folder: string, env: Environment): LoadedConfig {
  const json = structuredClone(content)
  delete json.source
  delete json.$schema
  const consensusError = consensusProblem(json)
  if (consensusError !== undefined) throw new ClusterError('CONFIG_INVALID', { file, problems: [consensusError] })
  const legacyIdentity = legacyIdentityOf(json)
  const isCrdt = isObject(valueAt(json, ['consensus', 'crdt']))
  const goDatastores = isCrdt ? goDatastorePaths(json.datastore, folder, env) : []
  if (isCrdt) delete json.datastore
  const oldKeys = dropOldKeys(json)
  dropUnset(json, serviceSchema)
  const inFile = [...leaves(serviceSchema)].filter(({ path }) => valueAt(json, path) !== undefined)
  addAbsentSections(json)
  addAbsentObjects(json, serviceSchema)
  const { setBy, problems, ignored } = applyEnvironment(json, env)
  const result = serviceSchema.safeParse(json, { reportInput: false })
  const all = [
    ...problems,
    ...controlCharacterProblems(json, setBy),
    ...(result.success ? [] : problemTexts(result.error.issues, json, setBy)),
  ]
  if (!result.success || all.length > 0) throw new ClusterError('CONFIG_INVALID', { file, problems: all })
  const config = withPaths(result.data, folder)
  addPeersetAddresses(config, json)
  const skipped = dropInvalidPeerAddresses(config)
  const warnings = [
    ...oldKeys,
    ...secretWarnings(config),
    ...variableWarnings(env),
    ...ignoredWarnings(ignored),
    ...shellWarnings(json),
    ...allocationWarnings(config),
    ...skipped,
    ...unusableAddressWarnings(config),
  ]
  const origins = new Map([...inFile.map(({ path }) => [path.join('.'), file] as const), ...setBy])
  return { config, warnings, legacyIdentity, origins, goDatastores }
}

function consensusProblem(json: JsonObject): string | undefined {
  const has = (name: string) => (valueAt(json, ['consensus', name]) ?? null) !== null
  const what = 'could not determine the consensus component'
  if (has('crdt') && has('raft'))
    return `consensus has raft and crdt: ${what}. Unlike in Go, \`init\` defaults to raft: set up a new crdt peer with \`init --consensus crdt\`. On an existing peer, remove the section that it has not run with`
  if (has('crdt') || has('raft')) return undefined
  return `consensus has neither raft nor crdt: ${what}. Add "consensus": {"raft": {}} or {"crdt": {"trusted_peers": ["*"]}}`
}

/** Extracts the identity, which service.json contained before Go release 0.11. */
export function legacyIdentityOf(json: JsonObject): LoadedConfig['legacyIdentity'] {
  const id = valueAt(json, ['cluster', 'id'])
  const private_key = valueAt(json, ['cluster', 'private_key'])
  return typeof id === 'string' && typeof private_key === 'string' ? { id, private_key } : undefined
}

/** Removes the values that Go treats as unset from `json`: nulls, and empty strings given for a duration or a size. */
function dropUnset(json: JsonObject, schema: z.core.$ZodType): void {
  for (const [key, inner] of Object.entries(shapeOf(schema) ?? {})) {
    const value = json[key]
    if (value === null || (value === '' && isUnsetByEmpty(inner))) delete json[key]
    else if (isObject(value)) dropUnset(value, inner)
  }
}

/**
 * Adds the missing sections of mandatory components to `json`. These components run even if the file omits their
 * section (docs/internals/go/files.md#servicejson).
 */
function addAbsentSections(json: JsonObject): void {
  const always: Readonly<Record<string, JsonObject>> = {
    api: {},
    ipfs_connector: {},
    pin_tracker: { stateless: {} },
    monitor: { pubsubmon: { ...monitorInit } },
    allocator: { balanced: { allocate_by: ['freespace'] } },
    informer: {},
    observations: { metrics: { ...metricsInit }, tracing: { ...tracingInit } },
  }
  for (const [group, sections] of Object.entries(always)) {
    json[group] ??= {}
    const present = json[group]
    if (!isObject(present)) continue
    for (const [name, defaults] of Object.entries(sections)) present[name] ??= defaults
  }
  const ipfs = json.ipfs_connector
  if (isObject(ipfs) && Object.keys(ipfs).length === 0) ipfs.ipfshttp = { ...ipfshttpInit }
}

/**
 * Adds the nested objects that are missing from the sections in `json`, so that environment variables can set keys
 * inside those objects.
 */
export function addAbsentObjects(json: JsonObject, schema: z.core.$ZodType): void {
  for (const [key, inner] of Object.entries(shapeOf(schema) ?? {})) {
    const value = json[key]
    if (isObject(value)) addAbsentObjects(value, inner)
    else if (value === undefined && inner instanceof z.ZodPrefault && shapeOf(inner) !== undefined) {
      json[key] = structuredClone(inner.def.defaultValue) as JsonObject // the default of an object schema is an object
    }
  }
}

/** Resolves paths against the configuration directory, not the working directory. `peerstore_file` stays relative. */
function withPaths(config: ServiceConfig, folder: string): ServiceConfig {
  const at = (path: string) => (path === '' ? '' : resolve(folder, path))
  const http = <T extends { ssl_cert_file: string; ssl_key_file: string; http_log_file: string }>(api: T): T => ({
    ...api,
    ssl_cert_file: at(api.ssl_cert_file),
    ssl_key_file: at(api.ssl_key_file),
    http_log_file: at(api.http_log_file),
  })
  const { restapi, pinsvcapi, ipfsproxy, gateway, s3 } = config.api
  const { embedded, ipfshttp } = config.ipfs_connector
  const { name, section } = modeOf(config)
  return {
    ...config,
    cluster: { ...config.cluster, backup_folder: at(config.cluster.backup_folder) },
    consensus: withDataFolder(config, at(section.data_folder || name)),
    api: {
      ...(gateway && { gateway: http(gateway) }),
      ...(ipfsproxy && { ipfsproxy: { ...ipfsproxy, log_file: at(ipfsproxy.log_file) } }),
      ...(pinsvcapi && { pinsvcapi: http(pinsvcapi) }),
      ...(restapi && { restapi: http(restapi) }),
      ...(s3 && { s3: http(s3) }),
    },
    ipfs_connector: {
      ...(embedded && { embedded: { ...embedded, folder: at(embedded.folder) } }),
      ...(ipfshttp && { ipfshttp }),
    },
  }
}

/** Adds the multiaddresses in `init_peerset` to `peer_addresses`, so that they are also used to dial those peers. */
function addPeersetAddresses(config: ServiceConfig, json: JsonObject): void {
  const peerset = valueAt(json, ['consensus', 'raft', 'init_peerset'])
  for (const entry of Array.isArray(peerset) ? peerset : []) {
    if (typeof entry !== 'string' || !entry.trimStart().startsWith('/')) continue
    const address = normalizeMultiaddr(entry)
    if (!config.cluster.peer_addresses.includes(address)) config.cluster.peer_addresses.push(address)
  }
}

const secretWarnings = (config: ServiceConfig): readonly ConfigWarning[] => {
  if (config.cluster.secret !== undefined) return []
  return [
    {
      text: 'Cluster secret is empty, cluster will start on unprotected network',
      fix: 'set cluster.secret to the same 64 hexadecimal digits on all peers',
    },
  ]
}
