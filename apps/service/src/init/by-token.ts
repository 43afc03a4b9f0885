import { existsSync } from 'node:fs'
import { readFile, rm, rmdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { UsageError } from '@cluster/cli'
import { RaftFolder } from '@cluster/core'
import { secretFingerprint } from '@cluster/host/section'
import { ClusterError, isClusterError } from '@cluster/interface'
import { fromDisk, onDisk, writeDurably } from '@cluster/runtime/files'
import type { Session } from '../commands/base-command.ts'
import type { Environment } from '../config/environment.ts'
import { servesStrangers } from '../config/ipfs-network.ts'
import { formatJson, parseJsonObject } from '../config/json.ts'
import { CONFIG_FILE, readConfig } from '../config/load.ts'
import type { ServiceConfig } from '../config/schema.ts'
import { resolveReferences } from '../config/secret-references.ts'
import { sharedSettingDigests, withHashedPasswords } from '../config/shared-settings.ts'
import { setAt, valueAt } from '../config/walk.ts'
import type { ConfigWarning } from '../config/warning.ts'
import { during, Failure, rootCauseOf } from '../failure.ts'
import { IDENTITY_FILE, type Identity, saveIdentity } from '../identity.ts'
import type { Offer } from '../invitations/messages.ts'
import type { CheckedToken } from '../invitations/redeem.ts'
import { copySettings, mustRequireCredentials } from '../invitations/settings.ts'
import { lockPeer } from '../lock-peer.ts'
import { backupOf } from './new-identity.ts'

interface JoiningSession extends Session {
  /** Whether the directory may hold the state of the cluster that has removed this peer. */
  readonly hasStaleState?: boolean
}

/** Throws if the directory belongs to a peer already. `--force` replaces a configuration, but never a pinset. */
export async function rejectUsedFolder(
  { folder, force, hasStaleState }: JoiningSession,
  raft = new RaftFolder(join(folder, 'raft')),
): Promise<void> {
  if (!hasStaleState && (await raft.hasContent()))
    throw new UsageError(
      `${raft.path} holds the state of a cluster. Fix: use another directory with --config, or run \`state cleanup\` (on a cloned machine, \`reset\`) and then \`daemon --join\``,
    )
  if (!force && existsSync(join(folder, CONFIG_FILE)))
    throw new UsageError(
      `${join(folder, CONFIG_FILE)} already exists. Fix: if \`init --join\` wrote it, run \`daemon\`. Otherwise add --force to overwrite it`,
    )
}

/**
 * For an `init` without a token: whether it replaces a join that `init --join` has prepared. That join must not stay,
 * because the daemon would attempt it with the new secret. Throws unless the user has agreed to overwrite something.
 */
export async function checkUnfinishedJoin({ folder, force }: Session, raft: RaftFolder): Promise<boolean> {
  // The daemon reports a corrupt file, with its fix.
  const intent = await raft.joinIntent().catch(() => undefined)
  if (!intent?.addresses.length || (await raft.hasContent())) return false
  // Without a cluster ID, the join may be that of `daemon --bootstrap`, which does not depend on `init`.
  if (existsSync(join(folder, CONFIG_FILE))) return intent.clusterId !== undefined
  if (force) return true
  throw new UsageError(
    `${folder} holds an unfinished join. Fix: repeat \`init --join\` with the same or a new token, or add --force to abandon the join`,
  )
}

/** The configuration of a joining peer, before it is written. */
export interface JoiningConfig {
  readonly config: ServiceConfig
  readonly warnings: readonly ConfigWarning[]
  save(): Promise<void>
}

/** Copies the offer into the existing service.json, whose other settings stay as they are. Throws CONFIG_INVALID. */
export async function updatedConfig(session: Session, offer: Offer): Promise<JoiningConfig> {
  const { folder, env } = session
  const path = join(folder, CONFIG_FILE)
  const text = await fromDisk(path, () => readFile(path))
  const [former, file] = [parseJsonObject(text), parseJsonObject(text)]
  if (file.source)
    throw new UsageError(
      `${path} has a remote source, which a join token cannot change. Fix: join with \`daemon --bootstrap ADDRESS\``,
    )
  const load = () => {
    const resolved = structuredClone(file)
    resolveReferences(resolved, path, env)
    return readConfig(resolved, path, folder, env).config
  }
  const { secret } = load().cluster
  // Until the token is redeemed, any valid secret will do.
  if (secret === undefined || secretFingerprint(secret) !== offer.fingerprint)
    setAt(file, ['cluster', 'secret'], offer.secret ?? '00'.repeat(32))
  setAt(file, ['consensus', 'raft', 'init_peerset'], [])
  const before = await digestsOf(load())
  const warnings = copySettings(file, offer)
  const after = await digestsOf(load())
  const replaced: string[] = []
  for (const key of Object.keys(after)) {
    const value = valueAt(former, key.split('.'))
    if (value === undefined || value === null) continue
    // A value with the same meaning stays, so that no password is needlessly replaced with its hash.
    if (before[key] !== after[key]) replaced.push(key)
    else if (typeof value === 'object') setAt(file, key.split('.'), value)
  }
  const backup = backupOf(path)
  const replacement = {
    text: `the cluster's values replace this peer's own: ${replaced.join(', ')}`,
    fix: `if you need a former value, take it from ${backup}, and set it on every peer`,
  }
  return {
    config: load(),
    warnings: [...warnings, ...(replaced.length > 0 ? [replacement] : [])],
    async save() {
      if (isDeepStrictEqual(file, former)) return
      await onDisk(backup, () => writeDurably(backup, text))
      await onDisk(path, () => writeDurably(path, formatJson(file, 2)))
    },
  }
}

const digestsOf = (config: ServiceConfig) => withHashedPasswords(config).then(() => sharedSettingDigests(config))

/** Throws if the peer would make a private cluster public, or if a variable would keep it out or open its APIs. */
export function checkJoiningConfig(config: ServiceConfig, offer: Offer, env: Environment): void {
  const { cluster, consensus } = config
  if (offer.isPrivate && servesStrangers(config)) {
    const why =
      'the cluster is private or has backups, but the IPFS node of this peer serves strangers. The token is still valid'
    const fix =
      'run `init --force --ipfs embedded`, and then `daemon --join` again, or set ipfs_connector.ipfshttp.private_swarm if Kubo is in a private swarm. To accept that anyone who learns a CID can read its content, backups too, run `ipfs-cluster-ctl public-backups allow` on a member'
    throw new Failure('joining', new ClusterError('BACKUPS_EXPOSED', { why }, { fix }))
  }
  const ours = cluster.secret && secretFingerprint(cluster.secret)
  const problems = [
    ...(env.CLUSTER_SECRET !== undefined && ours !== offer.fingerprint
      ? ['CLUSTER_SECRET is not the secret of the cluster to join, and would override it: unset the variable']
      : []),
    ...(mustRequireCredentials(offer) && !cluster.require_credentials
      ? ['CLUSTER_REQUIRECREDENTIALS is false, but the cluster requires credentials: unset the variable']
      : []),
    ...(consensus.raft?.init_peerset.length
      ? ['CLUSTER_RAFT_INITPEERSET is for a new cluster, and cannot be combined with a join token: unset it']
      : []),
  ]
  if (problems.length > 0)
    throw new Failure('joining', new ClusterError('CONFIG_INVALID', { file: 'the environment', problems }))
}

/**
 * Locks the directory, uses the token and calls `write`. A new identity is saved first, because a used token only works
 * again for the same peer. It is removed if the token is refused after all, because another machine was faster.
 */
export async function redeemInto(
  session: JoiningSession,
  created: Identity | undefined,
  token: Pick<CheckedToken, 'redeem'>,
  write: (offer: Offer) => Promise<void>,
  save = (identity: Identity) => saveIdentity(session.folder, identity),
): Promise<void> {
  const { folder } = session
  const identityFile = join(folder, IDENTITY_FILE)
  const newFolders = missingFolders(folder)
  const lock = await lockPeer(session)
  try {
    // A concurrent `init` may have written its files before the lock was taken.
    await rejectUsedFolder(session)
    if (created !== undefined) {
      if (existsSync(identityFile)) throw new Failure('saving identity', new ClusterError('LOCKED', { folder }))
      await during('saving identity', () => save(created))
    }
    await write(await during('joining', () => token.redeem()))
  } catch (err) {
    if (!isClusterError(rootCauseOf(err), 'TOKEN_REFUSED')) throw err
    if (created !== undefined) await rm(identityFile)
    lock.release()
    // A directory stays if another program has put something into it. The refusal is the error to report.
    for (const path of newFolders) await rmdir(path).catch(() => undefined)
    throw err
  } finally {
    lock.release()
  }
}

/** The directories on a path that do not exist, innermost first. */
const missingFolders = (path: string): readonly string[] =>
  existsSync(path) || dirname(path) === path ? [] : [path, ...missingFolders(dirname(path))]
