import { quorumObstacle } from '@cluster/core'
import { type ConnectGraph, errorText, type PeerId, type PeerInfo, type PeerStatus } from '@cluster/interface'
import { holderOfFolder } from '@cluster/runtime/lock'
import pjson from '../../package.json' with { type: 'json' }
import type { Session } from '../commands/base-command.ts'
import { modeOf } from '../config/consensus.ts'
import type { LoadedConfig } from '../config/load.ts'
import type { ServiceConfig } from '../config/schema.ts'
import { checkConfig, checkState } from '../doctor/files.ts'
import { type Finding, fail, failed, pass, warn } from '../doctor/finding.ts'
import { readIdentityFile } from '../identity.ts'
import { assertOwnRepository } from '../peer/ipfs.ts'
import { clientOf, credentialsProblem, type OwnPeer } from '../status/own-client.ts'
import { hasAccounts } from './accounts-marker.ts'
import { changeFindings } from './changes.ts'
import { currentFormat, LATEST_FORMAT, rejectNewerData } from './format-marker.ts'
import { oldMembers } from './old-members.ts'

/**
 * Checks whether this version can use the configuration and data, what it changes for this peer, and whether the peer
 * can safely restart now. Read-only.
 */
export async function* upgradeFindings(session: Session): AsyncGenerator<Finding> {
  const { value, findings } = await checkConfig(session)
  yield* findings
  if (value === undefined) return
  yield* dataFindings(session, value)
  if (holderOfFolder(session.folder) !== undefined) yield await peersFinding(value.config, session)
}

async function* dataFindings({ folder, env }: Session, loaded: LoadedConfig): AsyncGenerator<Finding> {
  try {
    const self = (await readIdentityFile(folder))?.id
    yield await formatFinding(folder, loaded, self)
    yield* changeFindings({ ...loaded, folder, self, env })
  } catch (err) {
    yield failed('data', err)
  }
  if (loaded.config.ipfs_connector.embedded === undefined) return
  try {
    await assertOwnRepository(loaded.config, folder)
  } catch (err) {
    yield failed('IPFS', err)
  }
}

async function formatFinding(configFolder: string, loaded: LoadedConfig, self: PeerId | undefined): Promise<Finding> {
  const mode = modeOf(loaded.config)
  const { folder } = mode
  if (mode.name === 'raft') mode.folder.refuseGoData()
  const marker = await rejectNewerData(folder)
  const { findings } = await checkState(configFolder, loaded, self)
  const problem = findings.find(({ level }) => level !== 'PASS')
  if (problem !== undefined) return { ...problem, subject: 'data' }
  if (marker === undefined) return pass('data', `no data in ${folder.path}`)
  const what = `${folder.path} has format ${marker.format}, written by version ${marker.version}`
  if (marker.format < currentFormat(folder))
    return warn(
      'data',
      `${what}: the first start of version ${pjson.version} will back up the pinset and migrate the data to format ${currentFormat(folder)}, which cannot be undone`,
      'before you restart, read docs/operations/upgrading.md#from-an-older-release',
    )
  const pending =
    marker.format < LATEST_FORMAT && hasAccounts(loaded.config)
      ? `. The switch to format ${LATEST_FORMAT}, which cannot be undone, waits for \`ipfs-cluster-ctl finalize-upgrade\``
      : ''
  return pass('data', `${what}: version ${pjson.version} can use it as is${pending}`)
}

const WAIT_FIX = 'wait until `ipfs-cluster-ctl peers ls` shows all peers, then restart them one at a time'
const LINKS_FIX =
  'check the firewall, routes and addresses between these peers; `ipfs-cluster-ctl health graph` shows their links'
/** For the graph, peers wait for those that they cannot reach. */
const GRAPH_TIMEOUT_MS = 45_000

/** Checks that the other peers still form a quorum while this one restarts for the upgrade. */
async function peersFinding(config: ServiceConfig, peer: OwnPeer): Promise<Finding> {
  const isRaft = modeOf(config).name === 'raft'
  const denied = await credentialsProblem(config, peer)
  if (denied !== undefined)
    return (isRaft ? fail : warn)('peers', `cannot check whether a restart is safe: ${denied.text}`, denied.fix)
  try {
    const { client } = await clientOf(config, peer)
    const peers = await Array.fromAsync(client.peers())
    const { id: self } = await client.id()
    const old = oldMembers(self, peers)
    // With crdt, they may be followers, which the operator cannot upgrade.
    if (old !== undefined) return isRaft ? old : { ...old, level: 'WARN' }
    if (!isRaft) return pass('peers', `${peersText(peers)}: the others accept pins while one restarts`)
    const { clusterLinks } = await (await clientOf(config, peer, GRAPH_TIMEOUT_MS)).client.graph()
    return restartFinding(self, peers, await client.ready(), clusterLinks)
  } catch (err) {
    // A failure that waiting cannot cure would block every scripted upgrade.
    const cannotAsk = config.api.restapi === undefined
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

/** Judges whether this peer can be restarted. */
export function restartFinding(
  self: PeerId,
  peers: readonly ListedPeer[],
  { ready, leader, quorum }: PeerStatus,
  links: ConnectGraph['clusterLinks'],
): Finding {
  const text = peersText(peers)
  if (leader === undefined || !ready)
    return fail(
      'peers',
      `this peer ${leader === undefined ? 'knows no leader' : 'is not ready'}`,
      'wait until the peer is ready. If it stays like this, run `ipfs-cluster-service doctor`',
    )
  const voters = quorum?.voters ?? peers.map(({ id }) => id)
  // A voter that runs another cluster answers, but is down for raft.
  const isUp = (voter: PeerId) =>
    !quorum?.down.includes(voter) && peers.some(({ id, error }) => id === voter && error === '')
  const obstacle = quorumObstacle({ voters, isUp, reaches: (from, to) => links.get(from)?.includes(to) !== false }, [
    self,
  ])
  // There is no better moment to wait for.
  if (obstacle === undefined && quorum?.neededRelays?.includes(self))
    return warn(
      'peers',
      `${text}: nothing can be pinned during a restart, since the other voters reach each other only through this peer`,
      'add another peer that they all can reach',
    )
  if (obstacle === undefined) return pass('peers', `${text}: they can be restarted one at a time`)
  const areOthersUp = voters.length > 0 && voters.every((voter) => voter === self || isUp(voter))
  // With one or two voters there is no better moment to wait for.
  if (areOthersUp && voters.length <= 2 && voters.includes(self))
    return warn('peers', `${text}: nothing can be pinned during a restart`, 'use 3 voters')
  return fail(
    'peers',
    `${text}: restarting this peer now would leave no quorum (${obstacle})`,
    areOthersUp ? LINKS_FIX : WAIT_FIX,
  )
}
