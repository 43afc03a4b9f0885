import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import type { Readable, Writable } from 'node:stream'
import { emptyVariablesOf, readSecret, UsageError } from '@cluster/cli'
import { RaftFolder } from '@cluster/core'
import { parseSecret } from '@cluster/host/section'
import { ClusterError, errorText } from '@cluster/interface'
import { INITIAL_ROUTERS } from '@cluster/ipfs-connector'
import { systemClock } from '@cluster/runtime'
import { onDisk, writeDurably } from '@cluster/runtime/files'
import type { Session } from '../commands/base-command.ts'
import { allocationWarnings } from '../config/allocation-metrics.ts'
import { editorSchema, SCHEMA_FILE } from '../config/editor-schema.ts'
import { applyEnvironment, plainValue, variableOf } from '../config/environment.ts'
import { GO_DATASTORES, isGoDatastore } from '../config/go-datastore.ts'
import { NETWORK_PATH, NETWORKS } from '../config/ipfs-network.ts'
import { formatJson, parseJsonObject } from '../config/json.ts'
import { addAbsentObjects, CONFIG_FILE, legacyIdentityOf } from '../config/load.ts'
import { problemTexts } from '../config/problems.ts'
import { type ConsensusName, initFile, type ServiceConfig, serviceSchema } from '../config/schema.ts'
import { ignoredWarnings, variableWarnings } from '../config/variable-names.ts'
import { isObject, type JsonObject, setAt, valueAt } from '../config/walk.ts'
import { formatConfig } from '../config/write.ts'
import { isContainer } from '../container.ts'
import { warningLine } from '../daemon/start-warnings.ts'
import { during, Failure } from '../failure.ts'
import {
  findIdentity,
  IDENTITY_FILE,
  type Identity,
  initialIdentity,
  loadIdentity,
  parseIdentity,
  readIdentityFile,
  withEnvironment,
} from '../identity.ts'
import type { Offer } from '../invitations/messages.ts'
import { copySettings } from '../invitations/settings.ts'
import { parseToken, TOKEN_PREFIX, tokensIn } from '../invitations/token.ts'
import { lockPeer } from '../lock-peer.ts'
import { peerstorePath } from '../peer/settings.ts'
import { Prompt } from '../prompt.ts'
import { ownIps } from '../reachable.ts'
import { daemonCommand, joinAdvice, storageAdvice } from './advice.ts'
import {
  checkJoiningConfig,
  checkUnfinishedJoin,
  type JoiningConfig,
  redeemInto,
  rejectUsedFolder,
  updatedConfig,
} from './by-token.ts'
import { fromSeed, type Seeded, type SeedOptions } from './from-seed.ts'
import { installIdentity } from './new-identity.ts'
import { type NodeKind, nodeOfJoiner } from './node-kind.ts'
import { type InitialPeer, parsePeers } from './peers.ts'
import { withRandomPorts } from './random-ports.ts'

/** How much of the standard input is searched for a join token. */
const INVITE_OUTPUT_MAX = 16 * 1024

export interface InitOptions {
  session: Session
  source: string | undefined
  consensus: string
  datastore: string
  /** Undefined unless the user has chosen. */
  ipfs: string | undefined
  network?: string | undefined
  customSecret: boolean
  peers: string | undefined
  /** The value of `--join`: a token, or `-` for stdin. */
  join?: string | undefined
  /** Set by `daemon --join`, which keeps the local settings of an existing service.json. */
  isStarting?: boolean
  /** Set by `daemon --join` for a peer that was removed while it was down. Its start sets the old state aside. */
  hasStaleState?: boolean
  seed: SeedOptions
  randomPorts: boolean
  say(text: string): void
  input: Readable
  output: Pick<Writable, 'write'>
}

