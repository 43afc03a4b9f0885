import { UsageError } from '@cluster/cli'
import type { Session } from '../commands/base-command.ts'
import { modeOf } from '../config/consensus.ts'
import { during } from '../failure.ts'
import { hasVariables, initialIdentity } from '../identity.ts'
import { storedStateOf } from '../state/stored-state.ts'
import { withStoppedPeer } from '../state/with-peer.ts'
import { daemonCommand } from './advice.ts'
import { installIdentity } from './new-identity.ts'

/** Turns a stopped peer into a new one. The identity changes last, so an interrupted reset can be repeated. */
export async function resetPeer(
  session: Session,
  say: (text: string) => void,
  confirm: (question: string) => Promise<boolean>,
): Promise<void> {
  const { folder, env, force, logger } = session
  if (hasVariables(env))
    throw new UsageError(
      'CLUSTER_ID or CLUSTER_PRIVATEKEY would override the new identity. Fix: unset both, also for the daemon',
    )
  await withStoppedPeer(session, say, async (peer) => {
    const { config } = peer
    const question = `This peer will give up its pinset and the ID ${peer.identity.id}. Continue? [y/n]:`
    if (!force && !(await confirm(question))) throw new UsageError('nothing was reset. Fix: answer y, or add --force')
    const mode = modeOf(config)
    const identity = await initialIdentity(env)
    await during('resetting the peer', async () => {
      await storedStateOf(peer, logger).clean()
      // Otherwise a supervisor's restart would create a second cluster with the same secret.
      if (mode.name === 'raft') await mode.folder.rememberRemoval()
      await installIdentity(folder, config, identity, say)
    })
    if (config.ipfs_connector.ipfshttp)
      say(
        'Kubo has a key of its own: if its repository was copied too, stop it and run: ipfs key rotate --oldkey cloned',
      )
    say('service.json is unchanged: check its peername, tags, announced addresses and backup folder.')
    const flag = mode.name === 'raft' ? '--join <token>' : '--bootstrap <address>'
    say(`this peer is now ${identity.id}. To join a cluster, run: ${daemonCommand(folder)} ${flag}`)
  })
}
