import { lastApplied } from '@cluster/core'
import type { Logger } from '@cluster/interface'
import { systemClock } from '@cluster/runtime'
import { saveBackup, withTrailer } from '@cluster/runtime/backup'
import pjson from '../../package.json' with { type: 'json' }
import { modeOf, type RaftMode } from '../config/consensus.ts'
import type { LoadedPeer } from '../daemon/load-peer.ts'
import { raftLines } from '../state/raft/export.ts'
import { currentFormat, LATEST_FORMAT, markData, rejectNewerData } from './format-marker.ts'

/**
 * If an earlier version wrote the peer's data, backs up the pinset and returns the path of the backup. Call this before
 * the peer starts, because startup migrates the data to the current format. Throws NEWER_DATA if a newer version wrote
 * the data.
 */
export async function prepareData(peer: LoadedPeer, logger: Logger): Promise<string | undefined> {
  const mode = modeOf(peer.config)
  const { folder } = mode
  const marker = await rejectNewerData(folder)
  const format = Math.max(marker?.format ?? 0, currentFormat(folder))
  if (marker?.format === format && marker.version === pjson.version) return undefined
  const isOlder = marker !== undefined && marker.format < currentFormat(folder)
  const isOwnRaft = mode.name === 'raft' && !mode.folder.hasGoData()
  const backup = isOlder && isOwnRaft ? await backUpBeforeUpgrade(peer, mode, logger) : undefined
  const createdWith = marker === undefined && isOwnRaft ? LATEST_FORMAT : marker?.createdWith
  await markData(folder, { format, createdWith })
  return backup
}

async function backUpBeforeUpgrade(peer: LoadedPeer, { folder }: RaftMode, logger: Logger): Promise<string> {
  const file = `${folder.path}.before-${currentFormat(folder)}.backup`
  const time = new Date(systemClock.now()).toISOString()
  const facts = { cluster: (await folder.clusterId()) ?? null, index: await lastApplied(folder.statePath), time }
  await saveBackup(withTrailer(raftLines(folder, peer.identity.id, logger), facts), file)
  logger.child('raft').info('upgrading data written by an earlier version', { backup: file })
  return file
}