/** Writes the files of a new peer. All input is validated before anything is written. */
export async function initialise(options: InitOptions): Promise<void> {
  const { session } = options
  const kinds = checkChoices(options)
  const seeded = await fromSeed(options.seed)
  if (seeded !== undefined) await checkSeeded(options, seeded)
  const token = await tokenOf(options)
  if (token !== undefined) return initialiseByToken(options, token, { ...kinds, seeded })
  const peers = parsePeers(options.peers ?? '', '--peers', seeded?.initialPeers)
  const has = (name: string) => existsSync(join(session.folder, name))
  const isInitialized = has(CONFIG_FILE) || has(IDENTITY_FILE)
  const takeLock = () => lockPeer(session)
  let lock = isInitialized ? await takeLock() : undefined
  const prompt = new Prompt(options.input, options.output)
  try {
    if (has(CONFIG_FILE) && !session.force) {
      if (!(await prompt.confirm('The configuration file will be overwritten. Continue? [y/n]:'))) return
    }
    const old = await identityInConfig(session.folder)
    if (seeded === undefined && old === undefined) await rejectLostIdentity(session)
    const secret = options.customSecret && options.source === undefined ? await promptForSecret(prompt) : undefined
    const choices = { ...kinds, ipfs: kinds.ipfs ?? 'kubo', peers, seeded, secret }
    const draft = await configOf(options, { ...choices, formerSecret: await secretInConfig(session.folder) })
    const identity = await newIdentity(session, seeded?.identity ?? old)
    const raft = raftFolderOf(session.folder, draft.config)
    const abandonsJoin = await checkUnfinishedJoin(session, raft)
    // The secret of an abandoned join belongs to another cluster.
    const { config } = abandonsJoin ? await configOf(options, choices) : draft
    if (lock === undefined) {
      // Take the lock only now that all input has been validated, because taking it creates the configuration
      // directory. Then check again whether the files exist, since a concurrent `init` may have written them.
      lock = await takeLock()
      if (has(CONFIG_FILE) || has(IDENTITY_FILE))
        throw new Failure('saving configuration', new ClusterError('LOCKED', { folder: session.folder }))
    }
    await write(options, config, { peers, identity })
    if (abandonsJoin) {
      await during('abandoning the join', () => raft.forgetJoin())
      options.say('the join that `init --join` had prepared is abandoned.')
    }
  } finally {
    await prompt.close()
    lock?.release()
  }
}

/**
 * Writes the files of a peer that joins with a token. The token is used only when nothing local can fail any more, and
 * service.json is written last: without it the daemon does not start, and `init` can be repeated.
 */
async function initialiseByToken(
  options: InitOptions,
  token: string,
  { seeded, ...kinds }: Kinds & Pick<Choices, 'seeded'>,
): Promise<void> {
  const { say, isStarting = false, hasStaleState = false } = options
  const { folder, env } = options.session
  const keepsConfig = isStarting && existsSync(join(folder, CONFIG_FILE))
  const session = { ...options.session, force: options.session.force || keepsConfig, hasStaleState }
  const claims = await during('joining', () => parseToken(token))
  await rejectUsedFolder(session)
  const created = await newIdentity(session, seeded?.identity ?? (await identityInConfig(folder)))
  const identity = created ?? (await findIdentity({ folder, env, legacy: undefined })).identity
  const { checkToken } = await import('../invitations/redeem.ts')
  const checked = await during('joining', () => checkToken(token, identity.privateKey, systemClock))
  const peers = parsePeers(checked.addresses.join(), "the inviting peer's")
  const node = nodeOfJoiner(kinds.ipfs, env, checked.offer, !isStarting)
  const configFor = async (offer: Offer): Promise<JoiningConfig> => {
    if (keepsConfig) return during('joining', () => updatedConfig(session, offer))
    const choices = { ...kinds, ipfs: node.kind, peers: [], seeded: undefined, secret: offer.secret, offer }
    const fresh = await configOf(options, choices)
    return { ...fresh, save: () => saveConfig(options, fresh.config) }
  }
  const { config: draft } = await configFor(checked.offer)
  checkJoiningConfig(draft, checked.offer, env)
  const raft = raftFolderOf(folder, draft)
  await rejectUsedFolder(session, raft)
  // A supervisor's restart must not undo `peers rm` with the token that is still in the unit file.
  if (isStarting && checked.offer.isRepeated && (await raft.joinIntent())?.addresses.length === 0) {
    const why = 'this peer has already used it, and has since been removed'
    throw new Failure('joining', new ClusterError('TOKEN_REFUSED', { reason: 'used', why }))
  }
  const writeFiles = async (offer: Offer) => {
    if (created !== undefined) say(`new identity written to ${join(folder, IDENTITY_FILE)}`)
    const { config, warnings, save } = await configFor(offer)
    // An existing service.json is updated first, so that no interruption lets the peer join with its former settings.
    if (keepsConfig) await during('saving configuration', save)
    await during('saving the join', () => raft.rememberJoin(checked.addresses, claims.cluster))
    await savePeerstore(options, config, peers)
    if (!keepsConfig) await save()
    for (const warning of [...warnings, ...(isStarting ? [] : allocationWarnings(config))])
      session.logger.child('config').warn(warningLine(warning))
  }
  await redeemInto(session, created, checked, writeFiles, (each) => installIdentity(folder, draft, each, say))
  if (keepsConfig) say(`the secret and the shared settings were copied to ${join(folder, CONFIG_FILE)}.`)
  else for (const line of [node.notice, ...storageAdvice(draft, folder)]) say(line)
  if (isStarting) say(`joining the cluster of ${claims.peer}`)
  else say(`to join the cluster of ${claims.peer}, start this peer with: ${daemonCommand(folder)}`)
}

