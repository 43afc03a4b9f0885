import { errorText, type PeerInfo } from '@cluster/interface'
import { systemClock } from '@cluster/runtime'
import { holderOfFolder } from '@cluster/runtime/lock'
import pjson from '../../package.json' with { type: 'json' }
import type { Session } from '../commands/base-command.ts'
import { modeOf } from '../config/consensus.ts'
import type { LoadedConfig } from '../config/load.ts'
import type { ServiceConfig } from '../config/schema.ts'
import { checkConfig, checkTls } from '../doctor/files.ts'
import { type Finding, failed, pass, warn } from '../doctor/finding.ts'
import { runningStatusOf } from '../doctor/history.ts'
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
  if (modeOf(config).name === 'crdt') return pass('peers', `${text}: the others accept pins while one restarts`)
  if (peers.length < 3) return warn('peers', `${text}: nothing can be pinned during a restart`, 'use 3 peers')
  const voting = (await runningStatusOf(config))?.quorum?.voters
  const voters = peers.filter(({ id }) => voting?.includes(id) ?? true)
  const needed = Math.floor(voters.length / 2) + 1
  return voters.filter(({ error }) => error === '').length - 1 >= needed
    ? pass('peers', `${text}: they can be restarted one at a time`)
    : warn('peers', `${text}: restarting a peer now would leave no quorum`, fix)
}
