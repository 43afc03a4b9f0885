import { access, constants, readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { divergedError, quarantineFiles, RaftFolder } from '@cluster/core'
import { secretFingerprint } from '@cluster/host'
import { ClusterError, errorText } from '@cluster/interface'
import { parsePeerstore } from '@cluster/peerstore'
import type { Session } from '../commands/base-command.ts'
import { checkCertificates } from '../config/certificates.ts'
import { CONFIG_FILE, type LoadedConfig, loadConfig } from '../config/load.ts'
import { withoutEffectWarnings } from '../config/no-effect.ts'
import { peersetWarnings } from '../daemon/start-warnings.ts'
import { findIdentity, IDENTITY_FILE, type Identity } from '../identity.ts'
import { LOCK_FILE, lockFileProblem } from '../lock.ts'
import { type Finding, fail, failed, pass, warn } from './finding.ts'

/** Only the permission bits of others and the group. */
const OPEN_TO_OTHERS = 0o077

export async function checkFolder({ folder }: Session): Promise<readonly Finding[]> {
  try {
    await stat(folder)
  } catch (err) {
    return [fail('folder', `${folder}: ${errorText(err)}`, 'run `ipfs-cluster-service init`, or name it with --config')]
  }
  try {
    await access(folder, constants.W_OK)
  } catch (err) {
    return [fail('folder', `${folder} cannot be written: ${errorText(err)}`, 'correct owner and permissions')]
  }
  return [pass('folder', folder)]
}

/** This does not lock the folder, because a peer may just be starting. */
export function checkLock(folder: string, holder: number | undefined): Finding {
  if (holder !== undefined) return pass('lock', `process ${holder} runs on the folder`)
  const path = join(folder, LOCK_FILE)
  const problem = lockFileProblem(path)
  return problem === undefined
    ? pass('lock', 'no other process uses the folder')
    : fail('lock', `${path}: ${problem}`, 'remove it, if no other ipfs-cluster-service runs on the folder')
}

export interface Checked<T> {
  value: T | undefined
  findings: readonly Finding[]
}

export async function checkConfig(session: Session): Promise<Checked<LoadedConfig>> {
  const path = join(session.folder, CONFIG_FILE)
  try {
    const value = await loadConfig(session)
    const { config, warnings } = value
    const findings = [pass(CONFIG_FILE, `${path} (raft, ${config.cluster.peername})`), ...(await openFile(path))]
    for (const { text, fix } of [...warnings, ...withoutEffectWarnings(config, session.env)])
      findings.push(warn(CONFIG_FILE, text, fix))
    return { value, findings }
  } catch (err) {
    return { value: undefined, findings: [failed(CONFIG_FILE, err)] }
  }
}

/** The TLS files of the APIs. */
export async function checkTls({ config }: LoadedConfig, now: number): Promise<readonly Finding[]> {
  try {
    return (await checkCertificates(config, now)).map(({ text, fix }) => warn('certificate', text, fix))
  } catch (err) {
    return [failed('certificate', err)]
  }
}

async function openFile(path: string): Promise<readonly Finding[]> {
  const mode = await stat(path).then(
    (file) => file.mode,
    () => 0,
  )
  if ((mode & OPEN_TO_OTHERS) === 0) return []
  return [warn('permissions', `${path} can be read by other users, and holds a secret`, `chmod 600 ${path}`)]
}

/** Changes no files. An identity from an old service.json is only reported. */
export async function checkIdentity(
  { folder, env }: Session,
  legacy: LoadedConfig['legacyIdentity'],
): Promise<Checked<Identity>> {
  try {
    const { identity: value, toMove } = await findIdentity({ folder, env, legacy })
    const text = toMove === undefined ? value.id : `${toMove.id}, still in ${CONFIG_FILE}: the next start moves it`
    return { value, findings: [pass('identity', text), ...(await openFile(join(folder, IDENTITY_FILE)))] }
  } catch (err) {
    return { value: undefined, findings: [failed('identity', err)] }
  }
}

export function checkSecret({ config }: LoadedConfig): readonly Finding[] {
  const { secret } = config.cluster
  if (secret === undefined) return []
  return [pass('secret', `set, fingerprint ${secretFingerprint(secret)} (must be the same on all peers)`)]
}

const CUT_SHORT = 'a state import was cut short'
const PENDING = {
  complete: warn('state', CUT_SHORT, 'nothing is to be done: the next start completes it'),
  discard: warn('state', `${CUT_SHORT}, and this peer still has its old state`, 'import again'),
} as const

/**
 * Reports the content of the raft folder: nothing, a state, an unfinished join, or the note that the peer was removed.
 */
export async function checkState({ config }: LoadedConfig): Promise<Checked<boolean>> {
  const folder = new RaftFolder(config.consensus.raft.data_folder)
  try {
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
    const divergence = await quarantineFiles(folder.path).read()
    if (divergence !== undefined) throw divergedError(divergence)
    const text = cluster === undefined ? `in ${folder.path}` : `${folder.path} is of cluster ${cluster}`
    return { value: hasState, findings: [pass('state', hasState ? text : 'none yet')] }
  } catch (err) {
    return { value: undefined, findings: [failed('state', err)] }
  }
}

export function checkPeerset({ config }: LoadedConfig, { id }: Identity): readonly Finding[] {
  const peerset = config.consensus.raft.init_peerset
  const warnings = peersetWarnings(peerset, id)
  if (warnings.length > 0) return warnings.map(({ text, fix }) => warn('init_peerset', text, fix))
  const text =
    peerset.length === 0 ? 'empty: this peer starts alone, or joins with --bootstrap' : `${peerset.length} peers`
  return [pass('init_peerset', text)]
}

/** Checks the addresses of other peers in the peerstore file and in the configuration. */
export async function checkPeerstore(
  folder: string,
  { config }: LoadedConfig,
  self: string | undefined,
): Promise<Checked<readonly string[]>> {
  const path = join(folder, config.cluster.peerstore_file)
  const text = await readFile(path).catch(() => '')
  const { addresses, problems } = parsePeerstore(text)
  const findings = problems.map(({ line, text: bad, why }) =>
    warn(
      'peerstore',
      `${path}:${line} is left out: ${bad}: ${why}`,
      'write it as /ip4/192.168.1.2/tcp/9096/p2p/PEER_ID',
    ),
  )
  const known = [...config.cluster.peer_addresses, ...addresses.map(({ address }) => address)]
  const others = [...new Set(known)].filter((address) => self === undefined || !address.endsWith(`/p2p/${self}`))
  const missing = config.consensus.raft.init_peerset.filter(
    (peer) => peer !== self && !others.some((address) => address.endsWith(`/p2p/${peer}`)),
  )
  if (missing.length > 0) {
    findings.push(
      warn(
        'peerstore',
        `no address is known of ${missing.join(', ')}`,
        `add a line /ip4/…/tcp/9096/p2p/ID to ${path}; else mDNS or the DHT has to find them`,
      ),
    )
  }
  if (findings.length === 0) findings.push(pass('peerstore', `${path}: ${others.length} addresses of other peers`))
  return { value: others, findings }
}
