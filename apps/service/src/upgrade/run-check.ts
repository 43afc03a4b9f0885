import { RaftFolder } from '@cluster/core'
import { errorText, type PeerInfo } from '@cluster/interface'
import { systemClock } from '@cluster/runtime'
import { holderOfFolder } from '@cluster/runtime/lock'
import pjson from '../../package.json' with { type: 'json' }
import type { Session } from '../commands/base-command.ts'
import type { ServiceConfig } from '../config/schema.ts'
import { checkConfig, checkTls } from '../doctor/files.ts'
import { type Finding, failed, pass, warn } from '../doctor/finding.ts'
import { runningStatusOf } from '../doctor/history.ts'
import { clientOf } from '../status/own-client.ts'
import { DATA_FORMAT, rejectNewerData } from './format-marker.ts'

/**
 * Checks whether this version can use the configuration and data, and whether the peer can safely restart now.
 * Read-only.
 */
export async function* upgradeFindings(session: Session): AsyncGenerator<Finding> {
  const { value, findings } = await checkConfig(session)
  yield* findings
  if (value === undefined) return
  yield* await checkTls(value, systemClock.now())
  yield await dataFinding(value.config)
  if (holderOfFolder(session.folder) !== undefined) yield await peersFinding(value.config)
}

async function dataFinding({ consensus }: ServiceConfig): Promise<Finding> {
  const folder = new RaftFolder(consensus.raft.data_folder)
  try {
    folder.refuseGoData()
    const marker = await rejectNewerData(folder)
    if (marker === undefined) return pass('data', `no data in ${folder.path}`)
    const what = `${folder.path} has format ${marker.format}, written by version ${marker.version}`
    return pass(
      'data',
      marker.format === DATA_FORMAT
        ? `${what}: version ${pjson.version} can use it as is`
        : `${what}: the first start of version ${pjson.version} will back up the pinset and migrate the data to format ${DATA_FORMAT}`,
    )
  } catch (err) {
    return failed('data', err)
  }
}

/** Checks that the other peers still form a quorum while one peer restarts for the upgrade. */
async function peersFinding(config: ServiceConfig): Promise<Finding> {
  const fix = 'wait until `ipfs-cluster-ctl peers ls` shows all peers, then restart them one at a time'
  const peers: PeerInfo[] = []
  try {
    const { client } = clientOf(config)
    for await (const peer of client.peers()) peers.push(peer)
  } catch (err) {
    return warn('peers', `cannot get the peer list from the running peer: ${errorText(err)}`, fix)
  }
  const up = peers.filter(({ error }) => error === '').length
  const versions = [...new Set(peers.map(({ version }) => version).filter((version) => version !== ''))].sort()
  const text = `${up} of ${peers.length} are up, running version ${versions.join(' and ')}`
  if (peers.length < 3) return warn('peers', `${text}: nothing can be pinned during a restart`, 'use 3 peers')
  const voting = (await runningStatusOf(config))?.quorum?.voters
  const voters = peers.filter(({ id }) => voting?.includes(id) ?? true)
  const needed = Math.floor(voters.length / 2) + 1
  return voters.filter(({ error }) => error === '').length - 1 >= needed
    ? pass('peers', `${text}: they can be restarted one at a time`)
    : warn('peers', `${text}: restarting a peer now would leave no quorum`, fix)
}
