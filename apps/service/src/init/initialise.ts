import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Readable, Writable } from 'node:stream'
import { UsageError } from '@cluster/cli'
import { RaftFolder } from '@cluster/core'
import { parseSecret } from '@cluster/host/section'
import { ClusterError, errorText } from '@cluster/interface'
import { onDisk, writeDurably } from '@cluster/runtime/files'
import { lockFolder } from '@cluster/runtime/lock'
import type { Session } from '../commands/base-command.ts'
import { editorSchema, SCHEMA_FILE } from '../config/editor-schema.ts'
import { applyEnvironment } from '../config/environment.ts'
import { formatJson, parseJsonObject } from '../config/json.ts'
import { addAbsentObjects, CONFIG_FILE, legacyIdentityOf } from '../config/load.ts'
import { problemTexts } from '../config/problems.ts'
import { initFile, type ServiceConfig, serviceSchema } from '../config/schema.ts'
import { variableWarnings } from '../config/variable-names.ts'
import { type JsonObject, setAt } from '../config/walk.ts'
import { formatConfig } from '../config/write.ts'
import { isContainer } from '../container.ts'
import { warningLine } from '../daemon/start-warnings.ts'
import { during, Failure } from '../failure.ts'
import {
  generateIdentity,
  IDENTITY_FILE,
  type Identity,
  loadIdentity,
  parseIdentity,
  readIdentityFile,
  saveIdentity,
  withEnvironment,
} from '../identity.ts'
import { Prompt } from '../prompt.ts'
import { ownIps } from '../reachable.ts'
import { fromSeed, type Seeded, type SeedOptions } from './from-seed.ts'
import { joinLine } from './join-line.ts'
import { type InitialPeer, parsePeers } from './peers.ts'
import { withRandomPorts } from './random-ports.ts'

export interface InitOptions {
  session: Session
  source: string | undefined
  consensus: string
  datastore: string
  ipfs: string
  customSecret: boolean
  peers: string | undefined
  seed: SeedOptions
  randomPorts: boolean
  say(text: string): void
  input: Readable
  output: Pick<Writable, 'write'>
}

/** Writes the files of a new peer. All input is validated before anything is written. */
export async function initialise(options: InitOptions): Promise<void> {
  const { session } = options
  const ipfs = checkChoices(options)
  const seeded = await fromSeed(options.seed)
  if (seeded !== undefined) await checkSeeded(options, seeded)
  const peers = parsePeers(options.peers ?? '', '--peers', seeded?.initialPeers)
  const has = (name: string) => existsSync(join(session.folder, name))
  const isInitialized = has(CONFIG_FILE) || has(IDENTITY_FILE)
  const takeLock = () => during('obtaining execution lock', () => lockFolder(session.folder))
  let lock = isInitialized ? await takeLock() : undefined
  const prompt = new Prompt(options.input, options.output)
  try {
    if (has(CONFIG_FILE) && !session.force) {
      if (!(await prompt.confirm('The configuration file will be overwritten. Continue? [y/n]:'))) return
    }
    const old = await identityInConfig(session.folder)
    if (seeded === undefined && old === undefined) await rejectLostIdentity(session)
    const content = await contentOf(options, { ipfs, peers, seeded }, prompt)
    const identity = await newIdentity(session, seeded?.identity ?? old)
    if (lock === undefined) {
      // Take the lock only now that all input has been validated, because taking it creates the configuration
      // directory. Then check again whether the files exist, since a concurrent `init` may have written them.
      lock = await takeLock()
      if (has(CONFIG_FILE) || has(IDENTITY_FILE))
        throw new Failure('saving configuration', new ClusterError('LOCKED', { folder: session.folder }))
    }
    await write(options, content, { peers, identity })
  } finally {
    await prompt.close()
    lock?.release()
  }
}

