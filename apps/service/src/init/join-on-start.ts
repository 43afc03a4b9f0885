import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { UsageError } from '@cluster/cli'
import type { RaftFolder } from '@cluster/core'
import { errorText, isClusterError } from '@cluster/interface'
import { systemClock } from '@cluster/runtime'
import type { Session } from '../commands/base-command.ts'
import { raftOf } from '../config/consensus.ts'
import { CONFIG_FILE, loadConfig } from '../config/load.ts'
import { during, rootCauseOf } from '../failure.ts'
import { findIdentity, generateIdentity } from '../identity.ts'
import { checkToken } from '../invitations/redeem.ts'
import { expired, parseToken, tokensIn } from '../invitations/token.ts'
import { initialise } from './initialise.ts'

export interface JoinOnStart {
  readonly session: Session
  /** The value of `--join`. */
  readonly token: string | undefined
  readonly hasBootstrap: boolean
  say(text: string): void
}

/** Uses the token of `daemon` if the peer still needs it (docs/reference/startup.md#starting-with-a-token). */
export async function joinOnStart(options: JoinOnStart): Promise<void> {
  const { session, token, hasBootstrap } = options
  const { folder, env, logger } = session
  if (!existsSync(join(folder, CONFIG_FILE))) {
    if (token !== undefined || env.CLUSTER_JOINTOKEN || env.CLUSTER_JOINTOKEN_FILE) await redeem(options)
    return
  }
  if (token === undefined) return
  const { config } = await during('loading configurations', () => loadConfig(session))
  const raft = raftOf(config, 'use --bootstrap ADDRESS instead of --join').folder
  if ((await raft.hasContent()) || (await raft.pending()) === 'complete')
    return (await readmits(session, raft, token))
      ? redeem(options, { hasStaleState: true })
      : keepState(session, raft, token)
  try {
    await redeem(options)
  } catch (err) {
    const cause = rootCauseOf(err)
    const isUnusable = isClusterError(cause, 'TOKEN_REFUSED') || isClusterError(cause, 'INVITER_UNREACHABLE')
    if (!isUnusable || !(await knowsItsCluster(raft, hasBootstrap))) throw err
    logger.info(`continuing without --join, since this peer already knows its cluster: ${errorText(cause)}`)
  }
}

function redeem({ session, token, say }: JoinOnStart, { hasStaleState = false } = {}): Promise<void> {
  const { CLUSTER_IDENTITYSEED: seed, CLUSTER_IDENTITYINDEX: index } = session.env
  return initialise({
    session,
    say,
    join: token,
    isStarting: true,
    hasStaleState,
    input: process.stdin,
    output: process.stdout,
    consensus: 'raft',
    datastore: 'pebble',
    ipfs: undefined,
    source: undefined,
    peers: undefined,
    customSecret: false,
    randomPorts: false,
    seed: { seed: seed || undefined, index: index || undefined, expect: undefined },
  })
}

/** Whether a peer without state has used a token or been a member, and will look for its cluster, not start one. */
async function knowsItsCluster(raft: RaftFolder, hasBootstrap: boolean): Promise<boolean> {
  const [intent, note] = [await raft.joinIntent(), await raft.startNote()]
  if (intent !== undefined) return hasBootstrap || intent.addresses.length > 0
  return note !== undefined && (hasBootstrap || note.hadLog === true || note.members.length > 0)
}

const isOwnCluster = async (raft: RaftFolder, cluster: string | undefined): Promise<boolean> =>
  cluster === (await raft.clusterId()) || (await raft.joinIntent())?.clusterId === (cluster ?? '')

/** Whether the token is a new one from this peer's own cluster, which has removed this peer while it was down. */
async function readmits({ folder, env, logger }: Session, raft: RaftFolder, given: string): Promise<boolean> {
  const [token = given] = tokensIn(given)
  try {
    const { cluster, expiresAt } = parseToken(token)
    if (systemClock.now() >= expiresAt || !(await isOwnCluster(raft, cluster))) return false
    const { identity } = await findIdentity({ folder, env, legacy: undefined })
    const { offer } = await checkToken(token, identity.privateKey, systemClock)
    return offer.isMember === false && !offer.isRepeated
  } catch (err) {
    // A member must start even if the token in its unit file is spent, or the inviting peer is down.
    logger.debug('the join token does not readmit this peer', { err })
    return false
  }
}

/**
 * Throws if another cluster would accept the token. A different cluster ID alone proves nothing: a recovery changes the
 * ID, and the old token may still be in the unit file.
 */
async function keepState({ logger }: Session, raft: RaftFolder, given: string): Promise<void> {
  const [token = given] = tokensIn(given)
  try {
    const { cluster, expiresAt } = parseToken(token)
    if (await isOwnCluster(raft, cluster)) return logger.info('this peer has already joined: --join is not needed')
    if (systemClock.now() >= expiresAt) throw expired(expiresAt)
    // With the peer's own identity, a token that it has spent would still be accepted.
    await checkToken(token, (await generateIdentity()).privateKey, systemClock)
  } catch (err) {
    return logger.warn(`ignoring --join, since this peer has the state of a cluster: ${errorText(err)}`)
  }
  throw new UsageError(
    `the join token is for another cluster than the state in ${raft.path}. Fix: to keep that state, omit --join. To join, save the pins with \`state export\`, and run \`state cleanup\` first`,
  )
}