/** Returns the join token, if the peer is to join with one. */
async function tokenOf(options: InitOptions): Promise<string | undefined> {
  const { session, source, customSecret, peers, seed } = options
  const given = options.join ?? (plainValue(readSecret(session.env, 'CLUSTER_JOINTOKEN') ?? '') || undefined)
  if (given === undefined) return undefined
  if (options.consensus === 'crdt')
    throw new UsageError(
      'a join token cannot be combined with --consensus crdt, because a crdt cluster has no membership. Fix: set CLUSTER_SECRET to the secret of the cluster, and pass the addresses of its trusted peers with --peers',
    )
  const others = {
    'a source URL': source,
    '--custom-secret': customSecret,
    '--peers': peers,
    '--bootstrap-expect': seed.expect,
  }
  const [other] = Object.entries(others).find(([, value]) => value) ?? []
  if (other !== undefined)
    throw new UsageError(
      `a join token cannot be combined with ${other}, because it supplies the secret and the peers. Fix: omit one of them`,
    )
  const text = (given === '-' ? await promptForToken(options) : given).trim()
  // Accept the whole output of `peers invite` too. Text without a token is refused with the reason later.
  const [token = text, ...more] = tokensIn(text)
  if (more.length > 0) throw new UsageError(`found ${more.length + 1} join tokens. Fix: pass only the one to use`)
  if (token !== '') return token
  throw new UsageError(
    'the join token is empty. Fix: pass the token that `ipfs-cluster-ctl peers invite` prints (is an environment variable unset?)',
  )
}

async function promptForToken({ input, output }: InitOptions): Promise<string> {
  const prompt = new Prompt(input, output)
  try {
    if ('isTTY' in input && input.isTTY) return (await prompt.ask('Enter the join token: ')) ?? ''
    // The notes of `peers invite` may come first. Do not wait for the end of the input, which may stay open.
    let text = ''
    while (tokensIn(text).length === 0 && text.length < INVITE_OUTPUT_MAX) {
      const line = await prompt.ask('')
      if (line === undefined) break
      text += `${line}\n`
    }
    return text
  } finally {
    await prompt.close()
  }
}

const raftFolderOf = (folder: string, { consensus }: ServiceConfig): RaftFolder =>
  new RaftFolder(resolve(folder, consensus.raft?.data_folder || 'raft'))