function checkChoices({ consensus, datastore, ipfs, source }: InitOptions): 'kubo' | 'embedded' {
  if (consensus === 'crdt') {
    throw new UsageError(
      'error choosing consensus: crdt is not supported, only raft. Fix: omit --consensus, or use --consensus raft',
    )
  }
  if (consensus !== 'raft')
    throw new UsageError(`error choosing consensus: "${consensus}": flag value must be set to 'raft'`)
  if (!['leveldb', 'badger', 'badger3', 'pebble'].includes(datastore)) {
    throw new UsageError(
      `error choosing datastore: flag value must be set to 'leveldb', 'badger', 'badger3' or 'pebble', not "${datastore}"`,
    )
  }
  if (ipfs !== 'kubo' && ipfs !== 'embedded') {
    throw new UsageError(`error choosing IPFS: "${ipfs}": flag value must be set to 'kubo' or 'embedded'`)
  }
  if (source !== undefined && !/^https?:\/\//.test(source)) {
    throw new UsageError(`error in the source URL "${source}": it must start with http:// or https://`)
  }
  return ipfs
}

async function checkSeeded({ session, source }: InitOptions, { identity, initialPeers }: Seeded): Promise<void> {
  if (source !== undefined && initialPeers.length > 0)
    throw new UsageError(
      '--bootstrap-expect cannot be combined with a source URL, because the remote configuration defines init_peerset. Fix: omit one of them',
    )
  const { id } = withEnvironment((await readIdentityFile(session.folder)) ?? {}, session.env)
  if (id === undefined || id === identity.id) return
  const problems = [
    `this peer already has the id ${id}, but the seed and index yield ${identity.id}: use either the existing identity or the seed`,
  ]
  const file = session.env.CLUSTER_ID === undefined ? join(session.folder, IDENTITY_FILE) : 'CLUSTER_ID'
  throw new Failure('creating identity', new ClusterError('CONFIG_INVALID', { file, problems }))
}

/**
 * Reads the identity from an old service.json (before Go release 0.11), so that it is not lost when the file is
 * overwritten. Returns undefined if the file has no valid identity.
 */
async function identityInConfig(folder: string): Promise<Identity | undefined> {
  try {
    const file = parseJsonObject(await readFile(join(folder, CONFIG_FILE)))
    return parseIdentity(legacyIdentityOf(file) ?? {}, CONFIG_FILE)
  } catch {
    return undefined
  }
}

/**
 * Throws if the directory has raft state but no identity. `init` would generate a new peer id, and that id would not be
 * a member of the cluster recorded in the raft state.
 */
async function rejectLostIdentity({ folder, force, env }: Session): Promise<void> {
  const hasIdentity = existsSync(join(folder, IDENTITY_FILE)) || env.CLUSTER_ID !== undefined
  if (hasIdentity || force || !existsSync(join(folder, 'raft'))) return
  // An empty `raft` directory does not count as state. It may just be the mount point of a new volume.
  if (!(await new RaftFolder(join(folder, 'raft')).hasContent())) return
  throw new Failure(
    'creating identity',
    new ClusterError('CONFIG_INVALID', {
      file: join(folder, IDENTITY_FILE),
      problems: [
        'the file is missing, but raft/ holds the state of a peer that needs this identity. Either restore the file (is the volume mounted?), run `state cleanup` first, or add --force',
      ],
    }),
  )
}

interface Choices {
  ipfs: 'kubo' | 'embedded'
  peers: readonly InitialPeer[]
  seeded: Seeded | undefined
}

interface Content {
  config: ServiceConfig
  text: string
}

