import { errorText, isClusterError, type PeerId, type PeerInfo, type PeerStatus } from '@cluster/interface'
import { systemClock } from '@cluster/runtime'
import { holderOfFolder } from '@cluster/runtime/lock'
import pjson from '../../package.json' with { type: 'json' }
import type { Session } from '../commands/base-command.ts'
import { modeOf } from '../config/consensus.ts'
import type { LoadedConfig } from '../config/load.ts'
import type { ServiceConfig } from '../config/schema.ts'
import { checkConfig, checkTls } from '../doctor/files.ts'
import { type Finding, fail, failed, pass, warn } from '../doctor/finding.ts'
import { quorumOf } from '../doctor/quorum.ts'
import { readIdentityFile } from '../identity.ts'
import { clientOf } from '../status/own-client.ts'
import { currentFormat, rejectNewerData } from './format-marker.ts'
import { firstStartWarning } from './former-data.ts'

/**
 * Checks whether this version can use the configuration and data, and whether the peer can safely restart now.
 * Read-only.
 */
export async function* upgradeFindings(session: Session): AsyncGenerator<Finding> {
  const { value, findings } = await checkConfig(session)
  yield* findings
  if (value === undefined) return
  yield* await checkTls(value, systemClock.now())
  yield await dataFinding(session, value)
  if (holderOfFolder(session.folder) !== undefined) yield await peersFinding(value.config)
}

async function dataFinding(session: Session, loaded: LoadedConfig): Promise<Finding> {
  const mode = modeOf(loaded.config)
  const { folder } = mode
  try {
    if (mode.name === 'raft') mode.folder.refuseGoData()
    const self = (await readIdentityFile(session.folder))?.id
    const warning = await firstStartWarning(session.folder, loaded, { self })
    if (warning !== undefined) return warn('data', warning.text, warning.fix)
    const marker = await rejectNewerData(folder)
    if (marker === undefined) return pass('data', `no data in ${folder.path}`)
    const what = `${folder.path} has format ${marker.format}, written by version ${marker.version}`
    return pass(
      'data',
      marker.format === currentFormat(folder)
        ? `${what}: version ${pjson.version} can use it as is`
        : `${what}: the first start of version ${pjson.version} will back up the pinset and migrate the data to format ${currentFormat(folder)}`,
    )
  } catch (err) {
    return failed('data', err)
  }
}

const WAIT_FIX = 'wait until `ipfs-cluster-ctl peers ls` shows all peers, then restart them one at a time'

/** Checks that the other peers still form a quorum while this one restarts for the upgrade. */
async function peersFinding(config: ServiceConfig): Promise<Finding> {
  const isRaft = modeOf(config).name === 'raft'
  try {
    const { client } = clientOf(config)
    const peers = await Array.fromAsync(client.peers())
    if (!isRaft) return pass('peers', `${peersText(peers)}: the others accept pins while one restarts`)
    return restartFinding((await client.id()).id, peers, await client.ready())
  } catch (err) {
    // A failure that waiting cannot cure would block every scripted upgrade.
    const cannotAsk = config.api.restapi === undefined || isClusterError(err, 'UNAUTHORIZED')
    const text = `cannot get the peer list from the running peer: ${errorText(err)}`
    return (isRaft && !cannotAsk ? fail : warn)('peers', text, WAIT_FIX)
  }
}

type ListedPeer = Pick<PeerInfo, 'id' | 'error' | 'version'>

function peersText(peers: readonly ListedPeer[]): string {
  const up = peers.filter(({ error }) => error === '').length
  const versions = [...new Set(peers.map(({ version }) => version).filter((version) => version !== ''))].sort()
  return `${up} of ${peers.length} are up, running version ${versions.join(' and ')}`
}

/** Earlier releases report no `quorum`, and all their peers vote. */
export function restartFinding(self: PeerId, peers: readonly ListedPeer[], { quorum }: PeerStatus): Finding {
  const text = peersText(peers)
  const voters = quorum?.voters ?? peers.map(({ id }) => id)
  const others = voters.filter((id) => id !== self)
  // A voter that runs another cluster answers, but is down for raft.
  const up = others.filter(
    (voter) => !quorum?.down.includes(voter) && peers.some(({ id, error }) => id === voter && error === ''),
  )
  if (up.length >= quorumOf(voters)) return pass('peers', `${text}: they can be restarted one at a time`)
  // With one or two voters there is no better moment to wait for.
  if (voters.length > 0 && up.length === others.length)
    return warn('peers', `${text}: nothing can be pinned during a restart`, 'use 3 voters')
  return fail('peers', `${text}: restarting this peer now would leave no quorum`, WAIT_FIX)
}