function checkChoices(options: InitOptions): Kinds {
  const { consensus, datastore, ipfs, source } = options
  if (consensus !== 'raft' && consensus !== 'crdt')
    throw new UsageError(`error choosing consensus: "${consensus}": flag value must be set to 'raft' or 'crdt'`)
  if (!isGoDatastore(datastore)) {
    throw new UsageError(
      `error choosing datastore: flag value must be set to 'leveldb', 'badger', 'badger3' or 'pebble', not "${datastore}"`,
    )
  }
  if (ipfs !== undefined && ipfs !== 'kubo' && ipfs !== 'embedded') {
    throw new UsageError(`error choosing IPFS: "${ipfs}": flag value must be set to 'kubo' or 'embedded'`)
  }
  if (source?.startsWith(TOKEN_PREFIX)) throw new UsageError('the argument is a join token. Fix: put --join before it')
  if (source !== undefined && !/^https?:\/\//.test(source)) {
    throw new UsageError(`error in the source URL "${source}": it must start with http:// or https://`)
  }
  checkNetwork(options)
  // Scripts for Go, and for releases before 2.0.0, use this for a cluster whose secret they then publish.
  if (
    consensus === 'crdt' &&
    !options.peers &&
    emptyVariablesOf(options.session.env).includes('CLUSTER_CRDT_TRUSTEDPEERS')
  )
    throw new UsageError(
      "CLUSTER_CRDT_TRUSTEDPEERS is empty, and without it the peer would trust everyone who has the secret. Fix: set it to '[]' to trust nobody else, or to '*'",
    )
  return { ipfs: options.network === undefined ? ipfs : 'embedded', consensus }
}