async function contentOf(
  { session, source, customSecret, randomPorts }: InitOptions,
  { ipfs, peers, seeded }: Choices,
  prompt: Prompt,
): Promise<Content> {
  // The cast is safe: `initFile` returns plain JSON, but its type lacks the index signature that `JsonObject` requires.
  const file = structuredClone(initFile(ipfs)) as unknown as JsonObject
  addAbsentObjects(file, serviceSchema)
  setAt(file, ['cluster', 'secret'], seeded?.secret ?? randomBytes(32).toString('hex'))
  if (randomPorts) await withRandomPorts(file)
  const { setBy, problems } = applyEnvironment(file, session.env)
  if (customSecret && source === undefined) setAt(file, ['cluster', 'secret'], await promptForSecret(prompt))
  const first = seeded?.initialPeers.length ? seeded.initialPeers : peers.map(({ id }) => id)
  if (first.length > 0) setAt(file, ['consensus', 'raft', 'init_peerset'], [...new Set(first)])
  const result = serviceSchema.safeParse(file)
  const all = [...problems, ...(result.success ? [] : problemTexts(result.error.issues, file, setBy))]
  if (!result.success || all.length > 0) {
    throw new Failure(
      'applying environment variables to configuration',
      new ClusterError('CONFIG_INVALID', { file: 'the environment', problems: all }),
    )
  }
  const text =
    source === undefined ? formatConfig(result.data, { $schema: `./${SCHEMA_FILE}` }) : formatJson({ source }, 2)
  return { config: result.data, text }
}

async function promptForSecret(prompt: Prompt): Promise<string> {
  const text = (await prompt.ask('Enter cluster secret (32-byte hex string): '))?.trim() ?? ''
  try {
    if (text === '') throw new Error('the secret is empty')
    parseSecret(text)
    return text
  } catch (err) {
    throw new UsageError(`error parsing user-provided secret: ${errorText(err)}. Fix: type 64 hexadecimal digits`)
  }
}

async function write(
  options: InitOptions,
  { config, text }: Content,
  { peers, identity }: Pick<Choices, 'peers'> & { identity: Identity | undefined },
): Promise<void> {
  const { session, say, source } = options
  const { logger } = session
  for (const warning of variableWarnings(session.env)) logger.child('config').warn(warningLine(warning))
  if (config.cluster.secret === undefined && source === undefined) {
    logger.child('cluster').warn('Cluster secret is empty, cluster will start on unprotected network.')
  }
  const at = (name: string) => join(session.folder, name)
  const save = (name: string, content: string, mode?: number) =>
    onDisk(at(name), () => writeDurably(at(name), content, mode))
  logger.child('config').info('Saving configuration')
  const schema = source === undefined ? JSON.stringify(editorSchema()) : undefined
  await during('saving configuration', async () => {
    if (schema !== undefined) await save(SCHEMA_FILE, schema, 0o666)
    await save(CONFIG_FILE, text)
  })
  say(`configuration written to ${at(CONFIG_FILE)}.`)
  if (identity !== undefined) {
    logger.child('config').info('Saving identity')
    await during('saving identity', () => saveIdentity(session.folder, identity))
    say(`new identity written to ${at(IDENTITY_FILE)}`)
  }
  const peerstore = at(config.cluster.peerstore_file)
  const lines = peers.map(({ address }) => `${address}\n`).join('')
  await during('saving peerstore', () => save(config.cluster.peerstore_file, lines, 0o666))
  say(
    peers.length === 0
      ? `new empty peerstore written to ${peerstore}.`
      : `peerstore written to ${peerstore} with ${peers.length} entries.`,
  )
  const { id } =
    identity ?? (await loadIdentity({ folder: session.folder, env: session.env, legacy: undefined, notice: say }))
  const machine = { ips: ownIps(), isContainer: isContainer(session.env) }
  if (source === undefined) say(joinLine(id, config.cluster, at(CONFIG_FILE), machine))
}

/** Returns the identity to write to identity.json, or undefined if that file exists: it is never overwritten. */
async function newIdentity({ folder, env }: Session, known: Identity | undefined): Promise<Identity | undefined> {
  if (existsSync(join(folder, IDENTITY_FILE))) return undefined
  if (known !== undefined) return known
  const generated = await generateIdentity()
  const given = withEnvironment({}, env)
  if (given.id === undefined && given.private_key === undefined) return generated
  return during('applying environment variables to the identity', () => parseIdentity(given, 'the environment'))
}
