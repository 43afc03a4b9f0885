import { access, constants, readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { assertCompleteDag, assertIntactDag } from '@cluster/consensus-crdt'
import { divergedError, quarantineFiles, type RaftFolder } from '@cluster/core'
import { secretFingerprint } from '@cluster/host'
import { ClusterError, errorText, isClusterError } from '@cluster/interface'
import { parsePeerstore } from '@cluster/peerstore'
import { assertIntactLog } from '@cluster/raft'
import { systemClock } from '@cluster/runtime'
import { holderOfFolder, LOCK_FILE, lockFileProblem } from '@cluster/runtime/lock'
import type { Session } from '../commands/base-command.ts'
import { modeOf } from '../config/consensus.ts'
import { CONFIG_FILE, type LoadedConfig } from '../config/load.ts'
import { withoutEffectWarnings } from '../config/no-effect.ts'
import { validateConfig } from '../config/validate.ts'
import { crdtWarnings, peersetWarnings } from '../daemon/start-warnings.ts'
import { configFor } from '../follow/session.ts'
import { findIdentity, IDENTITY_FILE, type Identity } from '../identity.ts'
import { firstStartWarning } from '../upgrade/former-data.ts'
import { type Finding, fail, failed, pass, warn } from './finding.ts'

/** The permission bits for group and others. */
const OPEN_TO_OTHERS = 0o077

export async function checkFolder({ folder }: Session): Promise<readonly Finding[]> {
  try {
    await stat(folder)
  } catch (err) {
    return [
      fail(
        'folder',
        `${folder}: ${errorText(err)}`,
        'run `ipfs-cluster-service init`, or pass the right directory with --config',
      ),
    ]
  }
  try {
    await access(folder, constants.W_OK)
  } catch (err) {
    return [fail('folder', `${folder} is not writable: ${errorText(err)}`, 'correct its owner and permissions')]
  }
  return [pass('folder', folder)]
}

/**
 * Checks the lock file of the configuration directory. It does not take the lock, because a peer that is starting at
 * the same moment would then fail.
 */
export function checkLock(folder: string, holder: number | undefined): Finding {
  if (holder !== undefined) return pass('lock', `held by process ${holder}`)
  const path = join(folder, LOCK_FILE)
  const problem = lockFileProblem(path)
  return problem === undefined
    ? pass('lock', 'no other process uses the directory')
    : fail('lock', `${path}: ${problem}`, 'remove the file if no other ipfs-cluster-service uses the directory')
}

export interface Checked<T> {
  value: T | undefined
  findings: readonly Finding[]
}

/** Loads and validates the configuration as the daemon does. */
export async function checkConfig(session: Session): Promise<Checked<LoadedConfig>> {
  const path = join(session.folder, CONFIG_FILE)
  try {
    const value = await configFor(session)
    const { config, warnings } = value
    const findings = [
      pass(CONFIG_FILE, `${path} (${modeOf(config).name}, ${config.cluster.peername})`),
      ...(await checkPermissions(path)),
    ]
    for (const { text, fix } of [...warnings, ...withoutEffectWarnings(config, session.env)])
      findings.push(warn(CONFIG_FILE, text, fix))
    return { value, findings: [...findings, ...(await checkValidity(value, session))] }
  } catch (err) {
    return { value: undefined, findings: [failed(CONFIG_FILE, err)] }
  }
}

async function checkValidity(loaded: LoadedConfig, { env }: Session): Promise<readonly Finding[]> {
  try {
    return (await validateConfig(loaded, env, systemClock.now())).map(({ text, fix }) => warn('certificate', text, fix))
  } catch (err) {
    const isPem = isClusterError(err, 'CONFIG_INVALID') && err.data.file !== CONFIG_FILE
    return [failed(isPem ? 'certificate' : 'settings', err)]
  }
}

async function checkPermissions(path: string): Promise<readonly Finding[]> {
  const mode = await stat(path).then(
    (file) => file.mode,
    () => 0,
  )
  if ((mode & OPEN_TO_OTHERS) === 0) return []
  return [warn('permissions', `${path} contains a secret but is readable by other users`, `chmod 600 ${path}`)]
}

/**
 * Checks the peer's identity without writing anything. An identity that is still in an old service.json is reported,
 * but not moved to identity.json.
 */
export async function checkIdentity(
  { folder, env }: Session,
  legacy: LoadedConfig['legacyIdentity'],
): Promise<Checked<Identity>> {
  try {
    const { identity: value, toMove } = await findIdentity({ folder, env, legacy })
    const text =
      toMove === undefined
        ? value.id
        : `${toMove.id}, still in ${CONFIG_FILE}: the next start will move it to identity.json`
    return { value, findings: [pass('identity', text), ...(await checkPermissions(join(folder, IDENTITY_FILE)))] }
  } catch (err) {
    return { value: undefined, findings: [failed('identity', err)] }
  }
}

export function checkSecret({ config }: LoadedConfig): readonly Finding[] {
  const { secret } = config.cluster
  if (secret === undefined) return []
  return [pass('secret', `set, fingerprint ${secretFingerprint(secret)} (must be the same on all peers)`)]
}

const INTERRUPTED = 'a state import was interrupted'
const PENDING = {
  complete: warn('state', INTERRUPTED, 'none needed, the next start will complete it'),
  discard: warn('state', `${INTERRUPTED}, and this peer still has its old state`, 'run the import again'),
} as const

/** Reports whether the peer has data, and whether it can start with what the configuration directory holds. */
export async function checkState(
  configFolder: string,
  loaded: LoadedConfig,
  self: string | undefined,
): Promise<Checked<boolean>> {
  const mode = modeOf(loaded.config)
  try {
    const warning = await firstStartWarning(configFolder, loaded, { self })
    if (warning !== undefined) return { value: false, findings: [warn('state', warning.text, warning.fix)] }
    if (mode.name === 'raft') return await checkRaftState(mode.folder)
    await assertIntactDag(mode.folder)
    // A running peer has passed this check at its start.
    if (holderOfFolder(configFolder) === undefined) await assertCompleteDag(mode.folder)
    const value = await mode.folder.hasContent()
    return { value, findings: [pass('state', value ? `in ${mode.folder.path}` : 'none yet')] }
  } catch (err) {
    return { value: undefined, findings: [failed('state', err)] }
  }
}

/**
 * Reports whether the raft directory is empty or holds raft data. Also reports if the peer has an unfinished join, or
 * was removed from its cluster.
 */
async function checkRaftState(folder: RaftFolder): Promise<Checked<boolean>> {
  const pending = await folder.pending()
  if (pending !== undefined) return { value: true, findings: [PENDING[pending]] }
  const intent = await folder.joinIntent()
  const cluster = await folder.clusterId()
  const hasState = await folder.hasContent()
  if (intent?.addresses.length === 0) throw new ClusterError('REMOVED', {})
  if (intent !== undefined) {
    const { message, fix } = new ClusterError('JOIN_INTENT', { addresses: [...intent.addresses] })
    return { value: hasState, findings: [warn('state', message, fix)] }
  }
  folder.refuseGoData()
  await assertIntactLog(folder.path)
  const older = (await folder.origin())?.older
  // A daemon gives up an empty second cluster at once.
  if (older !== undefined) throw new ClusterError('SECOND_CLUSTER', { peer: older.peer, hasPins: true })
  const divergence = await quarantineFiles(folder.path).read()
  if (divergence !== undefined) throw divergedError(divergence)
  const text = cluster === undefined ? `in ${folder.path}` : `${folder.path} belongs to cluster ${cluster}`
  return { value: hasState, findings: [pass('state', hasState ? text : 'none yet')] }
}

/** Checks the list of peers in the consensus section. `newPeer` is undefined once the peer has data. */
export function checkPeerset({ config }: LoadedConfig, newPeer: Identity | undefined): readonly Finding[] {
  const mode = modeOf(config)
  if (mode.name === 'crdt') {
    const { trusted_peers: trusted } = mode.section
    const found = crdtWarnings(mode.section, config.cluster).map(({ text, fix }) => warn('crdt', text, fix))
    return found.length > 0
      ? found
      : [pass('trusted_peers', trusted.includes('*') ? 'all peers with the secret' : trusted.join(', '))]
  }
  // `init_peerset` is only used at the very first start.
  if (newPeer === undefined) return []
  const peerset = mode.section.init_peerset
  const warnings = peersetWarnings(mode.section, newPeer.id)
  if (warnings.length > 0) return warnings.map(({ text, fix }) => warn('init_peerset', text, fix))
  const text =
    peerset.length === 0 ? 'empty: this peer starts alone, or joins with --bootstrap' : `${peerset.length} peers`
  return [pass('init_peerset', text)]
}

/** Checks the addresses of other peers in the peerstore file and in the configuration. */
export async function checkPeerstore(
  folder: string,
  { config }: Pick<LoadedConfig, 'config'>,
  self: string | undefined,
): Promise<Checked<readonly string[]>> {
  const path = join(folder, config.cluster.peerstore_file)
  const text = await readFile(path).catch(() => '')
  const { addresses, problems } = parsePeerstore(text)
  const findings = problems.map(({ line, text: bad, why }) =>
    warn(
      'peerstore',
      `${path}:${line} is skipped: ${bad}: ${why}`,
      'write it as /ip4/192.168.1.2/tcp/9096/p2p/PEER_ID',
    ),
  )
  const known = [...config.cluster.peer_addresses, ...addresses.map(({ address }) => address)]
  const others = [...new Set(known)].filter((address) => self === undefined || !address.endsWith(`/p2p/${self}`))
  const missing = (config.consensus.raft?.init_peerset ?? []).filter(
    (peer) => peer !== self && !others.some((address) => address.endsWith(`/p2p/${peer}`)),
  )
  if (missing.length > 0) {
    findings.push(
      warn(
        'peerstore',
        `no known address for ${missing.join(', ')}`,
        `add a line /ip4/…/tcp/9096/p2p/ID to ${path}; otherwise those peers can only be found through mDNS or the DHT`,
      ),
    )
  }
  if (findings.length === 0) findings.push(pass('peerstore', `${path}: ${others.length} addresses of other peers`))
  return { value: others, findings }
}
