import pjson from '../../package.json' with { type: 'json' }
import { modeOf } from '../config/consensus.ts'
import type { ServiceConfig } from '../config/schema.ts'
import { currentFormat, LATEST_FORMAT, markData, rejectNewerData } from './format-marker.ts'

/** Records that this version uses the data. Call this before the peer opens it. Throws NEWER_DATA if it cannot read it. */
export async function prepareData(config: ServiceConfig): Promise<void> {
  const { name, folder } = modeOf(config)
  const marker = await rejectNewerData(folder)
  const format = Math.max(marker?.format ?? 0, currentFormat(folder))
  if (marker?.format === format && marker.version === pjson.version) return
  const createdWith = marker === undefined && name === 'raft' ? LATEST_FORMAT : marker?.createdWith
  await markData(folder, { format, createdWith })
}