/** Throws unless the peer would run with the value of `--network`. */
function checkNetwork({ network, ipfs, source, session }: InitOptions): void {
  if (network === undefined) return
  if (!NETWORKS.some((each) => each === network))
    throw new UsageError(`error choosing network: "${network}": flag value must be one of ${NETWORKS.join(', ')}`)
  if (ipfs === 'kubo')
    throw new UsageError('--network has no effect on Kubo. Fix: omit --ipfs kubo, or configure Kubo itself')
  const variable = variableOf(NETWORK_PATH)
  if (source !== undefined)
    throw new UsageError(`--network cannot change a remote configuration. Fix: set ${variable} for the daemon`)
  const override = plainValue(session.env[variable] ?? '')
  if (override !== '' && override !== network)
    throw new UsageError(`${variable}=${override} would override --network ${network}. Fix: unset the variable`)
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

/** The secret of an existing service.json, also of one that `init` is to repair because it is no valid JSON. */
async function secretInConfig(folder: string): Promise<string | undefined> {
  const file = join(folder, CONFIG_FILE)
  if (!existsSync(file)) return undefined
  const bytes = await during('reading the cluster secret', () => onDisk(file, () => readFile(file)))
  try {
    const secret = valueAt(parseJsonObject(bytes), ['cluster', 'secret'])
    return typeof secret === 'string' ? /^[0-9a-f]{64}$/i.exec(secret)?.[0] : undefined
  } catch {
    return /"secret"\s*:\s*"([0-9a-f]{64})"/i.exec(bytes.toString())?.[1]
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

interface Kinds {
  ipfs: NodeKind | undefined
  consensus: ConsensusName
}

/** The key of each consensus section that receives the ids of the initial peers. */
const PEERS_KEY = { raft: 'init_peerset', crdt: 'trusted_peers' } as const

interface Choices extends Kinds {
  ipfs: NodeKind
  peers: readonly InitialPeer[]
  seeded: Seeded | undefined
  /** The secret that the user has typed, or that of the cluster to join. */
  secret?: string | undefined
  /** The secret of the file that is overwritten. Every other source of a secret takes precedence. */
  formerSecret?: string | undefined
  /** The settings of the cluster to join. */
  offer?: Offer
}

async function configOf(
  { session, randomPorts, network }: InitOptions,
  { ipfs, consensus, peers, seeded, secret, formerSecret, offer }: Choices,
): Promise<Pick<JoiningConfig, 'config' | 'warnings'>> {
  // The cast is safe: `initFile` returns plain JSON, but its type lacks the index signature that `JsonObject` requires.
  const file = structuredClone(initFile(ipfs, consensus)) as unknown as JsonObject
  addAbsentObjects(file, serviceSchema)
  setAt(file, ['cluster', 'secret'], seeded?.secret ?? formerSecret ?? randomBytes(32).toString('hex'))
  // Only a new cluster gets these defaults. A joining peer follows its cluster.
  if (ipfs === 'embedded' && offer === undefined) {
    setAt(file, ['cluster', 'auto_gc'], true)
    setAt(file, NETWORK_PATH, 'fetching')
  }
  if (randomPorts) await withRandomPorts(file)
  const warnings = offer === undefined ? [] : copySettings(file, offer)
  if (network !== undefined) setAt(file, NETWORK_PATH, network)
  const { setBy, problems, ignored } = applyEnvironment(file, session.env)
  const node = valueAt(file, ['ipfs_connector', 'embedded'])
  // A joining peer has copied the routers of its cluster, or their absence, unless the inviting peer has Kubo.
  if (isObject(node) && node.network !== undefined && (offer === undefined || offer.ipfs === 'kubo'))
    node.routers ??= [...INITIAL_ROUTERS]
  const ofOtherMode = new Map([...ignored].filter(([, section]) => section.startsWith('consensus.')))
  // A join comes here twice.
  if (offer?.secret === undefined)
    for (const warning of ignoredWarnings(ofOtherMode)) session.logger.child('config').warn(warningLine(warning))
  if (secret !== undefined) setAt(file, ['cluster', 'secret'], secret)
  const first = seeded?.initialPeers.length ? seeded.initialPeers : peers.map(({ id }) => id)
  if (first.length > 0) setAt(file, ['consensus', consensus, PEERS_KEY[consensus]], [...new Set(first)])
  const result = serviceSchema.safeParse(file)
  const all = [...problems, ...(result.success ? [] : problemTexts(result.error.issues, file, setBy))]
  if (!result.success || all.length > 0) {
    throw new Failure(
      'applying environment variables to configuration',
      new ClusterError('CONFIG_INVALID', { file: 'the environment', problems: all }),
    )
  }
  return { config: result.data, warnings }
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
  config: ServiceConfig,
  { peers, identity }: Pick<Choices, 'peers'> & { identity: Identity | undefined },
): Promise<void> {
  const { session, say, source } = options
  const { folder, env, logger } = session
  await saveConfig(options, config)
  if (identity !== undefined) {
    logger.child('config').info('Saving identity')
    await during('saving identity', () => installIdentity(folder, config, identity, say))
    say(`new identity written to ${join(folder, IDENTITY_FILE)}`)
  }
  await savePeerstore(options, config, peers)
  const { id } = identity ?? (await loadIdentity({ folder, env, legacy: undefined, notice: say }))
  const machine = { ips: ownIps(), isContainer: isContainer(env) }
  if (source !== undefined) return
  for (const line of [...storageAdvice(config, folder), ...joinAdvice(id, config, folder, machine)]) say(line)
}

const save = (file: string, content: string, mode?: number) => onDisk(file, () => writeDurably(file, content, mode))

async function saveConfig(
  { session, say, source, datastore, customSecret }: InitOptions,
  config: ServiceConfig,
): Promise<void> {
  const { folder, env, logger } = session
  for (const warning of variableWarnings(env)) logger.child('config').warn(warningLine(warning))
  logger.child('config').info('Saving configuration')
  const file = join(folder, CONFIG_FILE)
  await during('saving configuration', async () => {
    if (source !== undefined) return save(file, formatJson({ source }, 2))
    await save(join(folder, SCHEMA_FILE), JSON.stringify(editorSchema()), 0o666)
    const forGo =
      config.consensus.crdt && isGoDatastore(datastore) ? { datastore: { [datastore]: GO_DATASTORES[datastore] } } : {}
    // A secret that the user has typed replaces the one from the environment.
    const variables = customSecret ? { ...env, CLUSTER_SECRET_FILE: undefined } : env
    await save(file, formatConfig(config, { $schema: `./${SCHEMA_FILE}` }, forGo, variables))
  })
  say(`configuration written to ${file}.`)
}

async function savePeerstore(
  { session, say }: InitOptions,
  config: ServiceConfig,
  peers: readonly InitialPeer[],
): Promise<void> {
  const file = peerstorePath(session.folder, config)
  const lines = peers.map(({ address }) => `${address}\n`).join('')
  await during('saving peerstore', () => save(file, lines, 0o666))
  say(
    peers.length === 0
      ? `new empty peerstore written to ${file}.`
      : `peerstore written to ${file} with ${peers.length} entries.`,
  )
}

/** Returns the identity to write to identity.json, or undefined if that file exists: it is never overwritten. */
async function newIdentity({ folder, env }: Session, known: Identity | undefined): Promise<Identity | undefined> {
  if (existsSync(join(folder, IDENTITY_FILE))) return undefined
  if (known !== undefined) return known
  return during('applying environment variables to the identity', () => initialIdentity(env))
}
