// biome-ignore-all lint/style/noRestrictedImports: reads backups

import { isPrivate, type PrivateContent } from '@cluster/accounts'
import { encodePinRecord, type Line, lineOfRecord } from '@cluster/core'
import { ClusterError, ownPinOf, PUBLIC_BACKUPS, pinOf } from '@cluster/interface'
import { servesStrangers } from '../config/ipfs-network.ts'
import type { ServiceConfig } from '../config/schema.ts'

type Records = AsyncIterable<readonly Uint8Array[]>

const { cid, name } = PUBLIC_BACKUPS
const FIX =
  'use a peer with an embedded node (`init --ipfs embedded`) whose `network` is private or fetching, or set ipfs_connector.ipfshttp.private_swarm if Kubo is in a private swarm. To accept that anyone who learns its CID can read a backup, add --allow-public-backups'

function privateContentOf(line: Line): PrivateContent | undefined {
  const claim = 'pin' in line ? line.pin : 'request' in line ? line.request : undefined
  if (claim === undefined || !isPrivate(claim)) return undefined
  return 'entry' in claim ? 'buckets' : 'backups'
}

/**
 * Passes on the records of a new state, which no running peer checks (docs/internals/content.md#backups-and-strangers).
 * `isAllowed` adds the acceptance. Throws BACKUPS_EXPOSED after the last record.
 */
export async function* checkingBackups(records: Records, config: ServiceConfig, isAllowed = false): Records {
  if (!isAllowed && !servesStrangers(config)) return yield* records
  let content: PrivateContent | undefined
  let isAccepted = false
  for await (const chunk of records) {
    for (const record of chunk) {
      const line = lineOfRecord(record)
      content ??= privateContentOf(line)
      isAccepted ||= 'pin' in line && line.pin.cid === cid && ownPinOf(line.pin) !== undefined
    }
    yield chunk
  }
  if (isAccepted) return
  if (isAllowed) yield [encodePinRecord(pinOf(cid, { name, replicationFactorMin: -1, replicationFactorMax: -1 }))]
  else if (content !== undefined) {
    const why = `the file has ${content}, but the IPFS node of this peer serves strangers`
    throw new ClusterError('BACKUPS_EXPOSED', { why }, { fix: FIX })
  }
}
